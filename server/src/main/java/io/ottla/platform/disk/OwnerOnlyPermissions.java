package io.ottla.platform.disk;

import java.nio.file.FileSystems;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * File attributes that restrict a new file (0600) or directory (0700) to its owner. They are empty
 * if the file system does not support POSIX permissions. Thread-safe.
 */
public final class OwnerOnlyPermissions {
  private static final FileAttribute<?>[] FILE = permissions("rw-------");
  private static final FileAttribute<?>[] DIRECTORY = permissions("rwx------");

  private OwnerOnlyPermissions() {}

  private static FileAttribute<?>[] permissions(String permissions) {
    return FileSystems.getDefault().supportedFileAttributeViews().contains("posix")
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
        }
        : new FileAttribute<?>[0];
  }

  /** Returns the attributes for a new file. */
  public static FileAttribute<?>[] file() {
    return FILE.clone();
  }

  /** Returns the attributes for a new directory. */
  public static FileAttribute<?>[] directory() {
    return DIRECTORY.clone();
  }
}
