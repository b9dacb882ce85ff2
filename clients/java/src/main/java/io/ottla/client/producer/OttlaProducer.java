package io.ottla.client.producer;

import io.ottla.client.OttlaException;
import io.ottla.client.OttlaException.Appended;
import io.ottla.client.wire.Transport;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Sends records in the background, many in one request. Thread-safe; one producer for a whole
 * program is best.
 *
 * <p>The records of a partition are appended once and in the order of {@link #send}, also after
 * retries. If a record is given up, {@link OttlaException#appended()} tells whether it may be in
 * the log. Each topic has one request under way, so a partition without a leader delays its whole
 * topic.
 *
 * <p>The producer keeps no program alive. If a program ends without {@link #close} while records
 * wait, they may be lost, and a line on standard error says so.
 *
 * <p>Callbacks and the actions that depend on futures run on the producer's threads. They may send,
 * which never blocks there, but may not flush. Their exceptions affect no other record.
 */
public final class OttlaProducer implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(OttlaProducer.class.getName());

  /** The time that the last callbacks get, and that another shutdown hook gets to begin closing. */
  private static final Duration GRACE = Duration.ofSeconds(1);

  private final ProducerConfig config;
  private final Transport transport;
  private final SendBuffer buffer;
  private final Map<String, TopicSender> senders = new ConcurrentHashMap<>();
  private final ExecutorService threads =
      Executors.newCachedThreadPool(Transport.daemons("ottla-producer"));
  private final Thread atExit = new Thread(this::warnUnlessClosed, "ottla-producer-exit");

  /**
   * Creates a producer. Sends nothing before the first record.
   *
   * @param config the configuration
   */
  public OttlaProducer(ProducerConfig config) {
    this.config = config;
    this.transport = new Transport(config.server);
    this.buffer = new SendBuffer(config, topic -> threads.execute(() -> drain(topic)));
    try {
      Runtime.getRuntime().addShutdownHook(atExit);
    } catch (IllegalStateException e) {
      // The program is ending already.
    }
  }

  /**
   * Queues a record. Blocks only while the buffer is full, and no longer than configured.
   *
   * @param record the record
   * @return a future with the record's place in the log, or with an {@link OttlaException}
   */
  public CompletableFuture<RecordMetadata> send(ProducerRecord record) {
    return send(record, null);
  }

  /**
   * Queues a record, as {@link #send(ProducerRecord)} does.
   *
   * @param record the record
   * @param callback is told the result once, before the future is; null for none
   * @return a future with the record's place in the log, or with an {@link OttlaException}
   */
  public CompletableFuture<RecordMetadata> send(
      ProducerRecord record, @Nullable Callback callback) {
    CompletableFuture<RecordMetadata> future = new CompletableFuture<>();
    Callback result = both(callback, future);
    try {
      buffer.add(record.topic(), new Pending(record, result));
    } catch (InterruptedException e) {
      result.onCompletion(null, Transport.interrupted(e).with(Appended.NO));
    } catch (OttlaException e) {
      result.onCompletion(null, e.with(Appended.NO));
    }
    return future;
  }

  private static Callback both(@Nullable Callback first, CompletableFuture<RecordMetadata> future) {
    return (metadata, failure) -> {
      try {
        if (first != null) {
          first.onCompletion(metadata, failure);
        }
      } catch (Throwable e) { // also errors, and undeclared exceptions of other languages
        LOG.log(Level.WARNING, "a callback failed", e);
      }
      if (failure == null) {
        future.complete(metadata);
      } else {
        future.completeExceptionally(failure);
      }
    };
  }

  private void drain(String topic) {
    TopicSender sender =
        senders.computeIfAbsent(
            topic, name -> new TopicSender(name, config, transport, threads::isShutdown));
    List<Pending> batch;
    do {
      batch = buffer.take(topic);
      sender.deliver(batch);
    } while (buffer.release(topic, batch));
  }

  /** Sends all waiting records, and returns when each of them is appended or given up. */
  public void flush() {
    if (buffer.isSender()) {
      throw new IllegalStateException("a callback may not wait for what comes after it");
    }
    try {
      buffer.flush(ChronoUnit.FOREVER.getDuration());
    } catch (InterruptedException e) {
      throw Transport.interrupted(e);
    }
  }

  /** {@return the number of requests with records that were sent so far, retries included} */
  public long requests() {
    return senders.values().stream().mapToLong(sender -> sender.requests.sum()).sum();
  }

  /** Takes no more records, and returns when the waiting ones are appended or given up. */
  @Override
  public void close() {
    close(config.deliveryTimeout.plus(GRACE));
  }

  /**
   * Takes no more records, not even from callbacks, and sends the waiting ones. Records that are
   * not answered in time fail with the code {@code closed}. A call from a callback does not wait.
   *
   * @param timeout the longest time to wait; an interrupt ends the wait, too
   */
  public void close(Duration timeout) {
    buffer.close();
    if (buffer.isSender()) {
      Transport.daemons("ottla-producer-close").newThread(() -> close(timeout)).start();
      return;
    }
    boolean interrupted = !awaitResults(timeout);
    threads.shutdownNow();
    interrupted |= !awaitResults(GRACE);
    transport.close();
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException e) {
      // The program is ending already.
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns false if the wait was interrupted. */
  private boolean awaitResults(Duration timeout) {
    try {
      buffer.flush(timeout);
      return true;
    } catch (InterruptedException e) {
      return false;
    }
  }

  /** Writes to standard error, as the logs may be closed by now. */
  private void warnUnlessClosed() {
    try {
      long waiting = buffer.abandoned(GRACE);
      if (waiting > 0) {
        System.err.println(
            "ottla: "
                + waiting
                + " records may be lost: call OttlaProducer.close() before the end");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
