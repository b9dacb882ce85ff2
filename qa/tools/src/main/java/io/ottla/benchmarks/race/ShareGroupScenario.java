package io.ottla.benchmarks.race;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Measures one member of a new share group that consumes and accepts all records of a topic. Kafka
 * stores acknowledgements in an internal topic, so it fsyncs them only with {@code --kafka-setting
 * log.flush.interval.messages=1}.
 */
record ShareGroupScenario(String name, long records) implements ComparisonScenario {
  private static final int PARTITIONS = 3;
  private static final int RECORD_BYTES = 200;

  @Override
  public Map<String, Double> run(ComparisonHarness harness, BenchSetup setup)
      throws IOException, InterruptedException {
    if (setup == BenchSetup.OTTLA_HTTP || setup == BenchSetup.KAFKA_FSYNC) {
      return Map.of();
    }
    String topic = name + "." + setup;
    if (harness.isNewTopic(topic)) {
      harness.ensureTopic(setup, name, PARTITIONS);
      harness.produce(setup, topic, ProducerLoad.randomValues(RECORD_BYTES), records, line -> {});
    }
    SystemUnderTest system = harness.system(setup);
    String groupArgs =
        "--bootstrap-server " + system.bootstrapServers() + " --group g" + System.nanoTime();
    harness.runKafkaTool(
        "ConfigCommand",
        splitArguments(groupArgs + " --alter --add-config share.auto.offset.reset=earliest"),
        line -> {});
    Duration cpuBefore = system.cpuTime();
    String loadArgs = " --topic " + topic + " --num-records " + records + " --timeout 500000";
    String reportArgs = " --hide-header --show-detailed-stats --reporting-interval 250";
    String output =
        harness
            .runKafkaTool(
                "ShareConsumerPerformance",
                splitArguments(groupArgs + loadArgs + reportArgs),
                line -> {})
            .output();
    Duration cpu = system.cpuTime().minus(cpuBefore);
    // Columns: start, end, MB, MB/s, records/s, records so far, ms. The last row is the total.
    List<String[]> rows =
        output.lines().map(line -> line.split(", ", -1)).filter(row -> row.length == 7).toList();
    if (rows.size() < 2 || Long.parseLong(rows.getLast()[5]) < records) {
      throw new IOException("not all records were consumed:\n" + output);
    }
    double firstMs = Double.parseDouble(rows.getFirst()[6].split(" ", -1)[0]);
    double steadySeconds = (Double.parseDouble(rows.getLast()[6]) - firstMs) / 1e3;
    Map<String, Double> metrics = new LinkedHashMap<>();
    metrics.put("records/s", Double.parseDouble(rows.getLast()[4]));
    metrics.put(
        "records/s once joined",
        (records - Double.parseDouble(rows.getFirst()[5])) / steadySeconds);
    metrics.put("broker CPU ns/record", (double) cpu.toNanos() / records);
    return metrics;
  }

  private static List<String> splitArguments(String text) {
    return List.of(text.split(" ", -1));
  }
}
