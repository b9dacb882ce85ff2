package io.ottla.system.kafka;

import io.ottla.testkit.KafkaCluster;
import io.ottla.testkit.LoadPause;
import io.ottla.testkit.ProducerFaultScenario;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.awaitility.Awaitility;

/**
 * Sends consecutive numbers, starting at 0, to one partition with a Kafka producer. Many small
 * batches are in flight at once. A dedicated thread sends; other threads may query the progress.
 */
final class NumberedWriter implements ProducerFaultScenario.Sender, AutoCloseable {
  private static final int MAX_IN_FLIGHT_RECORDS = 2_000;
  private static final Duration PAUSE = Duration.ofNanos(100_000);

  private final KafkaProducer<byte[], byte[]> producer;
  private final String topic;
  private final Thread thread = new Thread(this::run, "numbered-writer");
  private final Semaphore inFlightPermits = new Semaphore(MAX_IN_FLIGHT_RECORDS);
  private final AtomicLong acked = new AtomicLong();
  private final AtomicReference<Exception> failure = new AtomicReference<>();
  private volatile long maxAckGapNanos;
  private volatile boolean stopping;
  private long lastAckNanos;
  private long sent;

  private NumberedWriter(KafkaProducer<byte[], byte[]> producer, String topic) {
    this.producer = producer;
    this.topic = topic;
  }

  /**
   * Starts a writer.
   *
   * @param random source of the batch size and linger time
   * @param idempotent whether to enable idempotence, so that each record is stored once and in
   *     order
   */
  static NumberedWriter start(
      KafkaCluster cluster, String topic, SplittableRandom random, boolean idempotent) {
    Map<String, Object> settings =
        Map.of(
            ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG,
            idempotent,
            ProducerConfig.BATCH_SIZE_CONFIG,
            random.nextInt(100, 4_000),
            ProducerConfig.LINGER_MS_CONFIG,
            random.nextInt(5),
            ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG,
            5_000,
            ProducerConfig.RECONNECT_BACKOFF_MAX_MS_CONFIG,
            200,
            ProducerConfig.RETRY_BACKOFF_MAX_MS_CONFIG,
            200);
    NumberedWriter writer = new NumberedWriter(Clients.producer(cluster, settings), topic);
    writer.thread.start();
    return writer;
  }

  private void run() {
    try {
      send();
    } catch (InterruptedException e) {
      failure.compareAndSet(null, e);
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the callback gets the result
  private void send() throws InterruptedException {
    while (!stopping && failure.get() == null) {
      inFlightPermits.acquireUninterruptibly();
      byte[] value = Long.toString(sent++).getBytes(StandardCharsets.US_ASCII);
      producer.send(
          new ProducerRecord<>(topic, 0, null, value),
          (_, exception) -> {
            inFlightPermits.release();
            if (exception == null) {
              recordAck();
            } else {
              failure.compareAndSet(null, exception);
            }
          });
      if (sent % 10 == 0) {
        LoadPause.pause(PAUSE);
      }
    }
  }

  /** Counts an acknowledged record. Called only on the producer's I/O thread. */
  private void recordAck() {
    long nowNanos = System.nanoTime();
    if (acked.getAndIncrement() > 0) {
      maxAckGapNanos = Math.max(maxAckGapNanos, nowNanos - lastAckNanos);
    }
    lastAckNanos = nowNanos;
  }

  /** Returns the maximum time between two consecutive acknowledgements so far. */
  Duration maxAckGap() {
    return Duration.ofNanos(maxAckGapNanos);
  }

  /** Waits until the given number of additional records have been acknowledged. */
  void awaitAcks(int count) throws IOException {
    long targetCount = acked() + count;
    Awaitility.await().pollInterval(Duration.ofMillis(5)).until(() -> acked() >= targetCount);
  }

  @Override
  public long acked() throws IOException {
    if (failure.get() != null) {
      throw new IOException(
          "a send failed after " + acked + " acknowledged records", failure.get());
    }
    return acked.get();
  }

  @Override
  public long finish() throws IOException, InterruptedException {
    stopping = true;
    thread.join();
    producer.flush();
    if (acked() != sent) {
      throw new IOException("only " + acked + " of " + sent + " records were acknowledged");
    }
    return sent;
  }

  @Override
  public void close() {
    stopping = true;
    producer.close(Duration.ZERO);
  }
}
