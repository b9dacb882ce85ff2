package io.ottla.benchmarks.race;

import io.ottla.benchmarks.race.JavaProgram.ProgramResult;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Measures the throughput of a single group consumer that reads a topic from the beginning. */
record ConsumeScenario(String name, long records) implements ComparisonScenario {
  private static final int PARTITIONS = 3;
  private static final int RECORD_BYTES = 1_000;

  @Override
  public Map<String, Double> run(ComparisonHarness harness, BenchSetup setup)
      throws IOException, InterruptedException {
    if (setup == BenchSetup.OTTLA_HTTP) {
      return Map.of();
    }
    String topic = name + "." + setup;
    if (harness.isNewTopic(topic)) {
      harness.ensureTopic(setup, name, PARTITIONS);
      harness.produce(setup, topic, ProducerLoad.randomValues(RECORD_BYTES), records, line -> {});
    }
    SystemUnderTest system = harness.system(setup);
    Duration cpuBefore = system.cpuTime();
    ProgramResult result =
        harness.runKafkaTool(
            "ConsumerPerformance",
            List.of(
                "--bootstrap-server",
                system.bootstrapServers(),
                "--topic",
                topic,
                "--num-records",
                Long.toString(records),
                "--hide-header"),
            line -> {});
    Duration cpu = system.cpuTime().minus(cpuBefore);

    // Columns: start, end, MB, MB/s, records, records/s, rebalance ms, fetch ms, fetched MB/s,
    // fetched records/s
    String[] fields = result.output().strip().lines().toList().getLast().split(", ", -1);
    if (fields.length != 10 || Double.parseDouble(fields[4]) < records) {
      throw new IOException("not all records were consumed:\n" + result.output());
    }
    Map<String, Double> metrics = new LinkedHashMap<>();
    metrics.put("MB/s", Double.parseDouble(fields[8]));
    metrics.put("records/s", Double.parseDouble(fields[9]));
    metrics.put("group join ms", Double.parseDouble(fields[6]));
    metrics.put("broker CPU ms/MB", cpu.toMillis() / Double.parseDouble(fields[2]));
    return metrics;
  }
}
