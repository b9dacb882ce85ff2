package io.ottla.benchmarks.race;

import io.ottla.benchmarks.load.Median;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The metrics of one scenario, for all setups and rounds. Not thread-safe. */
final class ScenarioResults {
  private final String scenario;
  private final Map<String, Map<BenchSetup, List<Double>>> metrics = new LinkedHashMap<>();

  ScenarioResults(String scenario) {
    this.scenario = scenario;
  }

  void add(BenchSetup setup, Map<String, Double> roundMetrics) {
    roundMetrics.forEach(
        (name, value) ->
            metrics
                .computeIfAbsent(name, _ -> new EnumMap<>(BenchSetup.class))
                .computeIfAbsent(setup, _ -> new ArrayList<>())
                .add(value));
  }

  /**
   * Prints one row per metric: the median of each setup, and the ratio of Ottla (with the Kafka
   * client) to each Kafka setup.
   */
  void print(List<BenchSetup> setups, PrintStream out) {
    out.printf("%n%-26s", scenario);
    setups.forEach(setup -> out.printf(" %12s", setup));
    boolean includesOttla = setups.contains(BenchSetup.OTTLA);
    List<BenchSetup> kafkaSetups = setups.stream().filter(BenchSetup::isKafka).toList();
    if (includesOttla) {
      kafkaSetups.forEach(
          kafkaSetup ->
              out.printf(" %15s", "ottla:" + kafkaSetup.toString().replace("kafka-", "")));
    }
    out.println();
    metrics.forEach(
        (name, bySetup) -> {
          out.printf("  %-24s", name);
          setups.forEach(
              setup ->
                  out.printf(" %12s", format(Median.of(bySetup.getOrDefault(setup, List.of())))));
          if (includesOttla) {
            double ottlaMedian = Median.of(bySetup.getOrDefault(BenchSetup.OTTLA, List.of()));
            kafkaSetups.forEach(
                kafkaSetup ->
                    out.printf(
                        " %15s",
                        format(
                            ottlaMedian / Median.of(bySetup.getOrDefault(kafkaSetup, List.of())))));
          }
          out.println();
        });
  }

  private static String format(double value) {
    return Double.isFinite(value)
        ? String.format(Locale.ROOT, value < 100 ? "%.2f" : "%,.0f", value)
        : "–";
  }
}
