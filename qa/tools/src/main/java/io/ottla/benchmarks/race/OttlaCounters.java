package io.ottla.benchmarks.race;

import io.ottla.testkit.Api;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
 * @param nanos when the counters were read, by {@link System#nanoTime}
 * @param proposals the committed entries of all Raft groups
 * @param calls the requests between nodes, by kind; empty if the servers report none
 * @param compilerNanos the CPU time of the JIT compiler, which shows whether the servers are warm
 */
record OttlaCounters(long nanos, double proposals, Map<String, Double> calls, long compilerNanos) {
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
    long compilerNanos = 0;
    for (ProcessHandle server : system.processes()) {
      try (var threads = Files.list(Path.of("/proc/" + server.pid() + "/task"))) {
        compilerNanos += threads.mapToLong(OttlaCounters::compilerNanosOf).sum();
      }
    }
    return new OttlaCounters(System.nanoTime(), sum(indexes), calls, compilerNanos);
  }

  private static long compilerNanosOf(Path thread) {
    try {
      return Files.readString(thread.resolve("comm")).contains("Compiler")
          ? Long.parseLong(Files.readString(thread.resolve("schedstat")).split(" ", -1)[0])
          : 0;
    } catch (IOException e) {
      return 0; // The thread has exited.
    }
  }

  private static double sum(Map<String, Double> counts) {
    return counts.values().stream().mapToDouble(Double::doubleValue).sum();
  }

  /** Returns the metrics of a round with the given positive number of records. */
  Map<Metric, Double> since(OttlaCounters before, int records) {
    Map<Metric, Double> metrics = new EnumMap<>(Metric.class);
    metrics.put(Metric.PROPOSALS, (proposals - before.proposals) / records);
    metrics.put(
        Metric.COMPILER_CPU,
        100.0 * Math.max(0, compilerNanos - before.compilerNanos) / (nanos - before.nanos));
    if (!calls.isEmpty()) {
      metrics.put(Metric.CALLS, (sum(calls) - sum(before.calls)) / records);
    }
    return metrics;
  }

  /** Returns a line with the proposals and each kind of call, per record. Omits rare kinds. */
  String describeSince(OttlaCounters before, int records) {
    StringJoiner line = new StringJoiner(" ");
    line.add("  per record: proposals=%.2f".formatted((proposals - before.proposals) / records));
    calls.forEach(
        (kind, count) -> {
          double perRecord = (count - before.calls.getOrDefault(kind, 0.0)) / records;
          if (perRecord >= 0.01) {
            line.add("%s=%.2f".formatted(kind, perRecord));
          }
        });
    return line.toString();
  }
}
