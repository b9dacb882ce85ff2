package io.ottla.cluster.directory.identity;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Thrown when a file has a format that this build does not support. The data must not be modified.
 */
public final class UnsupportedFormatException extends IOException {
  private static final long serialVersionUID = 1L;

  UnsupportedFormatException(Path path, String versionKind, int found, int supported) {
    super(
        found > supported
            ? ("%s was written by a newer build of Ottla (%s %d, but this build supports up to"
                    + " %d): no files were modified; run the newer build instead")
                .formatted(path, versionKind, found, supported)
            : ("%s was written by an older build of Ottla (%s %d, but this build requires %d): no"
                    + " files were modified; run the older build, or use an empty data directory")
                .formatted(path, versionKind, found, supported));
  }
}
