package io.ottla.storage.record;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import java.nio.ByteBuffer;

/**
 * The Zstandard codec (RFC 8878). Frames are decompressed in a single call directly into the target
 * array, so no memory is allocated for the window size that a frame declares.
 */
enum ZstdCodec implements Codec {
  INSTANCE;

  private static final int LEVEL = 3;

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
    byte[] compressed = new byte[source.remaining()];
    source.get(source.position(), compressed);
    int estimatedBytes =
        (int) Math.max(1024, Math.min(target.remainingBytes(), compressed.length * 8L));
    while (true) {
      byte[] array = target.reserve(Math.min(target.remainingBytes(), estimatedBytes));
      int capacity = Math.min(target.remainingBytes(), array.length - target.length());
      long size;
      try {
        size =
            Zstd.decompressByteArray(
                array, target.length(), capacity, compressed, 0, compressed.length);
      } catch (ZstdException e) {
        size = -e.getErrorCode();
      }
      if (!Zstd.isError(size)) {
        target.setLength(target.length() + (int) size);
        return;
      }
      // The library also reports a lack of capacity for a block that exceeds its frame's window.
      long maxBytes = MAX_EXPANSION * compressed.length;
      if (Zstd.getErrorCode(size) != TARGET_TOO_SMALL || capacity >= maxBytes) {
        throw new CorruptBatchException("invalid zstd data: " + Zstd.getErrorName(size));
      }
      target.checkLimit(capacity + 1);
      estimatedBytes = (int) Math.min(target.remainingBytes(), Math.min(maxBytes, capacity * 4L));
    }
  }
}
