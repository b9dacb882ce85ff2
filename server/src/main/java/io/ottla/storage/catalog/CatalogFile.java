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
 * The files of a catalog on disk.
 *
 * <pre>{@code
 * catalog.db              SQLite; readable by its owner only, as SQLite then makes the next two
 * catalog.db-wal, -shm    SQLite's, while somebody has it open
 * catalog.db.damaged-<n>  what once stood there, with its -wal and -shm; the newest few
 * }</pre>
 *
 * This class uses only the names and attributes of these files. Opening and closing them without
 * SQLite would release the locks that SQLite holds.
 */
final class CatalogFile {
  /** The number of damaged catalogs that are kept for inspection. */
  private static final int DAMAGED_KEPT = 2;

  private static final List<String> COMPANIONS = List.of("", "-wal", "-shm");

  private CatalogFile() {}

  static Path wal(Path file) {
    return file.resolveSibling(file.getFileName() + "-wal");
  }

  /**
   * Returns the file as a URI, which SQLite reads correctly even if the name has special
   * characters.
   */
  static String uri(Path file) {
    return file.toAbsolutePath().toUri().toString();
  }

  /** Returns whether the path is a regular file that SQLite might open. */
  static boolean isReadable(Path file) {
    return Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
        && Files.isReadable(file)
        && Files.isWritable(file);
  }

  /**
   * Creates an empty file if the path does not exist.
   *
   * @throws DamagedCatalogException when the path is not a regular file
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
      throw new DamagedCatalogException("it is not a file");
    }
  }

  /**
   * Returns an identity that is equal for the same file, even under another name, and changes when
   * the file is replaced.
   */
  static Object identity(Path file) throws IOException {
    if (!Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      return "missing";
    }
    Object key =
        Files.readAttributes(file, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS).fileKey();
    return key == null ? "present" : key;
  }

  /** Returns the size of the file; 0 if it is missing. */
  static long sizeBytes(Path file) throws IOException {
    return Files.exists(file) ? Files.size(file) : 0;
  }

  /**
   * Moves the file and its companions away. Deletes older damaged catalogs.
   *
   * @return the new path of the file
   */
  static Path setAside(Path file) throws IOException {
    List<Integer> earlier = damaged(file);
    int number = earlier.isEmpty() ? 1 : earlier.getLast() + 1;
    Path aside = asideOf(file, number);
    for (String companion : COMPANIONS) {
      Path from = file.resolveSibling(file.getFileName() + companion);
      if (Files.exists(from, LinkOption.NOFOLLOW_LINKS)) {
        Files.move(
            from,
            aside.resolveSibling(aside.getFileName() + companion),
            StandardCopyOption.ATOMIC_MOVE);
      }
    }
    for (int old : earlier.subList(0, Math.max(0, earlier.size() + 1 - DAMAGED_KEPT))) {
      for (String companion : COMPANIONS) {
        deleteIfPossible(
            asideOf(file, old).resolveSibling(asideOf(file, old).getFileName() + companion));
      }
    }
    return aside;
  }

  private static Path asideOf(Path file, int number) {
    return file.resolveSibling(file.getFileName() + ".damaged-" + number);
  }

  private static List<Integer> damaged(Path file) throws IOException {
    Pattern name =
        Pattern.compile(Pattern.quote(file.getFileName() + ".damaged-") + "([0-9]{1,8})");
    try (Stream<Path> siblings = Files.list(file.toAbsolutePath().getParent())) {
      return siblings
          .map(path -> name.matcher(path.getFileName().toString()))
          .filter(Matcher::matches)
          .map(matcher -> Integer.parseInt(matcher.group(1)))
          .sorted(Comparator.naturalOrder())
          .toList();
    }
  }

  /**
   * Deletes a file or an empty directory. A directory with content stays, since somebody else put
   * it there.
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
