package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class TestConventionsTest {
  private static final Pattern SLEEP =
      Pattern.compile("((Thread|TimeUnit\\.[A-Z]+)\\.sleep|parkNanos)\\(");

  /** Matches sources of randomness that {@code -Dottla.seed} does not control. */
  private static final Pattern UNSEEDED_RANDOM =
      Pattern.compile(
          "[sS]eed = System\\.nanoTime\\(|new"
              + " Random\\(\\)|getLong\\(\"(?!ottla\\.seed\")[\\w.]*seed\"");

  @Test
  void randomizedTestsAreReproducible() throws IOException {
    SourceTree tree = SourceTree.read();

    var violations =
        tree.testSources().stream()
            .filter(file -> !file.endsWith("TestConventionsTest.java"))
            .filter(file -> UNSEEDED_RANDOM.matcher(tree.text(file).orElseThrow()).find());

    assertThat(violations)
        .as(
            "tests with an irreproducible seed: use Long.getLong(\"ottla.seed\","
                + " System.nanoTime())")
        .isEmpty();
  }

  @Test
  void testsDoNotSleep() throws IOException {
    SourceTree tree = SourceTree.read();

    var violations =
        tree.testSources().stream()
            .filter(file -> SLEEP.matcher(tree.text(file).orElseThrow()).find());

    assertThat(violations)
        .as(
            "tests that sleep: advance a fake clock or wait with Awaitility; only simulated load"
                + " may pause, using testkit's LoadPause")
        .isEmpty();
  }
}
