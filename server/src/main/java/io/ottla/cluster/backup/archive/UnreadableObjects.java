package io.ottla.cluster.backup.archive;

import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.storage.bucket.BucketException;
import io.ottla.storage.bucket.NoSuchObjectException;
import io.ottla.storage.bucket.ObjectInfo;
import io.ottla.storage.bucket.RetryingStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;

/**
 * Tells an unreadable object from an outage. A store that has checksums of its own, such as MinIO
 * or ZFS, reports a corrupt object with the same errors as an outage. Stateless.
 *
 * <p>Invariant: an object is unreadable only if each of several reads has failed, and the store has
 * served another object after each of them.
 */
final class UnreadableObjects {
  /** Each of these reads attempts a request three times, and continues a broken download. */
  private static final int CONFIRMING_READS = 4;

  private UnreadableObjects() {}

  /**
   * Runs a read of one object. Waits for the end of an outage if the archive's store does.
   *
   * @throws DamagedArchiveException if the object is unreadable
   */
  static <T> T read(
      ClusterArchive archive, String key, ParallelIo.IoFunction<ClusterArchive, T> read)
      throws IOException {
    var withoutWaiting =
        new ClusterArchive(
            RetryingStore.withoutWaiting(archive.store()), archive.name(), archive.id());
    ClusterArchive source = archive.store() instanceof RetryingStore ? withoutWaiting : archive;
    for (int repetitions = 0; ; repetitions++) {
      try {
        return read.apply(source);
      } catch (NoSuchObjectException e) {
        throw e;
      } catch (BucketException e) {
        if (!readsOtherObject(archive, key)) {
          throw e;
        }
        if (repetitions == CONFIRMING_READS) {
          throw new DamagedArchiveException(key, "is unreadable (" + e.getMessage() + ")", e);
        }
        source = withoutWaiting;
      }
    }
  }

  /**
   * Reads a byte of a recent restore point. Returns false if there is none, and throws in an
   * outage.
   */
  private static boolean readsOtherObject(ClusterArchive archive, String key) throws IOException {
    String directory = archive.directory() + "/";
    Optional<String> other =
        archive.store().list(directory + ObjectKeys.RESTORE_POINTS, "", 2).stream()
            .filter(object -> object.sizeBytes() > 0)
            .map(ObjectInfo::key)
            .filter(candidate -> !candidate.equals(directory + key))
            .findFirst();
    if (other.isEmpty()) {
      return false;
    }
    try (InputStream in = archive.store().open(other.get(), 0, 1)) {
      return in.read() >= 0;
    }
  }
}
