package io.ottla.platform.disk;

import io.ottla.platform.metrics.Histogram;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A minimal file system interface with explicit durability. Thread-safe.
 *
 * <p>No change is durable by itself. File contents are durable after {@link DiskFile#force}. A
 * creation, rename or deletion is durable after {@link #forceDirectory} on the parent directory.
 * {@link SystemDisk} is the production implementation; tests use one that drops changes that were
 * not fsynced.
 *
 * <p>A file counts as missing only if the operating system reports that it does not exist. Any
 * other error is thrown as an {@link IOException}, because callers interpret missing files as a
 * lost disk.
 */
public interface Disk {
  /** The access mode for {@link #open}. */
  enum OpenMode {
    /** Opens an existing file read-only. */
    READ,
    /** Opens an existing file for reading and writing. */
    READ_WRITE,
    /** Creates an empty file, which must not already exist. */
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
   * Atomically moves a file or directory. An existing file at {@code to} is replaced; an existing
   * directory is an error.
   */
  void rename(Path from, Path to) throws IOException;

  /**
   * Creates a hard link to a file, or returns false if the file system refuses.
   *
   * @param link the new path, which must not exist
   */
  boolean tryHardLink(Path existing, Path link) throws IOException;

  /**
   * Creates a hard link, or a durable copy if hard links are not supported.
   *
   * @param existing a file. Later changes to it may or may not be visible through the new path
   * @param link the new path, which must not exist
   */
  default void link(Path existing, Path link) throws IOException {
    if (!tryHardLink(existing, link)) {
      copy(existing, link);
    }
  }

  /** Copies a file to a path that must not exist, and fsyncs the copy. */
  default void copy(Path existing, Path copy) throws IOException {
    try (DiskFile from = open(existing, OpenMode.READ);
        DiskFile to = open(copy, OpenMode.CREATE)) {
      ByteBuffer chunk = ByteBuffer.allocate(Math.clamp(sizeBytes(existing), 1 << 12, 1 << 20));
      for (long position = 0; from.read(chunk.clear(), position) > 0; position += chunk.limit()) {
        to.write(chunk.flip(), position);
      }
      to.force();
    }
  }

  /** Deletes a file or an empty directory; does nothing if it is missing. */
  void delete(Path path) throws IOException;

  /** Deletes a directory recursively, without following links; does nothing if it is missing. */
  void deleteTree(Path path) throws IOException;

  /**
   * Creates the directory and its missing parents, accessible only to their owner where the system
   * supports this.
   */
  void createDirectories(Path directory) throws IOException;

  /** Fsyncs a directory, making its entries durable. */
  void forceDirectory(Path directory) throws IOException;

  /**
   * Returns the entries of a directory sorted by name, or an empty list if it is missing.
   *
   * @throws IOException if the path is unreadable or is not a directory; callers must not treat it
   *     as empty
   */
  List<Path> list(Path directory) throws IOException;

  /**
   * Returns whether a file, directory or link (even a broken one) exists at the path. A path below
   * a regular file does not exist.
   *
   * @throws IOException if existence cannot be determined; callers must not treat the file as
   *     missing
   */
  boolean exists(Path path) throws IOException;

  /** Returns whether a directory exists at the path. */
  default boolean isDirectory(Path path) throws IOException {
    try {
      return !list(path).isEmpty() || exists(path);
    } catch (NotDirectoryException e) {
      return false;
    }
  }

  /**
   * Gives a file the group and mode of another. Does nothing if that is missing, or if this process
   * may not assign its group, because the mode would then apply to other users.
   */
  default void copyGroupAndMode(Path from, Path to) throws IOException {}

  /** Returns the size of a file. */
  long sizeBytes(Path path) throws IOException;

  /** Reads an entire file into memory. Intended for small files. */
  byte[] readAll(Path path) throws IOException;

  /** Replaces a small file, as {@link #writeDurably(Path, List)} does. */
  default void writeDurably(Path path, byte[] bytes) throws IOException {
    writeDurably(path, List.of(ByteBuffer.wrap(bytes)));
  }

  /**
   * Replaces a file atomically and durably. Writes and fsyncs a temporary file, renames it over the
   * target, and fsyncs the directory. The file keeps its group and mode.
   *
   * @param parts the content, in order; the buffers are consumed
   */
  default void writeDurably(Path path, List<ByteBuffer> parts) throws IOException {
    writeDurably(path, parts, path);
  }

  /** Like {@link #writeDurably(Path, List)}, but with the group and mode of {@code template}. */
  default void writeDurably(Path path, List<ByteBuffer> parts, Path template) throws IOException {
    Path tempFile = path.resolveSibling(path.getFileName() + ".tmp");
    delete(tempFile);
    try (DiskFile file = open(tempFile, OpenMode.CREATE)) {
      copyGroupAndMode(template, tempFile);
      long positionBytes = 0;
      for (ByteBuffer part : parts) {
        int lengthBytes = part.remaining();
        file.write(part, positionBytes);
        positionBytes += lengthBytes;
      }
      file.force();
    }
    rename(tempFile, path);
    forceDirectory(path.toAbsolutePath().getParent());
  }

  /**
   * Creates the directory and its missing parents, and fsyncs all ancestors. Unreadable ancestors
   * are skipped, because this process cannot have created them.
   */
  default void createDirectoriesDurably(Path directory) throws IOException {
    createDirectories(directory);
    for (Path parent = directory.toAbsolutePath().getParent();
        parent != null;
        parent = parent.getParent()) {
      try {
        forceDirectory(parent);
      } catch (AccessDeniedException e) {
        // This ancestor already existed.
      }
    }
  }

  /**
   * Returns the size and usage of the file system that contains the directory.
   *
   * @throws IOException if they cannot be determined, for example because the directory is missing
   */
  default DiskSpace space(Path directory) throws IOException {
    return DiskSpace.UNBOUNDED;
  }

  /**
   * Returns the latency of {@link DiskFile#force} in nanoseconds, or empty if it is not measured.
   */
  default Optional<Histogram> fsyncLatency() {
    return Optional.empty();
  }

  /** Returns a file's modification time, or empty if this disk does not track it. */
  default Optional<Instant> lastModified(Path path) throws IOException {
    return Optional.empty();
  }
}
