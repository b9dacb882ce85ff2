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
 * Sends the numbers from 0 to one partition, in this order, with Kafka's producer. Many small
 * batches are under way at once. One thread sends; the others may ask how far it is.
 */
final class NumberedWriter implements ProducerFaultScenario.Sender, AutoCloseable {
  private static final int MAX_UNANSWERED = 2_000;
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Duration PAUSE = Duration.ofNanos(100_000);

  private final KafkaProducer<byte[], byte[]> producer;
  private final String topic;
  private final Thread thread = new Thread(this::run, "numbered-writer");
  private final Semaphore room = new Semaphore(MAX_UNANSWERED);
  private final AtomicLong acked = new AtomicLong();
  private final AtomicReference<Exception> failure = new AtomicReference<>();
  private volatile long longestWaitNanos;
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
   * @param random chooses the size of batches
   * @param idempotent whether each record has to be stored once and in order
   */
  static NumberedWriter start(
      KafkaCluster server, String topic, SplittableRandom random, boolean idempotent) {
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
    NumberedWriter writer = new NumberedWriter(Clients.producer(server, settings), topic);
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
      room.acquireUninterruptibly();
      byte[] value = Long.toString(sent++).getBytes(StandardCharsets.US_ASCII);
      producer.send(
          new ProducerRecord<>(topic, 0, null, value),
          (_, problem) -> {
            room.release();
            if (problem == null) {
              noteAck();
            } else {
              failure.compareAndSet(null, problem);
            }
          });
      if (sent % 10 == 0) {
        LoadPause.pause(PAUSE);
      }
    }
  }

  /** Called by the one thread of the producer. */
  private void noteAck() {
    long nowNanos = System.nanoTime();
    if (acked.getAndIncrement() > 0) {
      longestWaitNanos = Math.max(longestWaitNanos, nowNanos - lastAckNanos);
    }
    lastAckNanos = nowNanos;
  }

  /** Returns the longest time between two acknowledged records so far. */
  Duration longestWait() {
    return Duration.ofNanos(longestWaitNanos);
  }

  /** Waits until so many more numbers than now are acknowledged. */
  void awaitAcks(int more) throws IOException {
    long wanted = acked() + more;
    Awaitility.await()
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(5))
        .until(() -> acked() >= wanted);
  }

  @Override
  public long acked() throws IOException {
    if (failure.get() != null) {
      throw new IOException("a record failed after " + acked, failure.get());
    }
    return acked.get();
  }

  @Override
  public long finish() throws IOException, InterruptedException {
    stopping = true;
    thread.join();
    producer.flush();
    if (acked() != sent) {
      throw new IOException("only " + acked + " of " + sent + " records are acknowledged");
    }
    return sent;
  }

  @Override
  public void close() {
    stopping = true;
    producer.close(Duration.ZERO);
  }
}
