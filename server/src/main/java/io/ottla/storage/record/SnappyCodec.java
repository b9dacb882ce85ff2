package io.ottla.storage.record;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.xerial.snappy.Snappy;

/**
 * The Snappy codec, with the snappy-java stream framing that Kafka clients use.
 *
 * <pre>{@code
 * header: 0x82 'S' 'N' 'A' 'P' 'P' 'Y' 0 | int version 1 | int compatible version 1
 * blocks: int compressedLength | raw snappy block
 * }</pre>
 *
 * <p>Input without this header is treated as a single raw block, which some clients send. Framing
 * is parsed here because the snappy-java reader allocates whatever length a block declares.
 */
enum SnappyCodec implements Codec {
  INSTANCE;

  private static final byte[] MAGIC = {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
  private static final int VERSION = 1;
  private static final int HEADER_BYTES = MAGIC.length + 8;
  private static final int BLOCK_BYTES = 32 * 1024;

  @Override
  public void compress(byte[] source, int start, int length, GrowableBuffer target) {
    target.append(MAGIC, 0, MAGIC.length);
    appendInt(target, VERSION);
    appendInt(target, VERSION);
    try {
      for (int from = 0; from < length; from += BLOCK_BYTES) {
        int count = Math.min(BLOCK_BYTES, length - from);
        byte[] array = target.reserve(4 + Snappy.maxCompressedLength(count));
        int lengthPosition = target.length();
        int size = Snappy.compress(source, start + from, count, array, lengthPosition + 4);
        appendInt(target, size);
        target.setLength(lengthPosition + 4 + size);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("in-memory snappy compression failed", e);
    }
  }

  @Override
  public void decompress(ByteBuffer source, GrowableBuffer target) throws CorruptBatchException {
    ByteBuffer frame = Codec.withArray(source);
    if (!isFramed(frame)) {
      decompressBlock(frame.array(), frame.arrayOffset(), frame.limit(), target);
      return;
    }
    frame.position(HEADER_BYTES);
    while (frame.hasRemaining()) {
      int size = frame.remaining() < 4 ? -1 : frame.getInt();
      if (size < 0 || size > frame.remaining()) {
        throw new CorruptBatchException(
            "invalid snappy data: compressed block length %d is out of range".formatted(size));
      }
      decompressBlock(frame.array(), frame.arrayOffset() + frame.position(), size, target);
      frame.position(frame.position() + size);
    }
  }

  private static boolean isFramed(ByteBuffer input) {
    return input.limit() >= HEADER_BYTES
        && input.slice(0, MAGIC.length).equals(ByteBuffer.wrap(MAGIC));
  }

  /**
   * Decompresses one block. Snappy expands 3 bytes to at most 64, so a declared length of more than
   * 32 times the compressed size is rejected.
   */
  private static void decompressBlock(byte[] source, int start, int size, GrowableBuffer target)
      throws CorruptBatchException {
    try {
      int length = Snappy.uncompressedLength(source, start, size);
      if (length < 0 || length > size * 32L) {
        throw new CorruptBatchException(
            "invalid snappy data: uncompressed block length %d is out of range".formatted(length));
      }
      byte[] array = target.reserveOutput(length);
      int count = Snappy.uncompress(source, start, size, array, target.length());
      target.setLength(target.length() + count);
    } catch (CorruptBatchException e) {
      throw e;
    } catch (IOException e) {
      throw new CorruptBatchException("invalid snappy data: " + e.getMessage(), e);
    }
  }

  private static void appendInt(GrowableBuffer target, int value) {
    target.write(value >>> 24);
    target.write(value >>> 16);
    target.write(value >>> 8);
    target.write(value);
  }
}
