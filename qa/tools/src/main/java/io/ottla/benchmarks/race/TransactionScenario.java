package io.ottla.benchmarks.race;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Measures an unthrottled transactional producer that commits every 100 ms. The baseline is the
 * mean of a non-transactional run before and one after.
 */
record TransactionScenario(ThroughputScenario transactional, ThroughputScenario baseline)
    implements ComparisonScenario {
  TransactionScenario(String name, int recordBytes) {
    this(
        new ThroughputScenario(name, new ProducerLoad(recordBytes, null, -1, 5, 0, true), 3),
        new ThroughputScenario("no-" + name, ProducerLoad.randomValues(recordBytes), 3));
  }

  @Override
  public String name() {
    return transactional.name();
  }

  @Override
  public Map<String, Double> run(ComparisonHarness harness, BenchSetup setup)
      throws IOException, InterruptedException {
    if (setup == BenchSetup.OTTLA_HTTP) {
      return Map.of();
    }
    double before = rate(baseline.run(harness, setup));
    Map<String, Double> metrics = new LinkedHashMap<>(transactional.run(harness, setup));
    double after = rate(baseline.run(harness, setup));
    metrics.put("ratio to no transactions", rate(metrics) / ((before + after) / 2));
    return metrics;
  }

  private static double rate(Map<String, Double> metrics) {
    return Objects.requireNonNull(metrics.get(ThroughputScenario.RATE));
  }
}
