package io.ottla.storage.record;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The Zstandard codec (RFC 8878). Frames are decompressed in a single call directly into the target
 * array, so no memory is allocated for the window size that a frame declares. Only output that must
 * be drained, or that exceeds a window, is streamed.
 */
enum ZstdCodec implements Codec {
  INSTANCE;

  private static final int LEVEL = 3;
  private static final int CHUNK_BYTES = 16 * 1024;

  /**
   * The first bytes of a frame, a flag in its next byte, and a window descriptor (section 3.1.1).
   */
  private static final int MAGIC = 0x28B52FFD;

  private static final int SINGLE_SEGMENT = 0x20;
  private static final int WINDOW_128_MIB = 17 << 3;

  /** A block has at least 4 bytes, and yields at most 128 KiB (RFC 8878, section 3.1.1.2). */
  private static final long MAX_EXPANSION = 32 * 1024;

  /**
   * The code of {@code ZSTD_error_dstSize_tooSmall}, which means that the output buffer is too
   * small.
   */
  private static final long TARGET_TOO_SMALL = 70;

  @Override
  public void compress(byte[] source, int start, int length, GrowableBuffer target) {
    int bound = (int) Zstd.compressBound(length);
    byte[] array = target.reserve(bound);
    long size = Zstd.compressByteArray(array, target.length(), bound, source, start, length, LEVEL);
    if (Zstd.isError(size)) {
      throw new IllegalStateException("zstd compression failed: " + Zstd.getErrorName(size));
    }
    target.setLength(target.length() + (int) size);
  }

  @Override
  public void decompress(ByteBuffer source, GrowableBuffer target) throws CorruptBatchException {
    ByteBuffer input = Codec.withArray(source);
    int estimatedBytes =
        (int) Math.max(1024, Math.min(target.remainingBytes(), input.limit() * 8L));
    while (true) {
      target.reserveEstimate(estimatedBytes);
      byte[] array = target.array();
      int capacity = Math.min(target.remainingBytes(), array.length - target.length());
      long size;
      try {
        size =
            Zstd.decompressByteArray(
                array,
                target.length(),
                capacity,
                input.array(),
                input.arrayOffset(),
                input.limit());
      } catch (ZstdException e) {
        size = -e.getErrorCode();
      }
      if (!Zstd.isError(size)) {
        if (size <= smallestWindow(input)) {
          target.setLength(target.length() + (int) size);
        } else {
          stream(input, target); // only this decoder fails on a match from beyond the window
        }
        return;
      }
      // The library also reports a lack of capacity for a block that exceeds its frame's window.
      long maxBytes = MAX_EXPANSION * input.limit();
      if (Zstd.getErrorCode(size) != TARGET_TOO_SMALL || capacity >= maxBytes) {
        throw new CorruptBatchException("invalid zstd data: " + Zstd.getErrorName(size));
      }
      target.checkLimit(capacity + 1);
      if (target.hasDrain()) {
        stream(input, target);
        return;
      }
      estimatedBytes = (int) Math.min(target.remainingBytes(), Math.min(maxBytes, capacity * 4L));
    }
  }

  /**
   * Returns a lower bound on the window sizes of valid frames, in bytes.
   *
   * @throws CorruptBatchException if a streaming decoder, as in Kafka's client, refuses a window
   */
  private static long smallestWindow(ByteBuffer frames) throws CorruptBatchException {
    long smallest = Long.MAX_VALUE;
    int position = 0;
    while (position < frames.limit()) {
      if (frames.getInt(position) == MAGIC && (frames.get(position + 4) & SINGLE_SEGMENT) == 0) {
        int descriptor = Byte.toUnsignedInt(frames.get(position + 5));
        if (descriptor > WINDOW_128_MIB) {
          throw new CorruptBatchException("invalid zstd data: the window exceeds 128 MiB");
        }
        smallest = Math.min(smallest, 1024L << (descriptor >> 3));
      }
      position +=
          (int)
              Zstd.findFrameCompressedSize(
                  frames.array(), frames.arrayOffset() + position, frames.limit() - position);
    }
    return smallest;
  }

  private static void stream(ByteBuffer input, GrowableBuffer target) throws CorruptBatchException {
    var source = new ByteArrayInputStream(input.array(), input.arrayOffset(), input.limit());
    try (var zstd = new ZstdInputStreamNoFinalizer(source)) {
      byte[] chunk = new byte[CHUNK_BYTES];
      for (int count = zstd.read(chunk); count >= 0; count = zstd.read(chunk)) {
        target.reserveOutput(count);
        target.append(chunk, 0, count);
      }
    } catch (CorruptBatchException e) {
      throw e;
    } catch (IOException e) {
      throw new CorruptBatchException("invalid zstd data: " + e.getMessage(), e);
    }
  }
}
