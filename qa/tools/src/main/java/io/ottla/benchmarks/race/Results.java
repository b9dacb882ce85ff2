package io.ottla.benchmarks.race;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The results of a run, from which every report is derived. Immutable.
 *
 * <p>The file starts with a line that describes the run. The other lines have tab-separated fields:
 *
 * <pre>{@code
 * rate-100  OTTLA  CPU  12.5     one value of one round: scenario, entrant, metric and value
 * failed    kafka                an entrant for which a scenario failed
 * }</pre>
 */
record Results(String description, List<Sample> samples, List<String> failures) {
  private static final String FAILED = "failed";

  /** One value of one round. */
  record Sample(String scenario, Entrant entrant, Metric metric, double value) {}

  static void create(Path file, String description) throws IOException {
    Files.write(file, List.of(description), StandardOpenOption.CREATE_NEW);
  }

  static void append(Path file, String scenario, Entrant entrant, Map<Metric, Double> metrics)
      throws IOException {
    List<String> lines = new ArrayList<>();
    metrics.forEach((metric, value) ->
        lines.add(
            String.format(
                Locale.ROOT, "%s\t%s\t%s\t%.3f", scenario, entrant.name(), metric, value)));
    Files.write(file, lines, StandardOpenOption.APPEND);
  }

  static void appendFailure(Path file, String entrant) throws IOException {
    Files.write(file, List.of(FAILED + "\t" + entrant), StandardOpenOption.APPEND);
  }

  static Results read(Path file) throws IOException {
    List<String> lines = Files.readAllLines(file);
    if (lines.isEmpty()) {
      throw new IOException(file + " is empty");
    }
    List<Sample> samples = new ArrayList<>();
    List<String> failures = new ArrayList<>();
    for (String line : lines.subList(1, lines.size())) {
      String[] fields = line.split("\t", -1);
      if (fields.length == 2 && fields[0].equals(FAILED)) {
        failures.add(fields[1]);
      } else if (fields.length == 4) {
        samples.add(
            new Sample(
                fields[0],
                Entrant.valueOf(fields[1]),
                Metric.valueOf(fields[2]),
                Double.parseDouble(fields[3])));
      } else {
        throw new IOException("malformed line in " + file + ": " + line);
      }
    }
    return new Results(lines.getFirst(), List.copyOf(samples), List.copyOf(failures));
  }

  DoubleSummaryStatistics rounds(String scenario, Entrant entrant, Metric metric) {
    return samples.stream()
        .filter(sample ->
            sample.scenario.equals(scenario)
                && sample.entrant == entrant
                && sample.metric == metric)
        .mapToDouble(Sample::value)
        .summaryStatistics();
  }

  /**
   * Returns the mean of the rounds, or NaN if there are none. A median would hide periodic work,
   * such as checkpoints, that falls into only one round.
   */
  double mean(String scenario, Entrant entrant, Metric metric) {
    DoubleSummaryStatistics rounds = rounds(scenario, entrant, metric);
    return rounds.getCount() == 0 ? Double.NaN : rounds.getAverage();
  }

  /**
   * Returns the mean of three Ottla nodes divided by that of another entrant, or NaN if one is
   * missing.
   */
  double ratio(String scenario, Entrant other, Metric metric) {
    return mean(scenario, Entrant.OTTLA, metric) / mean(scenario, other, metric);
  }
}
