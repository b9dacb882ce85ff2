package io.ottla.replication.copy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A file or directory in a file list. Immutable.
 *
 * @param path relative to the destination directory, which it must not escape
 * @param sizeBytes the file size, or {@link #DIRECTORY} for a directory
 * @param version a value that changes when the file is modified, or 0 if unknown
 * @param appendOnlyId nonzero for an append-only file. Of two files with the same path and id, one
 *     is a prefix of the other, unless it is corrupt
 */
public record TransferFile(Path path, long sizeBytes, long version, long appendOnlyId) {
  /** The size that denotes a directory. */
  public static final long DIRECTORY = -1;

  public boolean isDirectory() {
    return sizeBytes == DIRECTORY;
  }

  /**
   * Returns whether this file starts with the content of an earlier version. A file that was
   * modified without growing has been repaired in place.
   */
  boolean appendsTo(TransferFile earlier) {
    return appendOnlyId != 0
        && appendOnlyId == earlier.appendOnlyId
        && (sizeBytes > earlier.sizeBytes || earlier.version == 0);
  }

  /**
   * Encodes a file list as UTF-8 text, with one line of size, version, append-only id and path per
   * file.
   */
  public static byte[] toBytes(List<TransferFile> files) {
    StringBuilder text = new StringBuilder();
    for (TransferFile file : files) {
      text.append(file.sizeBytes()).append(' ').append(file.version()).append(' ');
      text.append(file.appendOnlyId()).append(' ');
      text.append(file.path().toString().replace('\\', '/')).append('\n');
    }
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Decodes the output of {@link #toBytes}.
   *
   * @throws IOException if the text is malformed, or a path escapes the destination directory
   */
  public static List<TransferFile> parse(byte[] bytes) throws IOException {
    List<TransferFile> files = new ArrayList<>();
    for (String line : new String(bytes, StandardCharsets.UTF_8).lines().toList()) {
      String[] parts = line.split(" ", 4);
      try {
        Path path = Path.of(parts[3]);
        if (path.isAbsolute() || !path.equals(path.normalize()) || path.startsWith("..")) {
          throw new IOException(
              "a path received from another node escapes the data directory: " + path);
        }
        files.add(
            new TransferFile(
                path,
                Long.parseLong(parts[0]),
                Long.parseLong(parts[1]),
                Long.parseLong(parts[2])));
      } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
        throw new IOException("malformed file list line: " + line, e);
      }
    }
    return files;
  }
}
