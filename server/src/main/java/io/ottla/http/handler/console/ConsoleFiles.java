package io.ottla.http.handler.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.http.wire.response.PageFile;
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
import java.util.Objects;
import java.util.Optional;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory copy of the console's files. Every class path resource in the directory of {@code
 * index.html} is loaded, so there is no file list to maintain. Immutable.
 */
public final class ConsoleFiles {
  private static final String INDEX_PAGE = "index.html";

  private static final String DIRECTORY = "io/ottla/console/";

  private static @Nullable ConsoleFiles loaded; // guarded by the class

  private final Map<String, PageFile> files;
  private final String indexPage;

  private ConsoleFiles(Map<String, byte[]> contents) {
    Map<String, PageFile> filesByName = new HashMap<>();
    contents.forEach((name, bytes) -> filesByName.put(name, PageFile.of(name, bytes)));
    this.files = Map.copyOf(filesByName);
    this.indexPage = new String(Objects.requireNonNull(contents.get(INDEX_PAGE)), UTF_8);
  }

  /** Returns the page with an additional element in its head. */
  PageFile indexPageWith(String html) {
    return PageFile.of(INDEX_PAGE, indexPage.replace("<title>", html + "<title>").getBytes(UTF_8));
  }

  /**
   * Returns the files from a directory or jar on the class path. They are read and compressed once
   * per process.
   *
   * @throws IllegalStateException if the files are missing, or one is in a subdirectory or has an
   *     unknown type
   */
  public static synchronized ConsoleFiles loadFromClassPath() {
    if (loaded == null) {
      loaded = read();
    }
    return loaded;
  }

  private static ConsoleFiles read() {
    URL page = ConsoleFiles.class.getClassLoader().getResource(DIRECTORY + INDEX_PAGE);
    if (page == null) {
      throw new IllegalStateException("console files not found on the class path");
    }
    try {
      return new ConsoleFiles(
          page.openConnection() instanceof JarURLConnection jar
              ? readJar(jar)
              : readDirectory(Path.of(URI.create(page.toString())).getParent()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Map<String, byte[]> readJar(JarURLConnection connection) throws IOException {
    // A cached JarFile is shared with the class loader and must not be closed.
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

  private static Map<String, byte[]> readDirectory(Path directory) throws IOException {
    Map<String, byte[]> files = new HashMap<>();
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        String name = directory.relativize(file).toString();
        files.put(name, Files.readAllBytes(file));
      }
    }
    return files;
  }

  /** Returns the file with the given name, or empty if there is none. */
  Optional<PageFile> file(String name) {
    return Optional.ofNullable(files.get(name));
  }
}
