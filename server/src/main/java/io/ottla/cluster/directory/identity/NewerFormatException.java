package io.ottla.cluster.directory.identity;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Thrown when a file has a newer format than this build supports. The data must not be modified.
 */
public final class NewerFormatException extends IOException {
  private static final long serialVersionUID = 1L;

  NewerFormatException(Path path, String versionKind, int found, int supported) {
    super(
        path
            + " was written by a newer build of Ottla ("
            + versionKind
            + " "
            + found
            + ", but this build supports up to "
            + supported
            + "): no files were modified; run the newer build instead");
  }
}
