package io.ottla.benchmarks.race;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/** Measures the acknowledgement latency of one producer that sends at a fixed rate. */
record FixedRateScenario(String name, int perSecond) implements ComparisonScenario {
  private static final int PARTITIONS = 3;

  /** Time allowed for JIT compilation in the newly started client. */
  private static final Duration WARM_UP = Duration.ofSeconds(5);

  @Override
  public Map<String, Double> run(ComparisonHarness harness, BenchSetup setup)
      throws IOException, InterruptedException {
    String topic = harness.ensureTopic(setup, name, PARTITIONS);
    long warmUpRecords = perSecond * WARM_UP.toSeconds();
    ProducerLoad load = new ProducerLoad(200, null, perSecond, 0, warmUpRecords);
    long records = warmUpRecords + perSecond * harness.runTime().toSeconds();
    ProducerLoad.ProduceResult result =
        harness.produce(setup, topic, load, records, line -> {}).result();

    Map<String, Double> metrics = new LinkedHashMap<>();
    metrics.put("records/s", result.perSecond());
    metrics.put("p50 ms", result.p50Ms());
    metrics.put("p95 ms", result.p95Ms());
    metrics.put("p99 ms", result.p99Ms());
    metrics.put("max ms", result.maxMs());
    return metrics;
  }
}
