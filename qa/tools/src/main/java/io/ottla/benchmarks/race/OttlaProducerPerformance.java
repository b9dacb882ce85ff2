package io.ottla.benchmarks.race;

import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerConfig;
import io.ottla.client.producer.ProducerConfig.Compression;
import io.ottla.client.producer.ProducerRecord;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.HdrHistogram.ConcurrentHistogram;

/**
 * Equivalent of Kafka's {@code ProducerPerformance} for the Ottla client library, with the same
 * summary line. See {@link ProducerLoad#ottlaClientArguments} for the arguments.
 *
 * <p>The HTTP API requires JSON values, so random values are quoted. The quotes count toward the
 * value size.
 */
public final class OttlaProducerPerformance {
  private static final int DISTINCT_VALUES = 4_096;
  private static final long REPORT_INTERVAL_NANOS = 100_000_000;

  private final ConcurrentHistogram latencyMicros =
      new ConcurrentHistogram(Duration.ofMinutes(5).toNanos() / 1_000, 3);
  private final AtomicLong failures = new AtomicLong();
  private final AtomicLong windowStartNanos = new AtomicLong(System.nanoTime());

  /** Number of initial records that are excluded from the latency statistics. */
  private final long warmUpRecords;

  private OttlaProducerPerformance(long warmUpRecords) {
    this.warmUpRecords = warmUpRecords;
  }

  /** Sends the records, and exits with status 1 if any of them failed. */
  public static void main(String[] arguments) throws IOException {
    Locale.setDefault(Locale.ROOT);
    long records = Long.parseLong(arguments[2]);
    int perSecond = Integer.parseInt(arguments[3]);
    boolean useRandomValues = arguments[5].matches("[0-9]+");
    List<byte[]> values =
        useRandomValues
            ? randomValues(Integer.parseInt(arguments[5]))
            : readLines(Path.of(arguments[5]));
    ProducerConfig config =
        ProducerConfig.builder(arguments[0])
            .cluster(OttlaBrokers.CLUSTER)
            .linger(Duration.ofMillis(Integer.parseInt(arguments[4])))
            .compression(useRandomValues ? Compression.NONE : Compression.GZIP)
            .build();
    long warmUpRecords = Long.parseLong(arguments[6]);
    boolean acknowledged =
        new OttlaProducerPerformance(warmUpRecords)
            .send(config, arguments[1], values, records, perSecond);
    System.exit(acknowledged ? 0 : 1);
  }

  private static List<byte[]> randomValues(int bytes) {
    SplittableRandom random = new SplittableRandom(0);
    return Stream.generate(
            () -> {
              byte[] value = new byte[bytes];
              for (int i = 0; i < bytes; i++) {
                value[i] = (byte) ('A' + random.nextInt(26));
              }
              value[0] = '"';
              value[bytes - 1] = '"';
              return value;
            })
        .limit(DISTINCT_VALUES)
        .toList();
  }

  private static List<byte[]> readLines(Path file) throws IOException {
    return Files.readAllLines(file).stream()
        .map(line -> line.getBytes(StandardCharsets.UTF_8))
        .toList();
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the callback gets the result
  private boolean send(
      ProducerConfig config, String topic, List<byte[]> values, long records, int perSecond) {
    long startNanos = System.nanoTime();
    long bytes = 0;
    try (OttlaProducer producer = new OttlaProducer(config)) {
      for (long i = 0; i < records; i++) {
        if (perSecond > 0) {
          parkUntil(startNanos + (long) (i * 1e9 / perSecond));
        }
        byte[] value = values.get((int) (i % values.size()));
        bytes += value.length;
        boolean measured = i >= warmUpRecords;
        long sentNanos = System.nanoTime();
        producer.send(
            ProducerRecord.of(topic, null, value),
            (metadata, failure) -> onCompletion(sentNanos, failure == null, measured));
      }
    }
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    System.out.printf(
        "%d records sent, %.1f records/sec (%.2f MB/sec), %.2f ms avg latency, %.2f ms max latency,"
            + " %.1f ms 50th, %.1f ms 95th, %.1f ms 99th, %.1f ms 99.9th.%n",
        records,
        records / seconds,
        bytes / seconds / (1 << 20),
        latencyMicros.getMean() / 1e3,
        latencyMillis(100),
        latencyMillis(50),
        latencyMillis(95),
        latencyMillis(99),
        latencyMillis(99.9));
    return failures.get() == 0;
  }

  private static void parkUntil(long dueNanos) {
    for (long remaining = dueNanos - System.nanoTime();
        remaining > 0;
        remaining = dueNanos - System.nanoTime()) {
      LockSupport.parkNanos(remaining);
    }
  }

  private void onCompletion(long sentNanos, boolean acknowledged, boolean measured) {
    long nowNanos = System.nanoTime();
    if (!acknowledged) {
      failures.incrementAndGet();
      return;
    }
    if (!measured) {
      return;
    }
    latencyMicros.recordValue((nowNanos - sentNanos) / 1_000);
    long windowStart = windowStartNanos.get();
    if (nowNanos - windowStart > REPORT_INTERVAL_NANOS
        && windowStartNanos.compareAndSet(windowStart, nowNanos)) {
      System.out.println(latencyMicros.getTotalCount() + " records acknowledged");
    }
  }

  private double latencyMillis(double percentile) {
    return latencyMicros.getValueAtPercentile(percentile) / 1e3;
  }
}
