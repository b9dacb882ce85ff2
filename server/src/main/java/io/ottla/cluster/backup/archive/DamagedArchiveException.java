package io.ottla.cluster.backup.archive;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Indicates that the store has answered, and that an object of a backup is missing or corrupt. */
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

  /** Returns the object's key, relative to the cluster's directory. */
  public String key() {
    return key;
  }
}
