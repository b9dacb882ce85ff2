package io.ottla.benchmarks.race;

import io.ottla.benchmarks.race.Results.Sample;
import java.util.DoubleSummaryStatistics;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats results for the terminal. Stateless. */
final class Report {
  /** A goal for the ratio of three Ottla nodes to another entrant. */
  private record Target(String scenario, Metric metric, Entrant other, double ratio) {}

  private static final List<Target> TARGETS =
      List.of(
          new Target(Scenarios.FULL_SPEED, Metric.RATE, Entrant.KAFKA_FSYNC, 4),
          new Target(Scenarios.FULL_SPEED, Metric.RATE, Entrant.KAFKA, 1.2),
          new Target(Scenarios.MEDIUM_RATE, Metric.CPU, Entrant.KAFKA_FSYNC, 0.7),
          new Target(Scenarios.LOW_RATE, Metric.CPU, Entrant.KAFKA_FSYNC, 0.8),
          new Target(Scenarios.IDLE, Metric.CPU, Entrant.KAFKA, 0.5),
          new Target(Scenarios.FULL_SPEED, Metric.MEMORY, Entrant.KAFKA, 0.6),
          new Target(Scenarios.IDLE, Metric.MEMORY, Entrant.KAFKA, 0.6),
          new Target(Scenarios.HTTP, Metric.RATE, Entrant.OTTLA_SINGLE, 0.75),
          new Target(
              Scenarios.CATCH_UP, Metric.CPU_PER_RECORD_WITHOUT_COMPILER, Entrant.KAFKA, 1.3),
          new Target(Scenarios.JOBS, Metric.RATE, Entrant.RABBITMQ, 1),
          new Target(Scenarios.JOB_DELAY, Metric.P50, Entrant.RABBITMQ, 1),
          new Target(Scenarios.JOB_DELAY, Metric.CPU, Entrant.RABBITMQ, 1));

  private Report() {}

  /** Returns a table for each scenario, with the mean and the range of every metric. */
  static String details(Results results) {
    List<Entrant> entrants = results.samples().stream().map(Sample::entrant).distinct().toList();
    Map<String, Set<Metric>> scenarios = new LinkedHashMap<>();
    for (Sample sample : results.samples()) {
      scenarios
          .computeIfAbsent(sample.scenario(), _ -> EnumSet.noneOf(Metric.class))
          .add(sample.metric());
    }
    StringBuilder out = new StringBuilder(results.description()).append('\n');
    scenarios.forEach((scenario, metrics) -> {
      out.append('\n').append(row(scenario, entrants.stream().map(Entrant::toString)));
      for (Metric metric : metrics) {
        out.append(
            row(
                "  " + metric.title(),
                entrants.stream()
                    .map(entrant -> meanAndRange(results.rounds(scenario, entrant, metric)))));
      }
    });
    return out.toString();
  }

  private static String row(String title, Stream<String> cells) {
    return cells
        .map(" %26s"::formatted)
        .collect(Collectors.joining("", "%-34s".formatted(title), "\n"));
  }

  private static String meanAndRange(DoubleSummaryStatistics rounds) {
    if (rounds.getCount() == 0) {
      return format(Double.NaN);
    }
    String range = " (" + format(rounds.getMin()) + "–" + format(rounds.getMax()) + ")";
    return format(rounds.getAverage()) + (rounds.getCount() == 1 ? "" : range);
  }

  /** Returns one line for each target that the results cover, which says whether it was met. */
  static String targets(Results results) {
    StringBuilder out = new StringBuilder();
    for (Target target : TARGETS) {
      double ratio = results.ratio(target.scenario, target.other, target.metric);
      if (!Double.isNaN(ratio)) {
        boolean met =
            target.metric.isHigherBetter() ? ratio >= target.ratio : ratio <= target.ratio;
        out.append(
            String.format(
                Locale.ROOT,
                "  %-12s %-21s %5.2f × %-13s target %.2f: %s%n",
                target.scenario,
                target.metric.title(),
                ratio,
                target.other,
                target.ratio,
                met ? "met" : "missed"));
      }
    }
    return out.isEmpty() ? "" : "\ntargets for three Ottla nodes\n" + out;
  }

  /**
   * Formats a value, with one decimal place below 100 and two below 1. A missing value is a dash.
   */
  static String format(double value) {
    return Double.isFinite(value)
        ? String.format(Locale.ROOT, value < 1 ? "%.2f" : value < 100 ? "%.1f" : "%,.0f", value)
        : "–";
  }
}
