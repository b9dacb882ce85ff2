package io.ottla.cluster.backup.archive;

import io.ottla.storage.bucket.Content;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.concurrent.Semaphore;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * The content of an upload, with its hash. A file can be repaired or replaced after it was hashed,
 * so each later read is compared with the first. That uses CRC-32C, which costs far less than
 * SHA-256. Immutable.
 *
 * @param content fails the read of its last byte if it has changed
 */
record HashedContent(ObjectRef object, Content content) {
  private static final int CHUNK_BYTES = 256 << 10;

  /**
   * Limits hashing to half of the processors. Virtual threads are not preempted, so parallel
   * uploads could otherwise occupy every carrier thread, and stall all requests. It is fair and
   * acquired per chunk, so that a WAL object does not wait for a whole segment.
   */
  private static final Semaphore HASH_PERMITS =
      new Semaphore(Math.max(1, Runtime.getRuntime().availableProcessors() / 2), true);

  /** Reads the source once. */
  static HashedContent of(String key, Content source) throws IOException {
    return of(key, source, HASH_PERMITS);
  }

  /** Holds one of the permits while it hashes a chunk, but not while it reads. */
  static HashedContent of(String key, Content source, Semaphore permits) throws IOException {
    MessageDigest digest = ObjectRef.newDigest();
    CRC32C checksum = new CRC32C();
    byte[] chunk = new byte[Math.clamp(source.sizeBytes(), 1, CHUNK_BYTES)];
    try (InputStream in = source.open()) {
      int count;
      while ((count = in.read(chunk)) >= 0) {
        permits.acquireUninterruptibly();
        try {
          digest.update(chunk, 0, count);
          checksum.update(chunk, 0, count);
        } finally {
          permits.release();
        }
      }
    }
    var object = new ObjectRef(key, source.sizeBytes(), HexFormat.of().formatHex(digest.digest()));
    return new HashedContent(
        object,
        new Content(
            source.sizeBytes(),
            () -> new ComparingStream(source.open(), object, checksum.getValue())));
  }

  /** Counts only bulk reads, because {@link Content#open} makes no others. */
  private static final class ComparingStream extends CheckedInputStream {
    private final ObjectRef object;
    private final long expectedChecksum;
    private long positionBytes;

    ComparingStream(InputStream source, ObjectRef object, long expectedChecksum) {
      super(source, new CRC32C());
      this.object = object;
      this.expectedChecksum = expectedChecksum;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      int count = super.read(target, offset, length);
      positionBytes += Math.max(0, count);
      if (positionBytes == object.sizeBytes() && getChecksum().getValue() != expectedChecksum) {
        throw new IOException("the source of " + object.key() + " changed during its upload");
      }
      return count;
    }
  }
}
