package io.ottla.cli.documents;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The user documentation of the checkout. All paths are relative to {@link #ROOT}. */
final class Manual {
  static final Path ROOT = Path.of(System.getProperty("ottla.root", "..")).toAbsolutePath();
  static final String INDEX = "docs/README.md";

  private static final Pattern GUIDE_LINK =
      Pattern.compile("\\]\\(((?!internals/)[\\w/-]+\\.md)\\)");

  private Manual() {}

  /** Returns the README, the index, and then the guides in the order that the index lists them. */
  static List<String> readingOrder() throws IOException {
    Stream<String> guides =
        GUIDE_LINK.matcher(read(INDEX)).results().map(link -> "docs/" + link.group(1));
    return Stream.concat(Stream.of("README.md", INDEX), guides).distinct().toList();
  }

  static String read(String path) throws IOException {
    return Files.readString(ROOT.resolve(path));
  }
}
