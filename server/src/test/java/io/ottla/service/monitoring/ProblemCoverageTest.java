package io.ottla.service.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Requires a test that each problem is listed, and each alert fires, when its cause is present. For
 * their absence, {@code ProblemCausesTest} and the first test in {@code qa/alerts.test.yml} cover
 * all.
 */
class ProblemCoverageTest {
  private static final Pattern ASSERTION =
      Pattern.compile("(?:assert|await)Problem\\(\\s*\"(\\w+)\"");
  private static final Path RULES = Path.of("../docs/monitoring/alerts.yml");
  private static final Path RULE_TESTS = Path.of("../qa/alerts.test.yml");

  @Test
  void everyProblemHasATestWithItsCause() throws IOException {
    Set<String> tested = new HashSet<>();
    try (Stream<Path> files = Files.walk(Path.of("src/test/java"))) {
      for (Path file : files.filter(path -> path.toString().endsWith("Test.java")).toList()) {
        String source = Files.readString(file);
        if (source.contains("Problem(")) {
          ASSERTION.matcher(source).results().forEach(match -> tested.add(match.group(1)));
        }
      }
    }

    assertThat(Stream.of(ProblemKind.values()).map(kind -> kind.name().toLowerCase(Locale.ROOT)))
        .as("codes that a test passes to assertProblem or awaitProblem")
        .isSubsetOf(tested);
  }

  @Test
  void everyAlertHasATestInWhichItFires() throws IOException {
    assertThat(findAll("- alert: (\\w+)", Files.readString(RULES)))
        .isNotEmpty()
        .isSubsetOf(findAll("labels: '\\{alertname=\"(\\w+)\"", Files.readString(RULE_TESTS)));
  }

  @Test
  void healthyServerOfTheAlertTestsHasEveryMetricOfTheRules() throws IOException {
    String expressions =
        String.join(" ", findAll("(?s)expr:(.*?)\n +(?:for|labels):", Files.readString(RULES)));
    String healthy = Files.readString(RULE_TESTS).split("- name: ", -1)[1];

    assertThat(findAll("\\b(up|(?:ottla|process)_\\w+)", expressions))
        .isNotEmpty()
        .isSubsetOf(findAll("series: '(\\w+)", healthy));
  }

  private static List<String> findAll(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1)).toList();
  }
}
