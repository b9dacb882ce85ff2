package io.ottla.http.handler.console;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.JarURLConnection;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;

/**
 * All files of the console, in memory. They are whatever lies beside {@code index.html} on the
 * class path, so no list has to name them. Scripts and style sheets are served as a {@link Bundle}.
 * Immutable.
 */
public final class ConsoleFiles {
  /** The name of the page itself. */
  static final String PAGE = "index.html";

  private static final String DIRECTORY = "io/ottla/console/";

  private final Map<String, ConsoleFile> files;

  private ConsoleFiles(Map<String, byte[]> contents) {
    Map<String, ConsoleFile> served = new HashMap<>();
    Bundle.of(contents).forEach((name, bytes) -> served.put(name, ConsoleFile.of(name, bytes)));
    this.files = Map.copyOf(served);
  }

  /**
   * Reads the files from the class path, which has them in a directory or a jar.
   *
   * @throws IllegalStateException if there are none, or if one is in a subdirectory or of an
   *     unknown type
   */
  public static ConsoleFiles ofClassPath() {
    URL page = ConsoleFiles.class.getClassLoader().getResource(DIRECTORY + PAGE);
    if (page == null) {
      throw new IllegalStateException("the program lacks the files of its console");
    }
    try {
      return new ConsoleFiles(
          page.openConnection() instanceof JarURLConnection jar
              ? inJar(jar)
              : inDirectory(Path.of(URI.create(page.toString())).getParent()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Map<String, byte[]> inJar(JarURLConnection connection) throws IOException {
    // Else the jar would be the class loader's, and could not be closed.
    connection.setUseCaches(false);
    Map<String, byte[]> files = new HashMap<>();
    try (JarFile jar = connection.getJarFile()) {
      List<JarEntry> entries =
          jar.stream()
              .filter(entry -> !entry.isDirectory() && entry.getName().startsWith(DIRECTORY))
              .toList();
      for (JarEntry entry : entries) {
        String name = entry.getName().substring(DIRECTORY.length());
        try (InputStream in = jar.getInputStream(entry)) {
          files.put(name, in.readAllBytes());
        }
      }
    }
    return files;
  }

  private static Map<String, byte[]> inDirectory(Path directory) throws IOException {
    Map<String, byte[]> files = new HashMap<>();
    try (Stream<Path> found = Files.walk(directory)) {
      for (Path file : found.filter(Files::isRegularFile).toList()) {
        String name = directory.relativize(file).toString();
        files.put(name, Files.readAllBytes(file));
      }
    }
    return files;
  }

  /** Returns a file by its name; empty if there is none. */
  Optional<ConsoleFile> file(String name) {
    return Optional.ofNullable(files.get(name));
  }
}
