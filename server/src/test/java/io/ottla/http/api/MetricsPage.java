package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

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

/**
 * What {@code GET /metrics} has answered, in Prometheus' text format: a line for each sample, under
 * the help and the type of its metric.
 */
record MetricsPage(Map<String, Family> families) {
  private static final Pattern HEAD = Pattern.compile("# (HELP|TYPE) (\\S+) (.*)");
  private static final Pattern SAMPLE = Pattern.compile("([a-z_0-9]+)(?:\\{(.*)})? (\\S+)");
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"((?:[^\"\\\\]|\\\\.)*)\",?");

  /** A metric with its samples. */
  record Family(String name, String help, String type, List<Sample> samples) {
    /** The names of the labels; those that belong to the type are left out. */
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
    Api.Answer answer = api.get("/metrics");
    assertThat(answer.status()).as(answer.text()).isEqualTo(200);
    return parse(answer.text());
  }

  static MetricsPage parse(String text) {
    Map<String, Family> families = new LinkedHashMap<>();
    Family current = null;
    String help = "";
    for (String line : text.lines().toList()) {
      Matcher head = HEAD.matcher(line);
      if (head.matches() && head.group(1).equals("HELP")) {
        help = head.group(3);
      } else if (head.matches()) {
        current = new Family(head.group(2), help, head.group(3), new ArrayList<>());
        assertThat(families.put(current.name(), current)).as("twice: " + line).isNull();
      } else if (!line.equals("# EOF")) {
        assertThat(current).as(line).isNotNull();
        current.samples().add(sample(line));
      }
    }
    return new MetricsPage(families);
  }

  private static Sample sample(String line) {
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

  /** The names of all samples: what an expression may ask for. */
  TreeSet<String> sampleNames() {
    return families.values().stream()
        .flatMap(family -> family.samples().stream())
        .map(Sample::name)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** The value of the sample with that name and at least these labels, given in turn. */
  Optional<Double> find(String name, String... labels) {
    Map<String, String> wanted = new TreeMap<>();
    for (int i = 0; i < labels.length; i += 2) {
      wanted.put(labels[i], labels[i + 1]);
    }
    List<Sample> found =
        families.values().stream()
            .flatMap(family -> family.samples().stream())
            .filter(sample -> sample.name().equals(name))
            .filter(sample -> sample.labels().entrySet().containsAll(wanted.entrySet()))
            .toList();
    assertThat(found).as(name).hasSizeLessThanOrEqualTo(1);
    return found.stream().map(Sample::value).findFirst();
  }

  /** The same, of a sample that must be there. */
  double value(String name, String... labels) {
    return find(name, labels).orElseThrow(() -> new AssertionError(name + " is missing"));
  }
}
