package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.googlejavaformat.java.Formatter;
import com.google.googlejavaformat.java.FormatterException;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks source formatting with the same formatter and options as {@code build/FormatSources.java}.
 */
@Tag("merge")
class SourceFormatTest {
  private static final Formatter FORMATTER = new Formatter();

  @Test
  void everySourceIsFormatted() throws IOException {
    SourceTree tree = SourceTree.read();

    var unformatted =
        tree.sources().parallelStream().filter(file -> !isFormatted(tree, file)).toList();

    assertThat(unformatted)
        .as("unformatted files: run `mvn -q -N -Pformat initialize` in the root directory")
        .isEmpty();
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
