package io.ottla.cluster.backup.archive;

import java.io.IOException;

/** Thrown when an intact object of a backup has a version that this build does not support. */
public final class UnsupportedArchiveException extends IOException {
  private static final long serialVersionUID = 1L;

  UnsupportedArchiveException(String key, String problem) {
    super("backup object " + key + " " + problem);
  }
}
