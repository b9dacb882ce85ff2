package io.ottla.benchmarks.race;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ottla.benchmarks.race.ComparisonHarness.ProducerRun;
import java.io.IOException;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;

/** Measures the maximum throughput of one producer, and its CPU and memory cost. */
final class ThroughputScenario implements ComparisonScenario {
  static final String RATE = "records/s";

  private static final long FIRST_RUN_BYTES = 20_000_000;

  private final String name;
  private final ProducerLoad load;
  private final int partitions;
  private final Map<BenchSetup, Double> previousRates = new EnumMap<>(BenchSetup.class);

  ThroughputScenario(String name, ProducerLoad load, int partitions) {
    this.name = name;
    this.load = load;
    this.partitions = partitions;
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public Map<String, Double> run(ComparisonHarness harness, BenchSetup setup)
      throws IOException, InterruptedException {
    String topic = harness.ensureTopic(setup, name, partitions);
    Double previousRate = previousRates.get(setup);
    long records =
        previousRate == null
            ? FIRST_RUN_BYTES / load.recordBytes()
            : Math.max(1_000, (long) (previousRate * harness.runTime().toSeconds()));
    ProducerRun producerRun = harness.produce(setup, topic, load, records, line -> {});
    ProducerLoad.ProduceResult result = producerRun.result();
    previousRates.put(setup, result.perSecond());

    Map<String, Double> metrics = new LinkedHashMap<>();
    metrics.put(RATE, result.perSecond());
    metrics.put("MB/s", result.megabytesPerSecond());
    metrics.put("p50 ms", result.p50Ms());
    metrics.put("p99 ms", result.p99Ms());
    metrics.put("broker CPU ms/MB", producerRun.serverCpu().toMillis() / result.megabytes());
    metrics.put("client CPU ms/MB", producerRun.clientCpu().toMillis() / result.megabytes());
    metrics.put("broker memory MB", residentMegabytes(harness.system(setup)));
    return metrics;
  }

  private static double residentMegabytes(SystemUnderTest system)
      throws IOException, InterruptedException {
    double kilobytes = 0;
    for (ProcessHandle process : system.processes()) {
      Process ps =
          new ProcessBuilder("ps", "-o", "rss=", "-p", Long.toString(process.pid())).start();
      kilobytes +=
          Double.parseDouble(new String(ps.getInputStream().readAllBytes(), US_ASCII).strip());
      ps.waitFor();
    }
    return kilobytes / 1024;
  }
}
