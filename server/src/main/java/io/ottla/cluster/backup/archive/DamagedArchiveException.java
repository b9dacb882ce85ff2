package io.ottla.cluster.backup.archive;

import io.ottla.storage.bucket.BucketException;
import io.ottla.storage.bucket.NoSuchObjectException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Indicates that the store answered, but that an object of a backup is missing, corrupt or
 * unreadable.
 */
public final class DamagedArchiveException extends IOException {
  private static final long serialVersionUID = 1L;

  private final String key;

  public DamagedArchiveException(String key, String problem) {
    this(key, problem, null);
  }

  public DamagedArchiveException(String key, String problem, @Nullable Throwable cause) {
    super("backup object " + key + " " + problem, cause);
    this.key = key;
  }

  /** Returns whether the store has the object, but keeps failing to read it. */
  public boolean isUnreadable() {
    return getCause() instanceof BucketException cause && !(cause instanceof NoSuchObjectException);
  }

  /** Returns the object's key, relative to the cluster's directory. */
  public String key() {
    return key;
  }
}
