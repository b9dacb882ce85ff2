package io.ottla.client.producer;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.ottla.client.OttlaException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A memory-bounded buffer of unsent and in-flight records, with one queue per topic. A queue has
 * exactly one sender while it has incomplete records. Thread-safe; the monitor guards all state.
 */
final class SendBuffer {
  /**
   * Maximum headers per batch; the server's limit is 100,000. The event count needs no limit of its
   * own, because the request size bounds it.
   */
  private static final int MAX_HEADERS = 50_000;

  /** The server's limit on events with ids per request. */
  private static final int MAX_IDS = 20_000;

  private final ProducerConfig config;
  private final Consumer<String> startSender;
  private final Map<String, TopicQueue> queues = new HashMap<>();
  private long usedBytes;
  private boolean closed;

  /**
   * The number of threads blocked on memory or in a flush. Lingering is disabled while it is
   * positive.
   */
  private int waiters;

  private static final class TopicQueue {
    final Deque<PendingRecord> records = new ArrayDeque<>();
    long sizeBytes;
    long added;
    long finished;
    @Nullable Thread sender;
  }

  SendBuffer(ProducerConfig config, Consumer<String> startSender) {
    this.config = config;
    this.startSender = startSender;
  }

  /**
   * Buffers a record. Blocks while the buffer is full, except on a sender thread.
   *
   * @throws OttlaException if the record is too large, or the buffer is closed or remains full
   */
  synchronized void add(String topic, PendingRecord record) throws InterruptedException {
    int bytes = record.sizeBytes();
    if (bytes > config.maxRequestSize || bytes > config.bufferMemory) {
      throw OttlaException.of(
          "record_too_large",
          "A record of " + bytes + " bytes exceeds maxRequestSize or bufferMemory.");
    }
    BooleanSupplier ready = () -> closed || usedBytes + bytes <= config.bufferMemory;
    if (!ready.getAsBoolean()
        && (isSenderThread() || !awaitWithoutLinger(ready, config.maxBlock))) {
      throw OttlaException.of("buffer_full", "The producer's buffer is full.");
    }
    if (closed) {
      throw OttlaException.of("closed", "The producer is closed.");
    }
    TopicQueue queue = queues.computeIfAbsent(topic, name -> new TopicQueue());
    if (queue.added == queue.finished) {
      startSender.accept(topic);
    }
    queue.records.add(record);
    queue.added++;
    queue.sizeBytes += bytes;
    usedBytes += bytes;
    if (queue.sizeBytes >= config.maxRequestSize) {
      notifyAll();
    }
  }

  /**
   * Waits out the linger time, and then removes and returns the topic's next batch. Either no
   * record in a batch has an id or all have distinct ids, because the server does not accept ids
   * together with a sequence number, and identifies a rejected record by its id.
   */
  synchronized List<PendingRecord> take(String topic) {
    TopicQueue queue = queues.get(topic);
    queue.sender = Thread.currentThread();
    PendingRecord first = queue.records.element();
    try {
      await(
          () -> closed || waiters > 0 || queue.sizeBytes >= config.maxRequestSize,
          first.createdNanos + NANOSECONDS.convert(config.linger));
    } catch (InterruptedException e) {
      // The producer is aborting, which the sender checks next.
    }
    List<PendingRecord> batch = new ArrayList<>();
    Set<String> ids = new HashSet<>();
    int bytes = 0;
    int headerCount = 0;
    while (!queue.records.isEmpty()) {
      PendingRecord next = queue.records.element();
      bytes += next.sizeBytes();
      headerCount += next.headerCount;
      boolean compatible =
          next.id == null ? first.id == null : first.id != null && ids.add(next.id);
      boolean fits =
          bytes <= config.maxRequestSize && headerCount <= MAX_HEADERS && ids.size() <= MAX_IDS;
      if (!batch.isEmpty() && !(compatible && fits)) {
        break;
      }
      batch.add(queue.records.remove());
      queue.sizeBytes -= next.sizeBytes();
    }
    return batch;
  }

  /**
   * Releases the memory of a completed batch. Returns true if the sender must take another batch.
   */
  synchronized boolean release(String topic, List<PendingRecord> batch) {
    TopicQueue queue = queues.get(topic);
    queue.sender = null;
    queue.finished += batch.size();
    usedBytes -= batch.stream().mapToLong(PendingRecord::sizeBytes).sum();
    notifyAll();
    return !queue.records.isEmpty();
  }

  /** Blocks until all previously added records have completed or the timeout expires. */
  synchronized void flush(Duration timeout) throws InterruptedException {
    Map<TopicQueue, Long> flushTargets = new HashMap<>();
    queues.values().forEach(queue -> flushTargets.put(queue, queue.added));
    awaitWithoutLinger(
        () ->
            flushTargets.keySet().stream()
                .allMatch(queue -> queue.finished >= flushTargets.get(queue)),
        timeout);
  }

  private boolean awaitWithoutLinger(BooleanSupplier condition, Duration timeout)
      throws InterruptedException {
    waiters++;
    notifyAll();
    try {
      return await(condition, System.nanoTime() + NANOSECONDS.convert(timeout));
    } finally {
      waiters--;
    }
  }

  private boolean await(BooleanSupplier condition, long deadlineNanos) throws InterruptedException {
    while (!condition.getAsBoolean() && deadlineNanos - System.nanoTime() > 0) {
      NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
    }
    return condition.getAsBoolean();
  }

  /** Returns whether the caller is on a sender thread, as callbacks are. */
  synchronized boolean isSenderThread() {
    return queues.values().stream().anyMatch(queue -> Thread.currentThread().equals(queue.sender));
  }

  /**
   * Waits up to the grace period for the buffer to drain or be closed. Returns the number of
   * incomplete records, or 0 if it was closed.
   */
  synchronized long countAbandoned(Duration grace) throws InterruptedException {
    await(() -> closed || usedBytes == 0, System.nanoTime() + grace.toNanos());
    return closed
        ? 0
        : queues.values().stream().mapToLong(queue -> queue.added - queue.finished).sum();
  }

  synchronized void close() {
    closed = true;
    notifyAll();
  }
}
