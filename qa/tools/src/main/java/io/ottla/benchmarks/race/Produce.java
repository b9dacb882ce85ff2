package io.ottla.benchmarks.race;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A load of records, each acknowledged by the system. Immutable.
 *
 * @param recordBytes the size of a value; the mean size if the values are lines
 * @param lines a file whose lines are the values, or null for random letters
 * @param perSecond the rate, or -1 for as fast as possible
 * @param lingerMs how long a record waits for company
 * @param warmUpRecords the first records, whose times do not count, as the client is just starting
 */
record Produce(
    int recordBytes,
    @Nullable Path lines,
    int perSecond,
    int lingerMs,
    long warmUpRecords,
    boolean transacts) {
  Produce(int recordBytes, @Nullable Path lines, int perSecond, int lingerMs, long warmUpRecords) {
    this(recordBytes, lines, perSecond, lingerMs, warmUpRecords, false);
  }

  private static final Pattern RESULT =
      Pattern.compile(
          "(?m)^([0-9]+)(?: steady state)? records sent, ([0-9.]+) records/sec \\(([0-9.]+)"
              + " MB/sec\\), [0-9.]+ ms avg latency, ([0-9.]+) ms max latency, ([0-9.]+) ms 50th,"
              + " ([0-9.]+) ms 95th, ([0-9.]+) ms 99th");

  /**
   * What came of a load.
   *
   * @param megabytes the values without their keys and heads, in MiB, as Kafka's tools count
   */
  record ProduceResult(
      double perSecond,
      double megabytes,
      double megabytesPerSecond,
      double p50Ms,
      double p95Ms,
      double p99Ms,
      double maxMs) {}

  /** Returns a load of random letters at full speed. */
  static Produce letters(int recordBytes) {
    return new Produce(recordBytes, null, -1, 5, 0);
  }

  /**
   * Returns the arguments for Kafka's {@code ProducerPerformance}. The settings of its producer are
   * the last ones.
   */
  List<String> forKafkasTool(String bootstrapServers, String topic, long records) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--bootstrap-server",
                bootstrapServers,
                "--topic",
                topic,
                "--num-records",
                Long.toString(records),
                "--throughput",
                Integer.toString(perSecond),
                "--warmup-records",
                Long.toString(warmUpRecords),
                "--reporting-interval",
                "100"));
    if (transacts) {
      arguments.addAll(List.of("--transactional-id", topic, "--transaction-duration-ms", "100"));
    }
    if (lines == null) {
      arguments.addAll(List.of("--record-size", Integer.toString(recordBytes)));
    } else {
      arguments.addAll(List.of("--payload-file", lines.toString()));
    }
    arguments.addAll(
        List.of(
            "--command-property",
            "acks=all",
            "linger.ms=" + lingerMs,
            "compression.type=" + (lines == null ? "none" : "lz4"),
            "reconnect.backoff.max.ms=50"));
    return arguments;
  }

  /** Returns the arguments for {@link ClientLoad}. */
  List<String> forOwnClient(String url, String topic, long records) {
    return List.of(
        url,
        topic,
        Long.toString(records),
        Integer.toString(perSecond),
        Integer.toString(lingerMs),
        lines == null ? Integer.toString(recordBytes) : lines.toString(),
        Long.toString(warmUpRecords));
  }

  /** Reads what the load's program printed at its end. */
  static ProduceResult read(String output) {
    Matcher found = RESULT.matcher(output);
    ProduceResult last = null;
    while (found.find()) {
      double perSecond = Double.parseDouble(found.group(2));
      double megabytesPerSecond = Double.parseDouble(found.group(3));
      double seconds = Double.parseDouble(found.group(1)) / perSecond;
      last =
          new ProduceResult(
              perSecond,
              megabytesPerSecond * seconds,
              megabytesPerSecond,
              Double.parseDouble(found.group(5)),
              Double.parseDouble(found.group(6)),
              Double.parseDouble(found.group(7)),
              Double.parseDouble(found.group(4)));
    }
    if (last == null) {
      throw new IllegalArgumentException("no result in what the load printed:\n" + output);
    }
    return last;
  }
}
