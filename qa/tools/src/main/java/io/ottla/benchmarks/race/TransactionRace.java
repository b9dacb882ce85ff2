package io.ottla.benchmarks.race;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/** A producer at full speed that commits every 100 ms, between two runs without transactions. */
record TransactionRace(FullSpeed with, FullSpeed without) implements RaceScenario {
  TransactionRace(String name, int recordBytes) {
    this(
        new FullSpeed(name, new Produce(recordBytes, null, -1, 5, 0, true), 3),
        new FullSpeed("no-" + name, Produce.letters(recordBytes), 3));
  }

  @Override
  public String name() {
    return with.name();
  }

  @Override
  public Map<String, Double> run(Track track, Entrant entrant)
      throws IOException, InterruptedException {
    if (entrant == Entrant.OTTLA_HTTP) {
      return Map.of();
    }
    double before = rate(without.run(track, entrant));
    Map<String, Double> figures = new LinkedHashMap<>(with.run(track, entrant));
    double after = rate(without.run(track, entrant));
    figures.put("of the rate without", rate(figures) / ((before + after) / 2));
    return figures;
  }

  private static double rate(Map<String, Double> figures) {
    return Objects.requireNonNull(figures.get(FullSpeed.RATE));
  }
}
