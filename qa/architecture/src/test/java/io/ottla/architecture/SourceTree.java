package io.ottla.architecture;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.MalformedInputException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The files of the repository, excluding build output, runtime data, and Git and IDE metadata. */
final class SourceTree {
  private static final Set<String> IGNORED_NAMES =
      Set.of("target", ".git", "ottla-data", ".idea", ".settings", ".vscode");

  private final Path root;
  private final List<Path> files;

  private SourceTree(Path root, List<Path> files) {
    this.root = root;
    this.files = files;
  }

  static SourceTree read() throws IOException {
    Path root = Path.of(System.getProperty("ottla.root", "../..")).toRealPath();
    List<Path> files = new ArrayList<>();
    Files.walkFileTree(
        root,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
            return IGNORED_NAMES.contains(directory.getFileName().toString())
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (!IGNORED_NAMES.contains(file.getFileName().toString())) {
              files.add(root.relativize(file));
            }
            return FileVisitResult.CONTINUE;
          }
        });
    files.sort(null);
    return new SourceTree(root, List.copyOf(files));
  }

  Path root() {
    return root;
  }

  /** Returns all files as sorted paths relative to the root. */
  List<Path> files() {
    return files;
  }

  /** Returns the Java sources of all modules. */
  List<Path> sources() {
    return files.stream()
        .filter(file -> toUnixPath(file).contains("/src/") && file.toString().endsWith(".java"))
        .toList();
  }

  List<Path> mainSources() {
    return sources().stream().filter(file -> toUnixPath(file).contains("/src/main/")).toList();
  }

  List<Path> testSources() {
    return sources().stream().filter(file -> toUnixPath(file).contains("/src/test/")).toList();
  }

  /** Returns the contents of a file, or empty if it is not valid UTF-8. */
  Optional<String> text(Path file) {
    try {
      return Optional.of(Files.readString(root.resolve(file)));
    } catch (MalformedInputException notText) {
      return Optional.empty();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  boolean exists(String path) {
    return Files.exists(root.resolve(path));
  }

  /** Returns whether a path is, or is inside, an ignored directory such as {@code target}. */
  static boolean isIgnored(Path path) {
    for (Path name : path.normalize()) {
      if (IGNORED_NAMES.contains(name.toString())) {
        return true;
      }
    }
    return false;
  }

  /** Returns a path with forward slashes on every platform. */
  static String toUnixPath(Path path) {
    return path.toString().replace('\\', '/');
  }
}
