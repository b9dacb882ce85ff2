package io.ottla.benchmarks.race;

import io.ottla.benchmarks.race.ComparisonHarness.Protocol;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;

/**
 * Measures one Kafka consumer that reads a topic of 200-byte records from its beginning to its end.
 * A round repeats this with new consumers until its time is over.
 */
record CatchUpScenario() implements ComparisonScenario {
  /** The size of the topic per second of a round, which gives about a million by default. */
  private static final long RECORDS_PER_SECOND = 150_000;

  @Override
  public void run(ComparisonHarness harness) throws IOException, InterruptedException {
    SystemUnderTest system = harness.system();
    String topic = harness.scenarioName();
    harness.fillTopic(topic, RECORDS_PER_SECOND * harness.options().seconds);
    long records = system.recordCount(topic);
    // Otherwise, the kernel would still be writing the topic of a system that does not fsync.
    system.device().sync();
    harness.warmUpAndMeasure(
        Protocol.CATCH_UP, duration -> measure(system, topic, records, duration));
  }

  private static Map<Metric, Double> measure(
      SystemUnderTest system, String topic, long records, Duration duration) throws IOException {
    ResourceUsage before = system.usage();
    long read = 0;
    do {
      Consumer<byte[], byte[]> consumer = system.openConsumer(topic);
      try {
        readAll(consumer, records);
      } finally {
        // Does not wait for the last fetch, which the server holds until new records arrive.
        consumer.close(CloseOptions.timeout(Duration.ZERO));
      }
      read += records;
    } while (System.nanoTime() - before.nanos() < duration.toNanos());
    ResourceUsage after = system.usage();

    Map<Metric, Double> metrics = after.since(before, read);
    metrics.put(Metric.RATE, read / after.secondsSince(before));
    metrics.put(Metric.CLIENT_CPU, after.clientCpuPercentSince(before));
    return metrics;
  }

  /**
   * Reads the given number of records.
   *
   * @throws IOException if one is missing, repeated or out of order
   */
  static void readAll(Consumer<byte[], byte[]> consumer, long records) throws IOException {
    long[] nextOffsets = new long[SystemUnderTest.BROKERS];
    long read = 0;
    while (read < records) {
      ConsumerRecords<byte[], byte[]> polled = consumer.poll(Await.TIMEOUT);
      if (polled.isEmpty()) {
        throw new IOException("only " + read + " of " + records + " records were read");
      }
      for (ConsumerRecord<byte[], byte[]> record : polled) {
        long expected = nextOffsets[record.partition()]++;
        if (record.offset() != expected) {
          throw new IOException("expected offset " + expected + ", but read " + record.offset());
        }
      }
      read += polled.count();
    }
  }
}
