package io.ottla.cluster.reassignment;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A file or a directory that a new node copies. Immutable.
 *
 * @param path relative to the data directory, below it
 * @param sizeBytes the size of the file; {@link #DIRECTORY} for a directory
 * @param stamp a number that changes with the file; 0 if nothing is known
 */
record TransferFile(Path path, long sizeBytes, long stamp) {
  static final long DIRECTORY = -1;

  boolean isDirectory() {
    return sizeBytes == DIRECTORY;
  }

  /** Returns the list as a text: in each line a size, a stamp and a path. */
  static byte[] toBytes(List<TransferFile> files) {
    StringBuilder text = new StringBuilder();
    for (TransferFile file : files) {
      text.append(file.sizeBytes()).append(' ').append(file.stamp()).append(' ');
      text.append(file.path().toString().replace('\\', '/')).append('\n');
    }
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Returns the files of a text that {@link #toBytes} has made.
   *
   * @throws IOException if a path leads out of the data directory, or if the text is no such list
   */
  static List<TransferFile> parse(byte[] bytes) throws IOException {
    List<TransferFile> files = new ArrayList<>();
    for (String line : new String(bytes, StandardCharsets.UTF_8).lines().toList()) {
      String[] parts = line.split(" ", 3);
      try {
        Path path = Path.of(parts[2]);
        if (path.isAbsolute() || !path.equals(path.normalize()) || path.startsWith("..")) {
          throw new IOException("a file of another node leads out of the data directory: " + path);
        }
        files.add(new TransferFile(path, Long.parseLong(parts[0]), Long.parseLong(parts[1])));
      } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
        throw new IOException("not a list of files: " + line, e);
      }
    }
    return files;
  }
}
