package io.ottla.storage.record;

import io.ottla.platform.gzip.GzipMembers;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.zip.GZIPInputStream;

/** The gzip codec, which stores the records as a single member (RFC 1952). */
enum GzipCodec implements Codec {
  INSTANCE;

  private static final int CHUNK_BYTES = 16 * 1024;
  private static final int FLAGS_POSITION = 3;
  private static final int RESERVED_FLAGS = 0xe0;

  /** Decides from the output so far whether it is sufficient. */
  @FunctionalInterface
  interface StopCondition {
    boolean isMet(ByteBuffer output) throws CorruptBatchException;
  }

  @Override
  public void compress(byte[] source, int start, int length, GrowableBuffer target) {
    GzipMembers.compressWithZlib(source, start, length, target);
  }

  @Override
  public void compressOnce(byte[] source, int start, int length, GrowableBuffer target) {
    GzipMembers.compress(source, start, length, target);
  }

  @Override
  public ByteBuffer decompress(ByteBuffer source, int limitBytes) throws CorruptBatchException {
    ByteBuffer member = Codec.withArray(source);
    Optional<byte[]> content = GzipMembers.tryDecompress(member, limitBytes);
    return content.isPresent()
        ? ByteBuffer.wrap(content.get())
        : Codec.super.decompress(member, limitBytes);
  }

  @Override
  public void decompress(ByteBuffer source, GrowableBuffer target) throws CorruptBatchException {
    decompressUntil(source, target, _ -> false);
  }

  /** Like {@link #decompress(ByteBuffer, GrowableBuffer)}, but may leave the rest unchecked. */
  void decompressUntil(ByteBuffer source, GrowableBuffer target, StopCondition condition)
      throws CorruptBatchException {
    target.reserveEstimate(source.remaining() * 4L + 64);
    try (GZIPInputStream gzip = new SingleMemberStream(Codec.withArray(source))) {
      byte[] chunk = new byte[CHUNK_BYTES];
      for (int count = gzip.read(chunk); count >= 0; count = gzip.read(chunk)) {
        target.reserveOutput(count);
        target.append(chunk, 0, count);
        if (condition.isMet(target.view())) {
          return;
        }
      }
    } catch (CorruptBatchException e) {
      throw e;
    } catch (IOException e) {
      throw new CorruptBatchException("invalid gzip data: " + e.getMessage(), e);
    }
  }

  /**
   * Rejects reserved flags and a second member, as librdkafka does. The JDK's {@code read} calls
   * itself to begin each further member.
   */
  private static final class SingleMemberStream extends GZIPInputStream {
    private boolean isReading;

    SingleMemberStream(ByteBuffer source) throws IOException {
      super(
          new ByteArrayInputStream(source.array(), source.arrayOffset(), source.limit()),
          CHUNK_BYTES);
      if ((source.get(FLAGS_POSITION) & RESERVED_FLAGS) != 0) {
        close();
        throw new IOException("a reserved flag is set");
      }
    }

    @Override
    public int read(byte[] target, int start, int length) throws IOException {
      if (isReading) {
        throw new IOException("more than one member");
      }
      isReading = true;
      int count = super.read(target, start, length);
      isReading = false;
      return count;
    }
  }
}
