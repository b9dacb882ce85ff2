package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A parsed response of {@code GET /metrics} in the Prometheus text format. */
record MetricsPage(Map<String, Family> families) {
  private static final Pattern METADATA_LINE = Pattern.compile("# (HELP|TYPE) (\\S+) (.*)");
  private static final Pattern SAMPLE = Pattern.compile("([a-z_0-9]+)(?:\\{(.*)})? (\\S+)");
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"((?:[^\"\\\\]|\\\\.)*)\",?");

  /** A metric family and its samples. */
  record Family(String name, String help, String type, List<Sample> samples) {
    /** Returns the label names, except for the histogram bucket label {@code le}. */
    List<String> labels() {
      return samples.stream()
          .flatMap(sample -> sample.labels().keySet().stream())
          .filter(label -> !label.equals("le"))
          .distinct()
          .toList();
    }
  }

  record Sample(String name, Map<String, String> labels, double value) {}

  static MetricsPage read(Api api) {
    Api.Response response = api.get("/metrics");
    assertThat(response.status()).as(response.text()).isEqualTo(200);
    return parse(response.text());
  }

  /**
   * Waits until a problem is exported for the resource of this name, which is empty for the
   * deployment. {@code ProblemCoverageTest} looks for these calls.
   */
  static void awaitProblem(String code, Api api, String name) {
    await()
        .untilAsserted(() ->
            assertThat(api.get("/metrics?names=ottla_problems").text().lines())
                .anyMatch(line ->
                    line.contains("code=\"" + code + "\"")
                        && line.contains("name=\"" + name + "\"")));
  }

  static MetricsPage parse(String text) {
    Map<String, Family> families = new LinkedHashMap<>();
    Family current = null;
    String help = "";
    for (String line : text.lines().toList()) {
      Matcher metadata = METADATA_LINE.matcher(line);
      if (metadata.matches() && metadata.group(1).equals("HELP")) {
        help = metadata.group(3);
      } else if (metadata.matches()) {
        current = new Family(metadata.group(2), help, metadata.group(3), new ArrayList<>());
        assertThat(families.put(current.name(), current))
            .as("duplicate metric family: " + line)
            .isNull();
      } else if (!line.equals("# EOF")) {
        assertThat(current).as(line).isNotNull();
        current.samples().add(parseSample(line));
      }
    }
    return new MetricsPage(families);
  }

  private static Sample parseSample(String line) {
    Matcher sample = SAMPLE.matcher(line);
    assertThat(sample.matches()).as(line).isTrue();
    Map<String, String> labels = new TreeMap<>();
    if (sample.group(2) != null) {
      Matcher label = LABEL.matcher(sample.group(2));
      int end = 0;
      while (label.find()) {
        assertThat(label.start()).as(line).isEqualTo(end);
        labels.put(label.group(1), label.group(2));
        end = label.end();
      }
      assertThat(end).as(line).isEqualTo(sample.group(2).length());
    }
    return new Sample(sample.group(1), labels, Double.parseDouble(sample.group(3)));
  }

  /** Returns the names of all samples, which are the names that a PromQL expression can use. */
  TreeSet<String> sampleNames() {
    return families.values().stream()
        .flatMap(family -> family.samples().stream())
        .map(Sample::name)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns the value of the sample that has the given name and at least the given labels, or empty
   * if there is none. Fails if several samples match.
   *
   * @param labels alternating label names and values
   */
  Optional<Double> find(String name, String... labels) {
    Map<String, String> requiredLabels = new TreeMap<>();
    for (int i = 0; i < labels.length; i += 2) {
      requiredLabels.put(labels[i], labels[i + 1]);
    }
    List<Sample> matches =
        families.values().stream()
            .flatMap(family -> family.samples().stream())
            .filter(sample -> sample.name().equals(name))
            .filter(sample -> sample.labels().entrySet().containsAll(requiredLabels.entrySet()))
            .toList();
    assertThat(matches).as(name).hasSizeLessThanOrEqualTo(1);
    return matches.stream().map(Sample::value).findFirst();
  }

  /** Like {@link #find}, but fails if no sample matches. */
  double value(String name, String... labels) {
    return find(name, labels).orElseThrow(() -> new AssertionError(name + " is missing"));
  }
}
