package io.ottla.client.producer;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.ottla.client.Experimental;
import io.ottla.client.OttlaException;
import io.ottla.client.Stable;
import io.ottla.client.producer.TopicQueue.Lane;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Transactions;
import io.ottla.client.wire.Transport;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import org.jspecify.annotations.Nullable;

/**
 * Sends records asynchronously, in batches. Thread-safe; an application should normally use a
 * single instance.
 *
 * <p>Records are appended to each partition without duplicates and in {@link #send} order, even
 * across retries. If a send fails, {@link OttlaException#mayBeAppended()} indicates whether the
 * record may have been appended. With a backlog, up to five requests per topic are in flight, but
 * at most one per partition. A leaderless partition can delay its entire topic. The first failed
 * send with each error code is also logged.
 *
 * <p>Buffered records keep the JVM alive until they have been appended or have failed. If a signal
 * or {@link System#exit} ends it before {@link #close}, they may be lost, and a warning is printed
 * to standard error.
 *
 * <p>Callbacks and the dependent actions of futures run on the producer's threads. They may call
 * {@code send}, which never blocks there, but must not call {@link #flush}. Exceptions that they
 * throw do not affect other records.
 */
@Stable
public final class OttlaProducer implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(OttlaProducer.class.getName());

  /**
   * How long to wait for the final callbacks, and at JVM exit for another shutdown hook to call
   * {@code close}.
   */
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(1);

  private final ProducerConfig config;
  private final Transport transport;
  private final SendBuffer buffer;
  private final Map<String, TopicSender> senders = new ConcurrentHashMap<>();
  private final Set<String> loggedCodes = ConcurrentHashMap.newKeySet();

  /** Its threads are not daemons, so an idle one ends after a second. */
  private final ExecutorService executor =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          1,
          SECONDS,
          new SynchronousQueue<>(),
          OttlaProducer::newSenderThread);

  private final Thread shutdownHook = new Thread(this::warnUnlessClosed, "ottla-producer-exit");

  /**
   * Creates a producer. Does not connect until the first send.
   *
   * @param config the configuration
   */
  public OttlaProducer(ProducerConfig config) {
    this.config = config;
    this.transport = new Transport(config.server);
    this.buffer = new SendBuffer(config, topic -> executor.execute(() -> drain(topic)));
    try {
      Runtime.getRuntime().addShutdownHook(shutdownHook);
    } catch (IllegalStateException e) {
      // The JVM is already shutting down.
    }
  }

  /**
   * Sends a record asynchronously. Blocks only while the buffer is full, for up to {@code
   * maxBlock}.
   *
   * @param record the record
   * @return a future that completes with the record's metadata or fails with an {@link
   *     OttlaException}
   */
  public CompletableFuture<RecordMetadata> send(ProducerRecord record) {
    return send(record, null);
  }

  /**
   * Like {@link #send(ProducerRecord)}, with a completion callback.
   *
   * @param record the record
   * @param callback invoked exactly once, before the future completes; may be null
   * @return a future that completes with the record's metadata or fails with an {@link
   *     OttlaException}
   */
  public CompletableFuture<RecordMetadata> send(
      ProducerRecord record, @Nullable Callback callback) {
    CompletableFuture<RecordMetadata> future = new CompletableFuture<>();
    Callback completion = chain(record.topic(), callback, future);
    try {
      buffer.add(record.topic(), new PendingRecord(record, completion));
    } catch (InterruptedException e) {
      completion.onCompletion(null, Transport.interrupted(e).withMayBeAppended(false));
    } catch (OttlaException e) {
      completion.onCompletion(null, e.withMayBeAppended(false));
    }
    return future;
  }

  /**
   * Appends records to topics of one cluster atomically. Blocks, and retries for up to {@code
   * deliveryTimeout}. The transaction is not ordered with buffered records, so call {@link #flush}
   * first if that matters.
   *
   * @param records up to 4 MiB of records, which must have no ids
   * @param id an idempotency key of 1 to 256 printable ASCII characters, which also prevents
   *     duplicates across calls and restarts; may be null
   * @return whether an earlier request had already committed the transaction
   * @throws OttlaException whose {@link OttlaException#mayBeAppended()} indicates whether it may
   *     have been committed
   * @throws IllegalArgumentException if the id is malformed
   */
  public boolean sendTransaction(List<ProducerRecord> records, @Nullable String id) {
    return sendTransaction(records, id, Map.of());
  }

  /**
   * Like {@link #sendTransaction(List, String)}, with a trace context. Unlike the records' own
   * headers, it may differ when an id is sent again.
   *
   * @param records the records
   * @param id the idempotency key, or null
   * @param traceContext see {@link ProducerRecord#withTraceContext}; malformed values are dropped
   * @return whether an earlier request had already committed the transaction
   */
  public boolean sendTransaction(
      List<ProducerRecord> records, @Nullable String id, Map<String, String> traceContext) {
    if (id != null && !id.matches("[ -~]{1,256}")) {
      throw new IllegalArgumentException("id must have 1 to 256 printable ASCII characters");
    }
    List<byte[]> events = records.stream().map(ProducerRecord::toJson).toList();
    if (id != null) {
      Request request = Transactions.request(config.cluster, Map.of(), events);
      return commit(request.header("Idempotency-Key", id), traceContext);
    }
    try (Sequence sequence = Sequence.openForTransaction()) {
      return commit(Transactions.request(config.cluster, sequence.fields(), events), traceContext);
    }
  }

  private boolean commit(Request request, Map<String, String> traceContext) {
    for (String name : List.of("traceparent", "tracestate")) {
      String value = traceContext.getOrDefault(name, "");
      if (value.matches("[ -~]{1,512}")) {
        request.header(name, value);
      }
    }
    return Transactions.commit(
        transport, request, config.deliveryTimeout, config.hasDefaultDeliveryTimeout, config::warn);
  }

  private Callback chain(
      String topic, @Nullable Callback callback, CompletableFuture<RecordMetadata> future) {
    return (metadata, failure) -> {
      if (failure != null && loggedCodes.add(failure.code())) {
        config.warnings.accept(
            "A send failed, and further ones with this code are not logged: topic="
                + topic
                + " code="
                + failure.code(),
            failure);
      }
      try {
        if (callback != null) {
          callback.onCompletion(metadata, failure);
        }
        // Includes Errors, and checked exceptions from other JVM languages.
      } catch (Throwable e) {
        LOG.log(Level.WARNING, "send callback threw an exception", e);
      }
      if (failure == null) {
        future.complete(metadata);
      } else {
        future.completeExceptionally(failure);
      }
    };
  }

  private static Thread newSenderThread(Runnable task) {
    Thread thread = new Thread(task, "ottla-producer");
    thread.setDaemon(false);
    return thread;
  }

  private void drain(String topic) {
    TopicSender sender =
        senders.computeIfAbsent(
            topic, name -> new TopicSender(name, config, transport, executor::isShutdown));
    for (Lane lane = buffer.take(topic, sender::currentPartitionCount);
        lane != null;
        lane = buffer.take(topic, sender::currentPartitionCount)) {
      sender.deliver(lane.inFlight());
      buffer.release(topic, lane);
    }
  }

  /**
   * Sends all buffered records immediately, and blocks until each has been appended or has failed.
   *
   * @throws IllegalStateException if called from a callback
   */
  public void flush() {
    if (buffer.isSenderThread()) {
      throw new IllegalStateException(
          "flush() must not be called from a callback: it would deadlock");
    }
    try {
      buffer.flush(ChronoUnit.FOREVER.getDuration());
    } catch (InterruptedException e) {
      throw Transport.interrupted(e);
    }
  }

  /** {@return the number of produce requests sent so far, including retries} */
  @Experimental
  public long requests() {
    return senders.values().stream().mapToLong(sender -> sender.requestCount.sum()).sum();
  }

  /**
   * Stops accepting records, and blocks until the buffered ones have been appended or have failed.
   * That takes up to {@code deliveryTimeout}. With its default, there is no bound while the server
   * refuses new ids; use {@link #close(Duration)} for one. An interrupt ends the wait: the
   * remaining records fail with code {@code closed}, and the thread stays interrupted.
   */
  @Override
  public void close() {
    close(ChronoUnit.FOREVER.getDuration());
  }

  /**
   * Stops accepting records, including from callbacks, and sends the buffered ones. Records not
   * acknowledged in time fail with code {@code closed}. Does not block if called from a callback.
   *
   * @param timeout the maximum time to wait; an interrupt also ends the wait
   */
  public void close(Duration timeout) {
    buffer.close();
    if (buffer.isSenderThread()) {
      Transport.daemonThreadFactory("ottla-producer-close").newThread(() -> close(timeout)).start();
      return;
    }
    boolean interrupted = !awaitResults(timeout);
    executor.shutdownNow();
    interrupted |= !awaitResults(GRACE_PERIOD);
    transport.close();
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException e) {
      // The JVM is already shutting down.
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

  /**
   * Warns at JVM exit about unacknowledged records. Uses standard error, because logging may
   * already be shut down.
   */
  private void warnUnlessClosed() {
    try {
      long pendingCount = buffer.countAbandoned(GRACE_PERIOD);
      if (pendingCount > 0) {
        System.err.println(
            "ottla: "
                + pendingCount
                + " records may be lost: call OttlaProducer.close() before exiting");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
