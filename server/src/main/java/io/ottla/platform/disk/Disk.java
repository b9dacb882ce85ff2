package io.ottla.platform.disk;

import io.ottla.platform.metrics.Histogram;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A file system, reduced to the few operations whose durability matters. Thread-safe.
 *
 * <p>No change is durable by itself. A file's bytes are durable after {@link DiskFile#force}. A
 * created, renamed or deleted name is durable after {@link #forceDirectory} of its parent. The real
 * implementation is {@link SystemDisk}; tests use one that drops unforced changes.
 *
 * <p>A file is missing only if the system says that it does not exist. Any other error of a check
 * is an {@link IOException}, because callers conclude from missing files that a disk was lost.
 */
public interface Disk {
  /** The way in which {@link #open} treats the file. */
  enum OpenMode {
    /** The file must exist; writing fails. */
    READ,
    /** The file must exist; it may be read and written. */
    READ_WRITE,
    /** The file must not exist; it is created, empty. */
    CREATE
  }

  /**
   * Opens a file.
   *
   * @throws java.nio.file.NoSuchFileException for {@code READ} and {@code READ_WRITE} of a missing
   *     file
   * @throws java.nio.file.FileAlreadyExistsException for {@code CREATE} of an existing file
   */
  DiskFile open(Path path, OpenMode mode) throws IOException;

  /**
   * Moves a file or directory to {@code to}, atomically. An existing file there is replaced; an
   * existing directory there is an error.
   */
  void rename(Path from, Path to) throws IOException;

  /**
   * Gives a file that never changes again a second name, which must be free. The file must be
   * durable. A disk without hard links makes a durable copy.
   */
  default void link(Path existing, Path name) throws IOException {
    try (DiskFile from = open(existing, OpenMode.READ);
        DiskFile to = open(name, OpenMode.CREATE)) {
      ByteBuffer piece = ByteBuffer.allocate(1 << 20);
      for (long at = 0; from.read(piece.clear(), at) > 0; at += piece.limit()) {
        to.write(piece.flip(), at);
      }
      to.force();
    }
  }

  /** Deletes a file or an empty directory; does nothing if it is missing. */
  void delete(Path path) throws IOException;

  /**
   * Deletes a directory and its content, without following links; does nothing if it is missing.
   */
  void deleteTree(Path path) throws IOException;

  /**
   * Creates the directory and its missing parents, accessible only to their owner where the system
   * supports this.
   */
  void createDirectories(Path directory) throws IOException;

  /** Makes the names in this directory durable. */
  void forceDirectory(Path directory) throws IOException;

  /**
   * Returns the entries of a directory, sorted by name; empty when the directory is missing.
   *
   * @throws IOException when the directory cannot be read, or is not a directory; its content is
   *     unknown then
   */
  List<Path> list(Path directory) throws IOException;

  /**
   * Returns whether a file, directory or link has this name, even if it is a broken link. A path
   * below a regular file does not exist.
   *
   * @throws IOException when the check fails, since a file that cannot be checked is not missing
   */
  boolean exists(Path path) throws IOException;

  /** The size of a file in bytes. */
  long sizeBytes(Path path) throws IOException;

  /** Returns all bytes of a (small) file. */
  byte[] readAll(Path path) throws IOException;

  /**
   * Replaces a small file durably. The bytes are written to a file beside it, forced, and renamed
   * over it; then the directory is forced.
   */
  default void writeDurably(Path path, byte[] bytes) throws IOException {
    Path beside = path.resolveSibling(path.getFileName() + ".tmp");
    delete(beside);
    try (DiskFile file = open(beside, OpenMode.CREATE)) {
      file.write(ByteBuffer.wrap(bytes), 0);
      file.force();
    }
    rename(beside, path);
    forceDirectory(path.toAbsolutePath().getParent());
  }

  /**
   * Creates the directory and its missing parents, and makes their names durable. A parent that may
   * not be read is left out: this process has not made it.
   */
  default void createDirectoriesDurably(Path directory) throws IOException {
    createDirectories(directory);
    for (Path parent = directory.toAbsolutePath().getParent();
        parent != null;
        parent = parent.getParent()) {
      try {
        forceDirectory(parent);
      } catch (AccessDeniedException e) {
        // It was there before.
      }
    }
  }

  /**
   * Returns the space of the file system that holds this directory.
   *
   * @throws IOException when the space cannot be determined, also because the directory is missing
   */
  default DiskSpace space(Path directory) throws IOException {
    return DiskSpace.UNBOUNDED;
  }

  /**
   * Returns the times that {@link DiskFile#force} took, in nanoseconds; empty if this disk does not
   * measure them.
   */
  default Optional<Histogram> forceTimes() {
    return Optional.empty();
  }

  /** Returns when a file was last written; empty if this disk does not know. */
  default Optional<Instant> modified(Path path) throws IOException {
    return Optional.empty();
  }
}
