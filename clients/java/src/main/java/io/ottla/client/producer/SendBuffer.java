package io.ottla.client.producer;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.ottla.client.OttlaException;
import io.ottla.client.producer.TopicQueue.Lane;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A memory-bounded buffer of unsent and in-flight records, with one {@link TopicQueue} per topic. A
 * topic has a sender for each lane with incomplete records, and any sender may serve any lane.
 * Thread-safe; the monitor guards all state.
 */
final class SendBuffer {
  private final ProducerConfig config;
  private final Consumer<String> startSender;
  private final Map<String, TopicQueue> queues = new HashMap<>();
  private final Map<String, Integer> senderCounts = new HashMap<>();

  /** The threads that have a batch in flight. */
  private final Set<Thread> sendingThreads = new HashSet<>();

  private long usedBytes;
  private boolean closed;

  /**
   * The number of threads blocked on memory or in a flush. Lingering is disabled while it is
   * positive.
   */
  private int waiters;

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
    if (!ready.getAsBoolean() && !isSenderThread()) {
      awaitWithoutLinger(ready, config.maxBlock);
    }
    if (!ready.getAsBoolean()) {
      throw OttlaException.of("buffer_full", "The producer's buffer is full.");
    }
    if (closed) {
      throw OttlaException.of("closed", "The producer is closed.");
    }
    TopicQueue queue = queues.computeIfAbsent(topic, name -> new TopicQueue(config.maxRequestSize));
    if (!senderCounts.containsKey(topic)) {
      addSender(topic);
    }
    queue.add(record);
    usedBytes += bytes;
    addSendersForLanes(topic, queue);
    if (queue.hasFullBatch()) {
      notifyAll();
    }
  }

  private void addSender(String topic) {
    startSender.accept(topic);
    senderCounts.merge(topic, 1, Integer::sum);
  }

  private void addSendersForLanes(String topic, TopicQueue queue) {
    try {
      while (senderCounts.getOrDefault(topic, 0) < queue.activeLaneCount()) {
        addSender(topic);
      }
    } catch (RejectedExecutionException e) {
      // The producer is aborting. The remaining senders fail the records of all lanes.
    }
  }

  /**
   * Waits out the linger time, and then puts a batch of the topic in flight.
   *
   * @param partitionCount returns the topic's partition count, or 1 if it is unknown
   * @return the batch's lane, or null if the sender must end
   */
  synchronized @Nullable Lane take(String topic, IntSupplier partitionCount) {
    TopicQueue queue = queues.get(topic);
    for (Lane lane = queue.nextLane(); lane != null; lane = queue.nextLane()) {
      long ageNanos = System.nanoTime() - lane.firstWaiting().createdNanos;
      long lingerNanos = NANOSECONDS.convert(config.linger) - ageNanos;
      int count = partitionCount.getAsInt();
      if (lingerNanos > 0 && !closed && waiters == 0 && !queue.hasFullBatch()) {
        awaitChange(lingerNanos);
      } else if (queue.mustDrain(count)) {
        awaitChange(Long.MAX_VALUE);
      } else if (queue.reroute(count)) {
        addSendersForLanes(topic, queue);
        notifyAll();
      } else {
        queue.beginBatch(lane);
        sendingThreads.add(Thread.currentThread());
        return lane;
      }
    }
    senderCounts.computeIfPresent(topic, (name, count) -> count == 1 ? null : count - 1);
    return null;
  }

  private void awaitChange(long timeoutNanos) {
    try {
      NANOSECONDS.timedWait(this, timeoutNanos);
    } catch (InterruptedException e) {
      // The producer is closed and aborting, which the sender checks before each request.
    }
  }

  /** Releases the memory of a lane's completed batch. */
  synchronized void release(String topic, Lane lane) {
    usedBytes -= lane.inFlight().stream().mapToLong(PendingRecord::sizeBytes).sum();
    queues.get(topic).endBatch(lane);
    sendingThreads.remove(Thread.currentThread());
    notifyAll();
  }

  /** Blocks until all previously added records have completed or the timeout expires. */
  synchronized void flush(Duration timeout) throws InterruptedException {
    Map<TopicQueue, Long> flushTargets = new HashMap<>();
    queues.values().forEach(queue -> flushTargets.put(queue, queue.addedCount()));
    awaitWithoutLinger(
        () ->
            flushTargets.entrySet().stream()
                .allMatch(target -> target.getKey().hasCompleted(target.getValue())),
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
    return sendingThreads.contains(Thread.currentThread());
  }

  /**
   * Waits up to the grace period for the buffer to drain or be closed. Returns the number of
   * incomplete records, or 0 if it was closed.
   */
  synchronized long countAbandoned(Duration grace) throws InterruptedException {
    await(() -> closed || usedBytes == 0, System.nanoTime() + grace.toNanos());
    return closed ? 0 : queues.values().stream().mapToLong(TopicQueue::incompleteCount).sum();
  }

  synchronized void close() {
    closed = true;
    notifyAll();
  }
}
