package io.ottla.cluster.reassignment;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A file or directory in a transfer manifest. Immutable.
 *
 * @param path relative to the destination directory, which it must not escape
 * @param sizeBytes the file size, or {@link #DIRECTORY} for a directory
 * @param version a value that changes when the file is modified, or 0 if unknown
 */
record TransferFile(Path path, long sizeBytes, long version) {
  static final long DIRECTORY = -1;

  boolean isDirectory() {
    return sizeBytes == DIRECTORY;
  }

  /** Encodes a manifest as UTF-8 text, with one line of size, version and path per file. */
  static byte[] toBytes(List<TransferFile> files) {
    StringBuilder text = new StringBuilder();
    for (TransferFile file : files) {
      text.append(file.sizeBytes()).append(' ').append(file.version()).append(' ');
      text.append(file.path().toString().replace('\\', '/')).append('\n');
    }
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Decodes the output of {@link #toBytes}.
   *
   * @throws IOException if the text is malformed, or a path escapes the destination directory
   */
  static List<TransferFile> parse(byte[] bytes) throws IOException {
    List<TransferFile> files = new ArrayList<>();
    for (String line : new String(bytes, StandardCharsets.UTF_8).lines().toList()) {
      String[] parts = line.split(" ", 3);
      try {
        Path path = Path.of(parts[2]);
        if (path.isAbsolute() || !path.equals(path.normalize()) || path.startsWith("..")) {
          throw new IOException(
              "a path received from another node escapes the data directory: " + path);
        }
        files.add(new TransferFile(path, Long.parseLong(parts[0]), Long.parseLong(parts[1])));
      } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
        throw new IOException("malformed manifest line: " + line, e);
      }
    }
    return files;
  }
}
