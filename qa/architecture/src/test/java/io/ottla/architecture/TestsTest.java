package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class TestsTest {
  private static final Pattern SLEEP =
      Pattern.compile("((Thread|TimeUnit\\.[A-Z]+)\\.sleep|parkNanos)\\(");

  /** A choice that {@code -Dottla.seed} does not repeat. */
  private static final Pattern UNREPEATABLE =
      Pattern.compile(
          "[sS]eed = System\\.nanoTime\\(|new"
              + " Random\\(\\)|getLong\\(\"(?!ottla\\.seed\")[\\w.]*seed\"");

  @Test
  void randomChoicesCanBeRepeated() throws IOException {
    SourceTree tree = SourceTree.read();

    var unrepeatable =
        tree.testSources().stream()
            .filter(file -> !file.endsWith("TestsTest.java"))
            .filter(file -> UNREPEATABLE.matcher(tree.text(file).orElseThrow()).find());

    assertThat(unrepeatable)
        .as("tests with a seed of their own: Long.getLong(\"ottla.seed\", System.nanoTime())")
        .isEmpty();
  }

  @Test
  void testsDoNotSleep() throws IOException {
    SourceTree tree = SourceTree.read();

    var sleeping =
        tree.testSources().stream()
            .filter(file -> SLEEP.matcher(tree.text(file).orElseThrow()).find());

    assertThat(sleeping)
        .as(
            "tests that sleep: move a clock, or await a condition with Awaitility;"
                + " only a load may pause, by testkit's LoadPause")
        .isEmpty();
  }
}
