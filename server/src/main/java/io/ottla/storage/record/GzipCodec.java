package io.ottla.storage.record;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.zip.Deflater;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** One gzip stream (RFC 1952). */
enum GzipCodec implements Codec {
  INSTANCE;

  private static final int CHUNK_BYTES = 16 * 1024;

  @Override
  public void compress(byte[] source, int start, int length, GrowingBytes target) {
    try (GZIPOutputStream gzip = new FastestGzip(target)) {
      gzip.write(source, start, length);
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory failed", e);
    }
  }

  @Override
  public void decompress(ByteBuffer source, GrowingBytes plain) throws CorruptBatchException {
    byte[] compressed = new byte[source.remaining()];
    source.get(source.position(), compressed);
    plain.reserve(Math.min(plain.roomBytes(), compressed.length * 4 + 64));
    try (GZIPInputStream gzip =
        new GZIPInputStream(new ByteArrayInputStream(compressed), CHUNK_BYTES)) {
      byte[] chunk = new byte[CHUNK_BYTES];
      for (int count = gzip.read(chunk); count >= 0; count = gzip.read(chunk)) {
        plain.requireRoomFor(count);
        plain.append(chunk, 0, count);
      }
    } catch (CorruptBatchException e) {
      throw e;
    } catch (IOException e) {
      throw new CorruptBatchException("not gzip: " + e.getMessage(), e);
    }
  }

  /** A stream with the lowest level, which takes far less time than the usual one. */
  private static final class FastestGzip extends GZIPOutputStream {
    FastestGzip(GrowingBytes target) throws IOException {
      super(target, CHUNK_BYTES);
      def.setLevel(Deflater.BEST_SPEED);
    }
  }
}
