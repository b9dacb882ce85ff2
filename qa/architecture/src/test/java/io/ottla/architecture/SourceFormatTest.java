package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.googlejavaformat.java.Formatter;
import com.google.googlejavaformat.java.FormatterException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Checks source formatting with the same formatter and options as {@code build/FormatSources.java}.
 */
class SourceFormatTest {
  private static final Formatter FORMATTER = new Formatter();

  /** The simple names of the classes that {@code .ci/run} lets this test skip. */
  private static final List<String> UNCHANGED_CLASSES =
      List.of(System.getenv().getOrDefault("UNCHANGED_CLASSES", "").split("\\|", -1));

  @Test
  void everySourceIsFormatted() throws IOException {
    SourceTree tree = SourceTree.read();

    var unformatted =
        tree.sources().parallelStream()
            .filter(SourceFormatTest::isSelected)
            .filter(file -> !isFormatted(tree, file))
            .toList();

    assertThat(unformatted)
        .as("unformatted files: run `mvn -q -N -Pformat initialize` in the root directory")
        .isEmpty();
  }

  private static boolean isSelected(Path file) {
    return !UNCHANGED_CLASSES.contains(file.getFileName().toString().replace(".java", ""));
  }

  private static boolean isFormatted(SourceTree tree, Path file) {
    String source = tree.text(file).orElseThrow();
    try {
      return FORMATTER.formatSourceAndFixImports(source).equals(source);
    } catch (FormatterException e) {
      throw new IllegalStateException("failed to parse " + file, e);
    }
  }
}
