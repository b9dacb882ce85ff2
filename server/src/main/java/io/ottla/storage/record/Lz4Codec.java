package io.ottla.storage.record;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;
import net.jpountz.xxhash.XXHash32;
import net.jpountz.xxhash.XXHashFactory;

/**
 * The LZ4 codec. Writes a single frame of independent 64 KiB blocks, which is the format that Kafka
 * clients produce and require.
 *
 * <pre>{@code
 * header:  int magic 0x184D2204 | byte flags | byte block size | [long content size]
 *          | byte header checksum
 * blocks:  int length (highest bit set: uncompressed) | bytes | [int checksum]
 * trailer: int 0 | [int content checksum]
 * }</pre>
 *
 * <p>Integers are little-endian. Framing is implemented here on top of the lz4-java block API,
 * because that library's streams allocate three blocks of buffer space per batch. See the LZ4 frame
 * format specification, version 1.6.
 */
enum Lz4Codec implements Codec {
  INSTANCE;

  private static final int MAGIC = 0x184D2204;
  private static final int BLOCK_BYTES = 64 * 1024;
  private static final int BLOCK_64_KIB = 4 << 4;

  /** The maximum possible ratio of a block's uncompressed size to its compressed size. */
  private static final long MAX_EXPANSION = 255;

  /** A ratio that typical data does not exceed, used to preallocate the output. */
  private static final int ESTIMATED_EXPANSION = 5;

  private static final int UNCOMPRESSED_BLOCK = 0x8000_0000;
  private static final int VERSION_1 = 0x40;
  private static final int INDEPENDENT_BLOCKS = 0x20;
  private static final int BLOCK_CHECKSUM = 0x10;
  private static final int CONTENT_SIZE = 0x08;
  private static final int CONTENT_CHECKSUM = 0x04;
  private static final int DICTIONARY = 0x01;

  private static final LZ4Compressor COMPRESSOR = LZ4Factory.fastestInstance().fastCompressor();
  private static final LZ4SafeDecompressor DECOMPRESSOR =
      LZ4Factory.fastestInstance().safeDecompressor();
  private static final XXHash32 HASH = XXHashFactory.fastestInstance().hash32();

  @Override
  public void compress(byte[] source, int start, int length, GrowableBuffer target) {
    appendInt(target, MAGIC);
    int descriptorPosition = target.length();
    target.write(VERSION_1 | INDEPENDENT_BLOCKS);
    target.write(BLOCK_64_KIB);
    target.write(HASH.hash(target.array(), descriptorPosition, 2, 0) >>> 8);
    for (int from = 0; from < length; from += BLOCK_BYTES) {
      int count = Math.min(BLOCK_BYTES, length - from);
      int bound = COMPRESSOR.maxCompressedLength(count);
      int lengthPosition = target.length();
      byte[] array = target.reserve(4 + bound);
      int size = COMPRESSOR.compress(source, start + from, count, array, lengthPosition + 4, bound);
      if (size < count) {
        appendInt(target, size);
        target.setLength(lengthPosition + 4 + size);
      } else {
        appendInt(target, count | UNCOMPRESSED_BLOCK);
        target.append(source, start + from, count);
      }
    }
    appendInt(target, 0);
  }

  @Override
  public void decompress(ByteBuffer source, GrowableBuffer target) throws CorruptBatchException {
    ByteBuffer input = Codec.withArray(source);
    byte[] compressed = input.array();
    ByteBuffer frame =
        ByteBuffer.wrap(compressed, input.arrayOffset(), input.limit())
            .order(ByteOrder.LITTLE_ENDIAN);
    require(frame.remaining() >= 7 && frame.getInt() == MAGIC, "missing frame header");
    int descriptorPosition = frame.position();
    int flags = frame.get();
    require((flags & 0xc0) == VERSION_1, "unsupported version");
    require((flags & INDEPENDENT_BLOCKS) != 0, "dependent blocks are not supported");
    require((flags & DICTIONARY) == 0, "dictionaries are not supported");
    int blockDescriptor = frame.get();
    require((flags & 0x02) == 0 && (blockDescriptor & 0x8f) == 0, "a reserved bit is set");
    int blockSizeCode = blockDescriptor >> 4;
    require(blockSizeCode >= 4, "unsupported maximum block size");
    int blockBytes = 1 << (8 + 2 * blockSizeCode);
    int descriptorBytes = (flags & CONTENT_SIZE) != 0 ? 10 : 2;
    require(frame.remaining() > descriptorBytes - 2, "truncated header");
    long contentBytes = (flags & CONTENT_SIZE) != 0 ? frame.getLong() : 0;
    int initialRemainingBytes = target.remainingBytes();
    byte headerChecksum =
        (byte) (HASH.hash(compressed, descriptorPosition, descriptorBytes, 0) >>> 8);
    require(frame.get() == headerChecksum, "header checksum mismatch");
    target.reserveEstimate((long) ESTIMATED_EXPANSION * input.limit() + BLOCK_BYTES);
    try (var checksum =
        (flags & CONTENT_CHECKSUM) == 0
            ? null
            : XXHashFactory.safeInstance().newStreamingHash32(0)) {
      int remainingBytes = target.remainingBytes();
      while (decompressBlock(frame, compressed, flags, blockBytes, target)) {
        int count = remainingBytes - target.remainingBytes();
        remainingBytes -= count;
        if (checksum != null) {
          checksum.update(target.array(), target.length() - count, count);
        }
      }
      if (checksum != null) {
        require(frame.remaining() >= 4, "truncated content checksum");
        require(frame.getInt() == checksum.getValue(), "content checksum mismatch");
      }
    }
    require(
        contentBytes == 0 || contentBytes == initialRemainingBytes - target.remainingBytes(),
        "content size mismatch");
    require(!frame.hasRemaining(), "bytes after the end");
  }

  /** Decompresses one block. Returns false at the end mark. */
  private static boolean decompressBlock(
      ByteBuffer frame, byte[] compressed, int flags, int blockBytes, GrowableBuffer target)
      throws CorruptBatchException {
    require(frame.remaining() >= 4, "truncated block header");
    int blockHeader = frame.getInt();
    if (blockHeader == 0) {
      return false;
    }
    int size = blockHeader & ~UNCOMPRESSED_BLOCK;
    int checksumBytes = (flags & BLOCK_CHECKSUM) != 0 ? 4 : 0;
    require(
        size > 0 && size <= blockBytes && size <= frame.remaining() - checksumBytes,
        "block size out of range");
    int blockStart = frame.position();
    frame.position(blockStart + size);
    if (checksumBytes != 0) {
      require(
          frame.getInt() == HASH.hash(compressed, blockStart, size, 0), "block checksum mismatch");
    }
    if ((blockHeader & UNCOMPRESSED_BLOCK) != 0) {
      target.reserveOutput(size);
      target.append(compressed, blockStart, size);
      return true;
    }
    int maxBytes = (int) Math.min(blockBytes, size * MAX_EXPANSION);
    int capacity = Math.min(maxBytes, target.remainingBytes());
    try {
      byte[] array = target.reserveOutput(capacity);
      int count =
          DECOMPRESSOR.decompress(compressed, blockStart, size, array, target.length(), capacity);
      target.setLength(target.length() + count);
      return true;
    } catch (LZ4Exception e) {
      // The library does not tell a lack of capacity from invalid data.
      target.checkLimit(maxBytes);
      throw new CorruptBatchException("invalid lz4 data: " + e.getMessage(), e);
    }
  }

  private static void require(boolean condition, String reason) throws CorruptBatchException {
    if (!condition) {
      throw new CorruptBatchException("invalid lz4 frame: " + reason);
    }
  }

  private static void appendInt(GrowableBuffer target, int value) {
    target.write(value);
    target.write(value >>> 8);
    target.write(value >>> 16);
    target.write(value >>> 24);
  }
}
