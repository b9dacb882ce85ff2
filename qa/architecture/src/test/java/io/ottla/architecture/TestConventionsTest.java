package io.ottla.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks the rules of {@code qa/README.md} for tests that do not fail by chance. */
class TestConventionsTest {
  /** The default of {@code HangTimeout}. */
  private static final Duration HANG_TIMEOUT = Duration.ofMinutes(2);

  private static final Pattern SLEEP =
      Pattern.compile("((Thread|TimeUnit\\.[A-Z]+)\\.sleep|parkNanos)\\(");

  /** Matches sources of randomness that {@code -Dottla.seed} does not control. */
  private static final Pattern UNSEEDED_RANDOM =
      Pattern.compile(
          "([sS]eed = |Random\\()System\\.(nanoTime|currentTimeMillis)\\("
              + "|new (Splittable)?Random\\(\\)|ThreadLocalRandom\\.|Math\\.random\\("
              + "|getLong\\(\"[\\w.]*seed\"");

  private static final Pattern AWAIT_LIMIT =
      Pattern.compile("\\.atMost\\(\\s*(?:Duration\\.)?of(Millis|Seconds|Minutes)\\(([\\d_]+)\\)");
  private static final Pattern TEST_LIMIT =
      Pattern.compile("@Timeout\\((?:value = )?([\\d_]+)(?:, unit = TimeUnit\\.(\\w+))?");
  private static final Pattern BLOCKING_CALL_LIMIT =
      Pattern.compile(
          "\\.(?:get|await|waitFor|awaitTermination|tryAcquire)"
              + "\\(([\\d_]+), (?:TimeUnit\\.)?(SECONDS|MINUTES)\\)");

  @Test
  void randomizedTestsAreReproducible() throws IOException {
    assertThat(findInTests(UNSEEDED_RANDOM, _ -> true))
        .as("tests with a varying seed: use testkit's Seeds")
        .isEmpty();
  }

  @Test
  void testsDoNotSleep() throws IOException {
    assertThat(findInTests(SLEEP, _ -> true))
        .as(
            "tests that sleep: advance a fake clock or wait with Awaitility; only simulated load"
                + " may pause, using testkit's LoadPause")
        .isEmpty();
  }

  @Test
  void timeoutsOnlyDetectHangs() throws IOException {
    String advice = "short timeouts: rely on the defaults, or use testkit's HangTimeout";

    assertThat(findInTests(AWAIT_LIMIT, limit -> isShort(limit.group(2), limit.group(1))))
        .as(advice)
        .isEmpty();
    for (Pattern pattern : List.of(TEST_LIMIT, BLOCKING_CALL_LIMIT)) {
      assertThat(findInTests(pattern, limit -> isShort(limit.group(1), limit.group(2))))
          .as(advice)
          .isEmpty();
    }
    assertThat(findInTests(Pattern.compile("assertTimeout\\w*\\("), _ -> true))
        .as(advice)
        .isEmpty();
  }

  private static boolean isShort(String number, String unit) {
    long amount = Long.parseLong(number.replace("_", ""));
    Duration limit =
        switch (unit) {
          case "Millis", "MILLISECONDS" -> Duration.ofMillis(amount);
          case "Minutes", "MINUTES" -> Duration.ofMinutes(amount);
          case "HOURS" -> Duration.ofHours(amount);
          case null, default -> Duration.ofSeconds(amount);
        };
    return limit.compareTo(HANG_TIMEOUT) < 0;
  }

  /** Returns each violation with the name of its file. Benchmarks are not tests. */
  private static List<String> findInTests(Pattern pattern, Predicate<MatchResult> isViolation)
      throws IOException {
    SourceTree tree = SourceTree.read();
    return tree.testSources().stream()
        .filter(file -> !file.endsWith("TestConventionsTest.java"))
        .filter(file -> !file.toString().endsWith("Benchmark.java"))
        .flatMap(file ->
            pattern
                .matcher(tree.text(file).orElseThrow())
                .results()
                .filter(isViolation)
                .map(match -> file.getFileName() + ": " + match.group()))
        .toList();
  }
}
