package io.ottla.benchmarks.race;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Measures one member of a new share group that consumes and accepts 200-byte records. */
record ShareGroupScenario() implements ComparisonScenario {
  private static final String TOPIC = "share";

  /**
   * The size of the topic per second of a round, which gives about a million records by default.
   */
  private static final long RECORDS_PER_SECOND = 150_000;

  @Override
  public void run(ComparisonHarness harness) throws IOException, InterruptedException {
    long records = RECORDS_PER_SECOND * harness.options().seconds;
    harness.fillTopic(TOPIC, records);
    consume(harness, records); // warm-up
    harness.measure(_ -> consume(harness, records));
  }

  private static Map<Metric, Double> consume(ComparisonHarness harness, long records)
      throws IOException, InterruptedException {
    String groupArgs = "--group g" + System.nanoTime();
    harness.runKafkaTool(
        "ConfigCommand", groupArgs + " --alter --add-config share.auto.offset.reset=earliest");
    String loadArgs = " --topic " + TOPIC + " --num-records " + records + " --timeout 500000";
    String reportArgs = " --hide-header --show-detailed-stats --reporting-interval 250";
    ResourceUsage before = harness.system().usage();
    String output =
        harness.runKafkaTool("ShareConsumerPerformance", groupArgs + loadArgs + reportArgs);
    Map<Metric, Double> metrics = harness.system().usage().since(before, records);

    // Columns: start, end, MB, MB/s, records/s, records so far, ms. The last row is the total.
    List<String[]> rows =
        output.lines().map(line -> line.split(", ", -1)).filter(row -> row.length == 7).toList();
    if (rows.size() < 2 || Long.parseLong(rows.getLast()[5]) < records) {
      throw new IOException("not all records were consumed:\n" + output);
    }
    double firstMs = Double.parseDouble(rows.getFirst()[6].split(" ", -1)[0]);
    double steadySeconds = (Double.parseDouble(rows.getLast()[6]) - firstMs) / 1e3;
    metrics.put(Metric.RATE, Double.parseDouble(rows.getLast()[4]));
    metrics.put(
        Metric.JOINED_RATE, (records - Double.parseDouble(rows.getFirst()[5])) / steadySeconds);
    return metrics;
  }
}
