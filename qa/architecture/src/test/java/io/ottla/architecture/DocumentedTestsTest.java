package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Checks that the tests cited in the documentation as evidence for a guarantee exist. A reference
 * is inline code of the form {@code ClassTest} or {@code ClassTest.method}; a method name may be
 * abbreviated with a trailing {@code …}.
 */
class DocumentedTestsTest {
  private static final Pattern TEST_REFERENCE =
      Pattern.compile("`(\\w+(?:Test|IT))(?:\\.(\\w+)(…?))?`");

  @Test
  void referencedTestsExist() throws IOException {
    SourceTree tree = SourceTree.read();
    Map<String, String> sourceByClass =
        tree.testSources().stream()
            .collect(
                Collectors.toMap(
                    DocumentedTestsTest::className, file -> text(tree, file), String::concat));

    List<String> missing = new ArrayList<>();
    for (Path document : tree.files()) {
      if (document.toString().endsWith(".md")) {
        Matcher reference = TEST_REFERENCE.matcher(text(tree, document));
        while (reference.find()) {
          if (!exists(sourceByClass, reference)) {
            missing.add(document + ": " + reference.group());
          }
        }
      }
    }

    assertThat(missing).as("documented tests that do not exist").isEmpty();
  }

  private static boolean exists(Map<String, String> sourceByClass, Matcher reference) {
    String text = sourceByClass.get(reference.group(1));
    if (text == null || reference.group(2) == null) {
      return text != null;
    }
    String suffix = reference.group(3).isEmpty() ? "(" : "";
    return text.contains("void " + reference.group(2) + suffix);
  }

  private static String className(Path file) {
    return file.toString().replaceAll(".*[/\\\\]|\\.java$", "");
  }

  private static String text(SourceTree tree, Path file) {
    return tree.text(file).orElseThrow();
  }
}
