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
 * The records that wait or are under way, in one queue for each topic, within a limit of memory. A
 * queue has one sender for as long as it has records. Thread-safe; the monitor guards everything.
 */
final class SendBuffer {
  /** The server accepts 100,000 headers in a request. The limit of bytes bounds the events. */
  private static final int MAX_HEADERS = 50_000;

  /** The server accepts this many events with ids in a request. */
  private static final int MAX_IDS = 20_000;

  private final ProducerConfig config;
  private final Consumer<String> startSender;
  private final Map<String, TopicQueue> queues = new HashMap<>();
  private long usedBytes;
  private boolean closed;

  /** The number of threads that wait for memory or for a flush. No record lingers meanwhile. */
  private int waiters;

  private static final class TopicQueue {
    final Deque<Pending> records = new ArrayDeque<>();
    long sizeBytes;
    long added;
    long finished;
    @Nullable Thread sender;
  }

  SendBuffer(ProducerConfig config, Consumer<String> startSender) {
    this.config = config;
    this.startSender = startSender;
  }

  /** Queues a record or throws an {@link OttlaException}. All but senders wait for memory. */
  synchronized void add(String topic, Pending record) throws InterruptedException {
    int bytes = record.sizeBytes();
    if (bytes > config.maxRequestSize || bytes > config.bufferMemory) {
      throw OttlaException.of(
          "record_too_large", "A record of " + bytes + " bytes does not fit into a request.");
    }
    BooleanSupplier ready = () -> closed || usedBytes + bytes <= config.bufferMemory;
    if (!ready.getAsBoolean() && (isSender() || !hurry(ready, config.maxBlock))) {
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
   * Lingers, and takes the records of the topic's next request. Either none of them has an id, or
   * all have different ids. The server takes no ids in a numbered request, and names a refused
   * record by its id.
   */
  synchronized List<Pending> take(String topic) {
    TopicQueue queue = queues.get(topic);
    queue.sender = Thread.currentThread();
    Pending first = queue.records.element();
    try {
      await(
          () -> closed || waiters > 0 || queue.sizeBytes >= config.maxRequestSize,
          first.createdNanos + NANOSECONDS.convert(config.linger));
    } catch (InterruptedException e) {
      // The producer gives up, which the sender sees next.
    }
    List<Pending> batch = new ArrayList<>();
    Set<String> ids = new HashSet<>();
    int bytes = 0;
    int headers = 0;
    while (!queue.records.isEmpty()) {
      Pending next = queue.records.element();
      bytes += next.sizeBytes();
      headers += next.headers;
      boolean matches = next.id == null ? first.id == null : first.id != null && ids.add(next.id);
      boolean fits =
          bytes <= config.maxRequestSize && headers <= MAX_HEADERS && ids.size() <= MAX_IDS;
      if (!batch.isEmpty() && !(matches && fits)) {
        break;
      }
      batch.add(queue.records.remove());
      queue.sizeBytes -= next.sizeBytes();
    }
    return batch;
  }

  /** Frees records that have their results. Returns whether their sender must take more. */
  synchronized boolean release(String topic, List<Pending> batch) {
    TopicQueue queue = queues.get(topic);
    queue.sender = null;
    queue.finished += batch.size();
    usedBytes -= batch.stream().mapToLong(Pending::sizeBytes).sum();
    notifyAll();
    return !queue.records.isEmpty();
  }

  /** Waits until all records that were added before have their results, or the time is over. */
  synchronized void flush(Duration timeout) throws InterruptedException {
    Map<TopicQueue, Long> added = new HashMap<>();
    queues.values().forEach(queue -> added.put(queue, queue.added));
    hurry(() -> added.keySet().stream().allMatch(one -> one.finished >= added.get(one)), timeout);
  }

  private boolean hurry(BooleanSupplier until, Duration timeout) throws InterruptedException {
    waiters++;
    notifyAll();
    try {
      return await(until, System.nanoTime() + NANOSECONDS.convert(timeout));
    } finally {
      waiters--;
    }
  }

  private boolean await(BooleanSupplier until, long deadlineNanos) throws InterruptedException {
    while (!until.getAsBoolean() && deadlineNanos - System.nanoTime() > 0) {
      NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
    }
    return until.getAsBoolean();
  }

  /** Returns whether the calling thread is a sender, as it is in a callback. */
  synchronized boolean isSender() {
    return queues.values().stream().anyMatch(queue -> Thread.currentThread().equals(queue.sender));
  }

  /** Returns the number of unanswered records, unless somebody closes the buffer in this time. */
  synchronized long abandoned(Duration grace) throws InterruptedException {
    await(() -> closed || usedBytes == 0, System.nanoTime() + grace.toNanos());
    return closed ? 0 : queues.values().stream().mapToLong(one -> one.added - one.finished).sum();
  }

  synchronized void close() {
    closed = true;
    notifyAll();
  }
}
