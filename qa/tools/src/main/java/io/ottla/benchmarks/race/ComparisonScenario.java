package io.ottla.benchmarks.race;

import java.io.IOException;
import java.util.Map;

/** A workload that is run against each setup in turn. Not thread-safe. */
interface ComparisonScenario {
  String name();

  /**
   * Runs the workload once and returns its metrics by name, or an empty map if the scenario does
   * not apply to the setup.
   */
  Map<String, Double> run(ComparisonHarness harness, BenchSetup setup)
      throws IOException, InterruptedException;
}
