package io.ottla.storage.record;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import java.nio.ByteBuffer;

/**
 * Zstandard frames (RFC 8878). They are decompressed in one step into the target array, so that a
 * claimed window size costs no memory.
 */
enum ZstdCodec implements Codec {
  INSTANCE;

  private static final int LEVEL = 3;

  /** {@code ZSTD_error_dstSize_tooSmall}. */
  private static final long TARGET_TOO_SMALL = 70;

  @Override
  public void compress(byte[] source, int start, int length, GrowingBytes target) {
    int bound = (int) Zstd.compressBound(length);
    byte[] array = target.reserve(bound);
    long size = Zstd.compressByteArray(array, target.length(), bound, source, start, length, LEVEL);
    if (Zstd.isError(size)) {
      throw new IllegalStateException("zstd: " + Zstd.getErrorName(size));
    }
    target.setLength(target.length() + (int) size);
  }

  @Override
  public void decompress(ByteBuffer source, GrowingBytes plain) throws CorruptBatchException {
    byte[] compressed = new byte[source.remaining()];
    source.get(source.position(), compressed);
    int likelyBytes = (int) Math.max(1024, Math.min(plain.roomBytes(), compressed.length * 8L));
    while (true) {
      byte[] array = plain.reserve(Math.min(plain.roomBytes(), likelyBytes));
      int capacity = Math.min(plain.roomBytes(), array.length - plain.length());
      long size;
      try {
        size =
            Zstd.decompressByteArray(
                array, plain.length(), capacity, compressed, 0, compressed.length);
      } catch (ZstdException e) {
        size = -e.getErrorCode();
      }
      if (!Zstd.isError(size)) {
        plain.setLength(plain.length() + (int) size);
        return;
      }
      if (Zstd.getErrorCode(size) != TARGET_TOO_SMALL) {
        throw new CorruptBatchException("not zstd: " + Zstd.getErrorName(size));
      }
      plain.requireRoomFor(capacity + 1);
      likelyBytes = (int) Math.min(plain.roomBytes(), capacity * 4L);
    }
  }
}
