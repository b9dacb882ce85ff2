package io.ottla.cluster.backup.archive;

import io.ottla.storage.bucket.BucketException;
import io.ottla.storage.bucket.ObjectInfo;
import java.io.IOException;
import java.util.List;
import java.util.Random;

/**
 * An object that only occupies space. A full bucket gives it up for the restore point that a
 * garbage collection or a restore needs. Its bytes are random, because a file system may compress
 * them. Not thread-safe.
 */
public final class SpaceReserve {
  static final String KEY = "reserve";

  /**
   * Enough for several restore points, and for the blocks and directory entries of a file system.
   */
  private static final int BASE_BYTES = 64 << 10;

  private static final int BYTES_PER_GROUP = 2 << 10;

  private final ClusterArchive archive;
  private boolean isKnownToExist;

  /** Requests that need space in the store. */
  public interface Write {
    void run() throws IOException;
  }

  public SpaceReserve(ClusterArchive archive) {
    this.archive = archive;
  }

  /** Creates the object if it is missing. Makes no request once that has succeeded. */
  public void ensure(int groupCount) throws IOException {
    if (isKnownToExist) {
      return;
    }
    String key = archive.directory() + "/" + KEY;
    List<ObjectInfo> existing = archive.store().list(key, "", 1);
    if (existing.stream().noneMatch(object -> object.key().equals(key))) {
      byte[] bytes = new byte[BASE_BYTES + groupCount * BYTES_PER_GROUP];
      new Random().nextBytes(bytes);
      var _ = archive.store().create(key, bytes);
    }
    isKnownToExist = true;
  }

  /**
   * Runs a small write that is safe to repeat. If the store rejects it, repeats it in the space of
   * the reserve.
   */
  public void releaseIfNeeded(Write write) throws IOException {
    try {
      write.run();
    } catch (BucketException rejected) {
      try {
        release();
      } catch (BucketException e) {
        throw rejected; // The store is unavailable or read-only, and not merely full.
      }
      write.run();
    }
  }

  /** Deletes the object, if it exists. */
  public void release() throws IOException {
    isKnownToExist = false;
    archive.delete(KEY);
  }
}
