package io.ottla.benchmarks.race;

import java.io.IOException;

/** A workload and its measurements. Implementations are immutable. */
interface ComparisonScenario {
  default boolean appliesTo(Entrant entrant) {
    return entrant.speaksKafka();
  }

  /** Runs the warm-up and all rounds, and saves their metrics with the harness. */
  void run(ComparisonHarness harness) throws IOException, InterruptedException;
}
