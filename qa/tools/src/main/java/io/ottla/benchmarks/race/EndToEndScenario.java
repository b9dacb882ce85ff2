package io.ottla.benchmarks.race;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Measures producer-to-consumer latency with one record in flight at a time. */
record EndToEndScenario(String name) implements ComparisonScenario {
  private static final int RECORDS_PER_SECOND = 100;
  private static final int RECORD_BYTES = 200;
  private static final Pattern RESULT =
      Pattern.compile(
          "Avg latency: ([0-9.]+) ms\\s+Percentiles: 50th = ([0-9.]+), 99th = ([0-9.]+)");

  @Override
  public Map<String, Double> run(ComparisonHarness harness, BenchSetup setup)
      throws IOException, InterruptedException {
    if (setup == BenchSetup.OTTLA_HTTP) {
      return Map.of();
    }
    String topic = harness.ensureTopic(setup, name, 1);
    long records = RECORDS_PER_SECOND * harness.runTime().toSeconds();
    String output =
        harness
            .runKafkaTool(
                "EndToEndLatency",
                List.of(
                    "--bootstrap-server", harness.system(setup).bootstrapServers(),
                    "--topic", topic,
                    "--num-records", Long.toString(records),
                    "--producer-acks", "all",
                    "--record-size", Integer.toString(RECORD_BYTES)),
                line -> {})
            .output();
    Matcher matcher = RESULT.matcher(output);
    if (!matcher.find()) {
      throw new IOException("no result in the EndToEndLatency output:\n" + output);
    }

    Map<String, Double> metrics = new LinkedHashMap<>();
    metrics.put("mean ms", Double.parseDouble(matcher.group(1)));
    metrics.put("p50 ms", Double.parseDouble(matcher.group(2)));
    metrics.put("p99 ms", Double.parseDouble(matcher.group(3)));
    return metrics;
  }
}
