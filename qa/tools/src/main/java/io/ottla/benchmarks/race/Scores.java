package io.ottla.benchmarks.race;

import io.ottla.benchmarks.load.Median;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The figures of one scenario: several rounds of each entrant. One owner at a time. */
final class Scores {
  private final String scenario;
  private final Map<String, Map<Entrant, List<Double>>> figures = new LinkedHashMap<>();

  Scores(String scenario) {
    this.scenario = scenario;
  }

  void add(Entrant entrant, Map<String, Double> measured) {
    measured.forEach(
        (name, figure) ->
            figures
                .computeIfAbsent(name, _ -> new EnumMap<>(Entrant.class))
                .computeIfAbsent(entrant, _ -> new ArrayList<>())
                .add(figure));
  }

  /**
   * Prints a row per figure: the medians, and how many times Ottla's under Kafka's client is
   * Kafka's.
   */
  void print(List<Entrant> entrants, PrintStream out) {
    out.printf("%n%-26s", scenario);
    entrants.forEach(entrant -> out.printf(" %12s", entrant));
    boolean compared = entrants.contains(Entrant.OTTLA);
    List<Entrant> rivals = entrants.stream().filter(Entrant::isKafka).toList();
    if (compared) {
      rivals.forEach(
          rival -> out.printf(" %15s", "ottla:" + rival.toString().replace("kafka-", "")));
    }
    out.println();
    figures.forEach(
        (name, byEntrant) -> {
          out.printf("  %-24s", name);
          entrants.forEach(
              entrant ->
                  out.printf(
                      " %12s", shown(Median.of(byEntrant.getOrDefault(entrant, List.of())))));
          if (compared) {
            double own = Median.of(byEntrant.getOrDefault(Entrant.OTTLA, List.of()));
            rivals.forEach(
                rival ->
                    out.printf(
                        " %15s", shown(own / Median.of(byEntrant.getOrDefault(rival, List.of())))));
          }
          out.println();
        });
  }

  private static String shown(double figure) {
    return Double.isFinite(figure)
        ? String.format(Locale.ROOT, figure < 100 ? "%.2f" : "%,.0f", figure)
        : "–";
  }
}
