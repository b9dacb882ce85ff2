package io.ottla.storage.catalog;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * File system operations on the files of a catalog.
 *
 * <pre>{@code
 * catalog.db              the database; owner-only permissions, which -wal and -shm inherit
 * catalog.db-wal, -shm    created by SQLite while the database is open
 * catalog.db.damaged-<n>  a quarantined catalog, with its -wal and -shm; the newest are kept
 * }</pre>
 *
 * <p>This class accesses only the names and attributes of these files. Opening and closing one
 * outside SQLite would release the locks that SQLite holds on it.
 */
final class CatalogFile {
  /** The number of quarantined catalogs to keep for inspection. */
  private static final int MAX_QUARANTINED = 2;

  private static final List<String> SUFFIXES = List.of("", "-wal", "-shm");

  private CatalogFile() {}

  static Path walPath(Path file) {
    return file.resolveSibling(file.getFileName() + "-wal");
  }

  /** Returns the path as a URI, so that SQLite handles special characters in it correctly. */
  static String uri(Path file) {
    return file.toAbsolutePath().toUri().toString();
  }

  /** Returns whether the path is a readable and writable regular file. */
  static boolean isAccessible(Path file) {
    return Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
        && Files.isReadable(file)
        && Files.isWritable(file);
  }

  /**
   * Creates an empty file if the path does not exist.
   *
   * @throws DamagedCatalogException if the path exists, but is not a regular file
   */
  static void createIfMissing(Path file) throws IOException, DamagedCatalogException {
    if (!Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      if (Files.getFileStore(file.toAbsolutePath().getParent())
          .supportsFileAttributeView("posix")) {
        Files.createFile(
            file,
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      } else {
        Files.createFile(file);
      }
    } else if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
      throw new DamagedCatalogException("not a regular file");
    }
  }

  /**
   * Returns a key that identifies the file. It is stable across renames, and changes when the file
   * is replaced.
   */
  static Object fileKey(Path file) throws IOException {
    if (!Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      return "missing";
    }
    Object key =
        Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS).fileKey();
    return key == null ? "present" : key;
  }

  /** Returns the size of the file, or 0 if it does not exist. */
  static long sizeBytes(Path file) throws IOException {
    return Files.exists(file) ? Files.size(file) : 0;
  }

  /**
   * Quarantines the database with its {@code -wal} and {@code -shm} files, and deletes the oldest
   * quarantined catalogs.
   *
   * @return the new path of the database
   */
  static Path quarantine(Path file) throws IOException {
    List<Integer> existingNumbers = quarantinedNumbers(file);
    int number = existingNumbers.isEmpty() ? 1 : existingNumbers.getLast() + 1;
    Path target = quarantinePath(file, number);
    for (String suffix : SUFFIXES) {
      Path source = file.resolveSibling(file.getFileName() + suffix);
      if (Files.exists(source, LinkOption.NOFOLLOW_LINKS)) {
        Files.move(
            source,
            target.resolveSibling(target.getFileName() + suffix),
            StandardCopyOption.ATOMIC_MOVE);
      }
    }
    for (int oldNumber :
        existingNumbers.subList(0, Math.max(0, existingNumbers.size() + 1 - MAX_QUARANTINED))) {
      for (String suffix : SUFFIXES) {
        deleteIfPossible(
            quarantinePath(file, oldNumber)
                .resolveSibling(quarantinePath(file, oldNumber).getFileName() + suffix));
      }
    }
    return target;
  }

  private static Path quarantinePath(Path file, int number) {
    return file.resolveSibling(file.getFileName() + ".damaged-" + number);
  }

  private static List<Integer> quarantinedNumbers(Path file) throws IOException {
    Pattern namePattern =
        Pattern.compile(Pattern.quote(file.getFileName() + ".damaged-") + "([0-9]{1,8})");
    try (Stream<Path> siblings = Files.list(file.toAbsolutePath().getParent())) {
      return siblings
          .map(path -> namePattern.matcher(path.getFileName().toString()))
          .filter(Matcher::matches)
          .map(matcher -> Integer.parseInt(matcher.group(1)))
          .sorted(Comparator.naturalOrder())
          .toList();
    }
  }

  /**
   * Deletes a file or an empty directory. A non-empty directory is kept, because the server did not
   * create its content.
   */
  private static void deleteIfPossible(Path path) throws IOException {
    try {
      Files.deleteIfExists(path);
    } catch (FileSystemException e) {
      if (!Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
        throw e;
      }
    }
  }
}
