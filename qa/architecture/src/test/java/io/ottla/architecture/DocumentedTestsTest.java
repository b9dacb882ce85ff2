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
 * A promise is held by a test only while there is one. In documents a test is a word in backticks:
 * {@code ClassTest}, {@code ClassTest.method}, or the method's beginning with {@code …} behind it.
 */
class DocumentedTestsTest {
  private static final Pattern NAMED = Pattern.compile("`(\\w+(?:Test|IT))(?:\\.(\\w+)(…?))?`");

  @Test
  void everyTestThatADocumentNamesExists() throws IOException {
    SourceTree tree = SourceTree.read();
    Map<String, String> textByClass =
        tree.testSources().stream()
            .collect(
                Collectors.toMap(
                    DocumentedTestsTest::className, file -> text(tree, file), String::concat));

    List<String> missing = new ArrayList<>();
    for (Path document : tree.files()) {
      if (document.toString().endsWith(".md")) {
        Matcher named = NAMED.matcher(text(tree, document));
        while (named.find()) {
          if (!exists(textByClass, named)) {
            missing.add(document + ": " + named.group());
          }
        }
      }
    }

    assertThat(missing).as("tests that documents name and that do not exist").isEmpty();
  }

  private static boolean exists(Map<String, String> textByClass, Matcher named) {
    String text = textByClass.get(named.group(1));
    if (text == null || named.group(2) == null) {
      return text != null;
    }
    String end = named.group(3).isEmpty() ? "(" : "";
    return text.contains("void " + named.group(2) + end);
  }

  private static String className(Path file) {
    return file.toString().replaceAll(".*[/\\\\]|\\.java$", "");
  }

  private static String text(SourceTree tree, Path file) {
    return tree.text(file).orElseThrow();
  }
}
