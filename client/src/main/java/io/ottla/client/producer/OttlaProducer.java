package io.ottla.client.producer;

import io.ottla.client.OttlaException;
import io.ottla.client.OttlaException.Appended;
import io.ottla.client.Serializer;
import io.ottla.client.wire.Backoff;
import io.ottla.client.wire.Durations;
import io.ottla.client.wire.Transport;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends records in the background, many in one request. Thread-safe; one producer for a whole
 * program is best.
 *
 * <p>Records of one partition are appended in the order in which they were given, even after
 * repeats. With idempotence, the default, a record is appended exactly once unless it is given up.
 * {@link OttlaException#appended()} tells whether a record that was given up may be in the log all
 * the same. Records wait in a buffer of limited size: {@link #send} blocks while it is full. No
 * record is dropped silently: every future is completed exactly once.
 *
 * <p>The producer keeps no program alive. If a program ends without {@link #close} while records
 * wait, they may be lost, and a line on standard error says so.
 *
 * <p>Callbacks and the actions that depend on futures run on the producer's own thread, which does
 * nothing else meanwhile. They may send, which never blocks there, but may not flush. Their
 * exceptions are logged and affect no other record.
 */
public final class OttlaProducer implements AutoCloseable {
  /** The longest wait for callbacks, once all records are answered or given up. */
  private static final long GIVING_UP_MILLIS = 1_000;

  /** The time in which a program's own shutdown hook may begin to close a producer. */
  private static final long OTHER_HOOKS_MILLIS = 1_000;

  private final ProducerConfig config;
  private final Topics topics;
  private final Accumulator accumulator;
  private final ProducerCounts counts = new ProducerCounts();
  private final DeferredSends deferred;
  private final Sender sender;
  private final Thread thread;
  private final Thread atExit = new Thread(this::warnUnlessClosed, "ottla-producer-exit");
  private final CountDownLatch closing = new CountDownLatch(1);

  /**
   * Creates a producer and starts its thread. Sends nothing before the first record.
   *
   * @param config the configuration
   */
  public OttlaProducer(ProducerConfig config) {
    this.config = config;
    Transport transport = new Transport(config.server(), config.requestListener());
    this.topics =
        new Topics(
            transport,
            config.cluster(),
            new Backoff(config.retryBackoff(), config.retryBackoffMax()),
            System::nanoTime);
    this.accumulator = new Accumulator(config, System::nanoTime, counts);
    this.deferred = new DeferredSends(transport.threads());
    this.sender = new Sender(config, transport, accumulator, topics, System::nanoTime, counts);
    this.thread = new Thread(sender, "ottla-producer");
    thread.setDaemon(true);
    thread.start();
    try {
      Runtime.getRuntime().addShutdownHook(atExit);
    } catch (IllegalStateException e) {
      // The program is ending already.
    }
  }

  /**
   * Writes to standard error, as logs may be closed by then. Another hook may close this producer.
   */
  private void warnUnlessClosed() {
    long waiting = metrics().recordsWaiting();
    try {
      if (waiting > 0 && !closing.await(OTHER_HOOKS_MILLIS, TimeUnit.MILLISECONDS)) {
        System.err.println(
            "ottla: the program ends before "
                + waiting
                + " records are answered, so they may be lost; OttlaProducer.close() waits for"
                + " them");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Takes a record to be sent. Blocks while the buffer is full or the topic is not known yet, but
   * no longer than configured.
   *
   * @param record the record
   * @return a future with the record's place in the log, or with an {@link OttlaException}
   */
  public CompletableFuture<RecordMetadata> send(ProducerRecord record) {
    return send(record, null);
  }

  /**
   * Takes a record to be sent, as {@link #send(ProducerRecord)} does.
   *
   * @param record the record
   * @param callback is told the result before the future is; null for none
   * @return a future with the record's place in the log, or with an {@link OttlaException}
   */
  public CompletableFuture<RecordMetadata> send(
      ProducerRecord record, @Nullable Callback callback) {
    CompletableFuture<RecordMetadata> future = new CompletableFuture<>();
    Sending sending = new Sending(record, future, callback);
    if (Thread.currentThread() != thread) {
      send(sending, config.maxBlock(), true);
    } else if (mustAskFor(record)) {
      long startNanos = System.nanoTime();
      deferred.add(
          record.topic(),
          () -> send(sending, left(config.maxBlock(), startNanos), false),
          () -> refuse(sending, Accumulator.closed()));
    } else {
      send(sending, Duration.ZERO, false);
    }
    return future;
  }

  /** A record to be taken, with its future and its callback. */
  private record Sending(
      ProducerRecord record,
      CompletableFuture<RecordMetadata> future,
      @Nullable Callback callback) {}

  /**
   * Returns whether the server must be asked for the topic or partition, or earlier sends to the
   * topic still wait.
   */
  private boolean mustAskFor(ProducerRecord record) {
    Topics.KnownTopic topic = topics.known(record.topic());
    return deferred.hasSome(record.topic())
        || topic == null
        || (record.partition() != null && !isPartition(record.partition(), topic));
  }

  /** Takes the record or refuses it. */
  private void send(Sending sending, Duration maxBlock, boolean waitsItsTurn) {
    try {
      take(sending, maxBlock, waitsItsTurn);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      refuse(sending, OttlaException.notSent("interrupted", "Interrupted before it was sent."));
    } catch (OttlaException e) {
      refuse(sending, e.with(Appended.NO));
    }
  }

  /** Returns the rest of a time that began at {@code startNanos}. */
  private static Duration left(Duration time, long startNanos) {
    long leftNanos = Durations.nanos(time) - (System.nanoTime() - startNanos);
    return Duration.ofNanos(Math.max(0, leftNanos));
  }

  private void refuse(Sending sending, OttlaException refusal) {
    refuse(sending.future(), sending.callback(), refusal);
  }

  private void refuse(
      CompletableFuture<RecordMetadata> future,
      @Nullable Callback callback,
      OttlaException refusal) {
    counts.refused.increment();
    Batch.tell(callback, future, null, refusal);
  }

  /** Refuses a record: tells the callback and returns a failed future. */
  CompletableFuture<RecordMetadata> refuse(@Nullable Callback callback, OttlaException refusal) {
    CompletableFuture<RecordMetadata> future = new CompletableFuture<>();
    refuse(future, callback, refusal);
    return future;
  }

  private void take(Sending sending, Duration maxBlock, boolean waitsItsTurn)
      throws InterruptedException {
    if (accumulator.isClosed()) {
      throw Accumulator.closed();
    }
    long startNanos = System.nanoTime();
    ProducerRecord record = sending.record();
    EncodedEvent event = EncodedEvent.of(record, System.currentTimeMillis());
    if (waitsItsTurn) {
      deferred.await(record.topic(), maxBlock);
    }
    Topics.KnownTopic topic = find(record, maxBlock);
    sender.home(record.topic(), topic.cluster());
    accumulator.append(
        event,
        new Accumulator.Target(record.topic(), choose(record, topic), topic.partitions()),
        sending.future(),
        sending.callback(),
        left(maxBlock, startNanos).toNanos());
  }

  /** Returns the record's partition; null if the record may go to any partition. */
  private @Nullable Integer choose(ProducerRecord record, Topics.KnownTopic topic) {
    if (record.partition() != null) {
      return record.partition();
    }
    int chosen;
    try {
      chosen = config.partitioner().partition(record, topic.partitions());
    } catch (RuntimeException e) {
      throw OttlaException.notSent("invalid_record", "The partitioner failed: " + e + ".", e);
    }
    if (chosen == Partitioner.ANY) {
      return null;
    }
    if (!isPartition(chosen, topic)) {
      throw outOfRange(record, chosen, topic);
    }
    return chosen;
  }

  /** Returns the record's topic, after a check that it has the record's partition. */
  private Topics.KnownTopic find(ProducerRecord record, Duration maxBlock) {
    Topics.KnownTopic topic = topics.find(record.topic(), maxBlock);
    if (record.partition() == null || isPartition(record.partition(), topic)) {
      return topic;
    }
    topics.forget(record.topic()); // the topic may have more partitions now
    topic = topics.find(record.topic(), maxBlock);
    if (!isPartition(record.partition(), topic)) {
      throw outOfRange(record, record.partition(), topic);
    }
    return topic;
  }

  private static OttlaException outOfRange(
      ProducerRecord record, int partition, Topics.KnownTopic topic) {
    int last = topic.partitions() - 1;
    return OttlaException.notSent(
        "partition_out_of_range",
        "Topic "
            + record.topic()
            + " has the partitions 0 to "
            + last
            + ", not "
            + partition
            + ".");
  }

  private static boolean isPartition(int partition, Topics.KnownTopic topic) {
    return partition >= 0 && partition < topic.partitions();
  }

  /**
   * Sends all waiting records, and returns when every record taken before is answered or given up.
   */
  public void flush() {
    if (Thread.currentThread() == thread) {
      throw new IllegalStateException("a callback may not wait for what comes after it");
    }
    try {
      deferred.awaitAll(config.maxBlock());
      accumulator.flush();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw OttlaException.of("interrupted", "Interrupted before everything was answered.");
    }
  }

  /**
   * Returns the counts of this producer. Never waits.
   *
   * @return the current counts
   */
  public ProducerMetrics metrics() {
    return counts.metrics(accumulator.usedBytes());
  }

  /**
   * Returns a view that takes keys and values of other types than bytes.
   *
   * @param <K> the type of the keys
   * @param <V> the type of the values
   * @param key makes bytes of the keys
   * @param value makes bytes of the values
   * @return a view of this producer, which need not be closed
   */
  public <K, V> TypedProducer<K, V> typed(Serializer<K> key, Serializer<V> value) {
    return new TypedProducer<>(this, key, value);
  }

  /**
   * Returns the number of the topic's partitions. May ask the server, and then waits for the answer
   * as long as {@link #send} would.
   *
   * @param topic the topic's name
   * @return the number of partitions
   */
  public int partitionsFor(String topic) {
    return topics.find(topic, config.maxBlock()).partitions();
  }

  /**
   * Takes no more records, sends the waiting ones and ends the producer. Every record is answered
   * or given up by then.
   */
  @Override
  public void close() {
    close(config.deliveryTimeout().plusSeconds(1));
  }

  /**
   * Takes no more records, sends the waiting ones and ends the producer. Records that are not
   * answered in time are given up with the code {@code closed}. An interrupt ends the wait. A call
   * from a callback does not wait. Callbacks can send no more meanwhile: call {@link #flush} first
   * if they do.
   *
   * @param timeout the longest time to wait
   */
  public void close(Duration timeout) {
    closing.countDown();
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException e) {
      // The program is ending already.
    }
    if (Thread.currentThread() == thread) {
      accumulator.close();
      return;
    }
    long startNanos = System.nanoTime();
    boolean interrupted = false;
    try {
      deferred.awaitAll(timeout);
      accumulator.close();
      thread.join(Math.max(1, left(timeout, startNanos).toMillis()));
    } catch (InterruptedException e) {
      interrupted = true;
    }
    sender.abort();
    try {
      thread.join(GIVING_UP_MILLIS); // a callback may take longer, and wait for this thread
    } catch (InterruptedException e) {
      interrupted = true;
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
