package io.ottla.benchmarks.race;

import io.ottla.driver.Api;
import java.io.IOException;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What Ottla's servers have done since their start. Immutable.
 *
 * @param proposals the committed entries of all Raft groups
 * @param calls the requests between nodes, by kind; empty if the servers report none
 */
record OttlaCounters(double proposals, Map<String, Double> calls) {
  private static final String COMMITTED = "ottla_replica_committed_index";
  private static final String REQUESTS = "ottla_node_requests_total";
  private static final Pattern SAMPLE =
      Pattern.compile("(?m)^(\\w+)\\{.*(?:raft_group|kind)=\"([^\"]+)\".*} (\\S+)$");

  static OttlaCounters read(SystemUnderTest system) throws IOException, InterruptedException {
    Map<String, Double> indexes = new HashMap<>();
    Map<String, Double> calls = new TreeMap<>();
    for (int node : system.nodes()) {
      try (Api api = new Api(system.url(node))) {
        Matcher sample = SAMPLE.matcher(api.text("/metrics?names=" + COMMITTED + "," + REQUESTS));
        while (sample.find()) {
          if (sample.group(1).equals(COMMITTED)) {
            indexes.merge(sample.group(2), Double.valueOf(sample.group(3)), Math::max);
          } else if (sample.group(1).equals(REQUESTS)) {
            calls.merge(sample.group(2), Double.valueOf(sample.group(3)), Double::sum);
          }
        }
      }
    }
    return new OttlaCounters(sum(indexes), calls);
  }

  private static double sum(Map<String, Double> counts) {
    return counts.values().stream().mapToDouble(Double::doubleValue).sum();
  }

  /** Returns the metrics of a round with the given positive number of records. */
  Map<Metric, Double> since(OttlaCounters before, int records) {
    Map<Metric, Double> metrics = new EnumMap<>(Metric.class);
    metrics.put(Metric.PROPOSALS, (proposals - before.proposals) / records);
    if (!calls.isEmpty()) {
      metrics.put(Metric.CALLS, (sum(calls) - sum(before.calls)) / records);
    }
    return metrics;
  }

  /** Returns a line with the proposals and each kind of call, per record. Omits rare kinds. */
  String describeSince(OttlaCounters before, int records) {
    StringJoiner line = new StringJoiner(" ");
    line.add("  per record: proposals=%.2f".formatted((proposals - before.proposals) / records));
    calls.forEach((kind, count) -> {
      double perRecord = (count - before.calls.getOrDefault(kind, 0.0)) / records;
      if (perRecord >= 0.01) {
        line.add("%s=%.2f".formatted(kind, perRecord));
      }
    });
    return line.toString();
  }
}
