package io.ottla.platform.disk;

import java.nio.file.FileSystems;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * The file attributes that restrict a new file or directory to its owner: 0600 and 0700. They are
 * empty on a system without such permissions. Immutable, thread-safe.
 */
public final class OwnersOnly {
  private static final FileAttribute<?>[] FILE = permissions("rw-------");
  private static final FileAttribute<?>[] DIRECTORY = permissions("rwx------");

  private OwnersOnly() {}

  private static FileAttribute<?>[] permissions(String permissions) {
    return FileSystems.getDefault().supportedFileAttributeViews().contains("posix")
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
        }
        : new FileAttribute<?>[0];
  }

  /** Returns the attributes for the creation of a file. */
  public static FileAttribute<?>[] file() {
    return FILE.clone();
  }

  /** Returns the attributes for the creation of a directory. */
  public static FileAttribute<?>[] directory() {
    return DIRECTORY.clone();
  }
}
