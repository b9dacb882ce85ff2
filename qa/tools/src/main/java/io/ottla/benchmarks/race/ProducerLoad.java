package io.ottla.benchmarks.race;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parameters of a producer workload in which every record is acknowledged. Immutable.
 *
 * @param recordBytes value size, or the mean size if the values come from a file
 * @param payloadFile file with one value per line, or null for random letters
 * @param perSecond records per second, or -1 for no limit
 * @param lingerMs the producer's {@code linger.ms}
 * @param warmUpRecords number of initial records excluded from the statistics while the client
 *     warms up
 * @param transactional whether to use transactions, with a commit every 100 ms
 */
record ProducerLoad(
    int recordBytes,
    @Nullable Path payloadFile,
    int perSecond,
    int lingerMs,
    long warmUpRecords,
    boolean transactional) {
  ProducerLoad(
      int recordBytes,
      @Nullable Path payloadFile,
      int perSecond,
      int lingerMs,
      long warmUpRecords) {
    this(recordBytes, payloadFile, perSecond, lingerMs, warmUpRecords, false);
  }

  private static final Pattern RESULT =
      Pattern.compile(
          "(?m)^([0-9]+)(?: steady state)? records sent, ([0-9.]+) records/sec \\(([0-9.]+)"
              + " MB/sec\\), [0-9.]+ ms avg latency, ([0-9.]+) ms max latency, ([0-9.]+) ms 50th,"
              + " ([0-9.]+) ms 95th, ([0-9.]+) ms 99th");

  /**
   * Throughput and latency of a producer run.
   *
   * @param megabytes total value size in MiB, excluding keys and headers, as in the Kafka tools
   */
  record ProduceResult(
      double perSecond,
      double megabytes,
      double megabytesPerSecond,
      double p50Ms,
      double p95Ms,
      double p99Ms,
      double maxMs) {}

  /** Returns an unthrottled load whose values are random letters. */
  static ProducerLoad randomValues(int recordBytes) {
    return new ProducerLoad(recordBytes, null, -1, 5, 0);
  }

  /**
   * Returns the arguments for Kafka's {@code ProducerPerformance}. The producer properties come
   * last, so callers can append more.
   */
  List<String> kafkaToolArguments(String bootstrapServers, String topic, long records) {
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
    if (transactional) {
      arguments.addAll(List.of("--transactional-id", topic, "--transaction-duration-ms", "100"));
    }
    if (payloadFile == null) {
      arguments.addAll(List.of("--record-size", Integer.toString(recordBytes)));
    } else {
      arguments.addAll(List.of("--payload-file", payloadFile.toString()));
    }
    arguments.addAll(
        List.of(
            "--command-property",
            "acks=all",
            "linger.ms=" + lingerMs,
            "compression.type=" + (payloadFile == null ? "none" : "lz4"),
            "reconnect.backoff.max.ms=50"));
    return arguments;
  }

  /** Returns the arguments for {@link OttlaProducerPerformance}. */
  List<String> ottlaClientArguments(String url, String topic, long records) {
    return List.of(
        url,
        topic,
        Long.toString(records),
        Integer.toString(perSecond),
        Integer.toString(lingerMs),
        payloadFile == null ? Integer.toString(recordBytes) : payloadFile.toString(),
        Long.toString(warmUpRecords));
  }

  /** Parses the last summary line in the producer's output. */
  static ProduceResult parseResult(String output) {
    Matcher matcher = RESULT.matcher(output);
    ProduceResult last = null;
    while (matcher.find()) {
      double perSecond = Double.parseDouble(matcher.group(2));
      double megabytesPerSecond = Double.parseDouble(matcher.group(3));
      double seconds = Double.parseDouble(matcher.group(1)) / perSecond;
      last =
          new ProduceResult(
              perSecond,
              megabytesPerSecond * seconds,
              megabytesPerSecond,
              Double.parseDouble(matcher.group(5)),
              Double.parseDouble(matcher.group(6)),
              Double.parseDouble(matcher.group(7)),
              Double.parseDouble(matcher.group(4)));
    }
    if (last == null) {
      throw new IllegalArgumentException("no result in the producer output:\n" + output);
    }
    return last;
  }
}
