package io.ottla.client.consumer;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.ottla.client.OttlaException;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Retries;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes events for the loops of one worker. Loops that finish events of the same partition at about
 * the same time share a request, which the server applies as one Raft entry. Thread-safe; the
 * monitor guards the maps and the open batches, and is not held during a request.
 */
final class TakeCombiner {
  /** Short, because the response reports lost leases, and other loops may be waiting for it. */
  private static final int ACCEPTING_POLL_MS = 2000;

  /** Below the deadline of a stop, so that only an unanswered poll is aborted. */
  private static final int IDLE_POLL_MS = 7000;

  /** For a worker that stops when idle. It ends within two such polls. */
  private static final int SHORT_POLL_MS = 500;

  /** How often {@link #endPolls} is called. It may overtake a poll. */
  static final long END_POLLS_INTERVAL_MS = 250;

  /** How long a finished event waits for the partition's other running handlers. */
  private static final long LINGER_NANOS = MILLISECONDS.toNanos(2);

  /**
   * Keeps the server from giving an idle loop the event of another loop whose lease has expired in
   * an outage.
   */
  private final String worker = UUID.randomUUID().toString();

  private final QueueClient queue;
  private final StopConditions conditions;
  private final CountDownLatch closed;
  private final AtomicInteger runningPolls = new AtomicInteger();

  /** The number of loops that have an event of a partition, and have not yet asked for the next. */
  private final Map<TopicPartition, Integer> runningCounts = new HashMap<>();

  private final Map<TopicPartition, Batch> openBatches = new HashMap<>();

  /**
   * An event that is leased to one loop.
   *
   * @param attempt the attempt number, starting at 1
   * @param timeLimitMs the queue's time limit, or 0 if it has none
   */
  record Delivery(ConsumerRecord event, int attempt, Lease lease, long timeLimitMs) {
    TopicPartition partition() {
      return event.topicPartition();
    }
  }

  /**
   * The events of a response, or one loop's part of them. All are of one partition.
   *
   * @param allowsTakeAhead whether the queue lets a worker take more jobs than it can start at once
   */
  record Taken(List<Delivery> deliveries, boolean allowsTakeAhead) {
    Taken part(int index, int parts) {
      int size = deliveries.size();
      return new Taken(
          deliveries.subList(
              Math.ceilDiv(index * size, parts), Math.ceilDiv((index + 1) * size, parts)),
          allowsTakeAhead);
    }
  }

  /** The loops that share a request. The first sends it, and each gets an equal part. */
  private static final class Batch {
    final List<Lease> finished = new ArrayList<>();
    final CompletableFuture<@Nullable Taken> taken = new CompletableFuture<>();
    int loops;

    /** The fewest events that one of the loops asks for. */
    int wanted = Integer.MAX_VALUE;
  }

  TakeCombiner(QueueClient queue, StopConditions conditions, CountDownLatch closed) {
    this.queue = queue;
    this.conditions = conditions;
    this.closed = closed;
  }

  /**
   * Polls once for a loop's next events. Closes the worker if the server reports an idle queue.
   *
   * @param previous what the loop's last poll returned, if that had any events
   * @param finished the leases to accept
   * @param wanted the maximum number of events. Without a lease to accept, it is 1
   * @return null if the worker was closed before the server responded
   * @throws OttlaException on a non-retriable error
   */
  @Nullable Taken take(@Nullable Taken previous, List<Lease> finished, int wanted) {
    if (previous == null) {
      return poll(List.of(), 1, 1);
    }
    TopicPartition partition = previous.deliveries().getFirst().partition();
    if (finished.isEmpty()) {
      onEnded(partition);
      return poll(List.of(), 1, 1);
    }
    Batch batch;
    int index;
    synchronized (this) {
      onEnded(partition);
      batch = openBatches.computeIfAbsent(partition, key -> new Batch());
      index = batch.loops++;
      batch.finished.addAll(finished);
      batch.wanted = Math.min(batch.wanted, wanted);
    }
    if (index == 0) {
      send(partition, batch);
    }
    try {
      Taken all = batch.taken.join();
      return all == null ? null : all.part(index, batch.loops);
    } catch (CompletionException e) {
      throw e.getCause() instanceof OttlaException failure ? failure : e;
    }
  }

  private synchronized void onStarted(TopicPartition partition) {
    runningCounts.merge(partition, 1, Integer::sum);
  }

  private synchronized void onEnded(TopicPartition partition) {
    if (runningCounts.computeIfPresent(partition, (key, count) -> count == 1 ? null : count - 1)
        == null) {
      notifyAll();
    }
  }

  private void send(TopicPartition partition, Batch batch) {
    try {
      lingerAndClose(partition);
      batch.taken.complete(poll(batch.finished, batch.loops, batch.wanted));
    } catch (RuntimeException | Error e) {
      batch.taken.completeExceptionally(e);
    }
  }

  private synchronized void lingerAndClose(TopicPartition partition) {
    long deadlineNanos = System.nanoTime() + LINGER_NANOS;
    try {
      while (runningCounts.containsKey(partition) && deadlineNanos - System.nanoTime() > 0) {
        NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
      }
    } catch (InterruptedException e) {
      // Only application code interrupts here, and it meant a handler that has since returned.
    }
    openBatches.remove(partition);
  }

  /**
   * Asks the server to answer the running polls of a closed worker. Aborting them could discard a
   * response with a lease, which would cost the event an attempt. Blocks.
   */
  void endPolls() {
    try {
      if (runningPolls.get() > 0) {
        queue.send(queue.request("ack").field("end_polls", worker));
      }
    } catch (OttlaException e) {
      // The polls end by themselves, or at the deadline of the stop.
    }
  }

  private Request takeRequest(String id, List<Lease> finished, int maxEvents) {
    int longPollMs = finished.isEmpty() ? IDLE_POLL_MS : ACCEPTING_POLL_MS;
    int waitMs = conditions.stopsWhenIdle() ? SHORT_POLL_MS : longPollMs;
    return queue
        .request("take")
        .field("id", id)
        .field("worker", worker)
        .field("wait_ms", waitMs)
        .field("check_idle", conditions.shouldCheckIdle() ? true : null)
        .field("raw", queue.raw() ? true : null)
        .field("max_events", maxEvents > 1 ? maxEvents : null)
        .field("concurrent", maxEvents > 1 ? true : null)
        .field("accept", Lease.tokensOf(finished))
        .maxWait(Duration.ofMillis(waitMs));
  }

  /** Retries have the same id, so they get the events of a lost response. */
  private @Nullable Taken poll(List<Lease> finished, int loops, int wanted) {
    String id = UUID.randomUUID().toString();
    Request request = takeRequest(id, finished, loops * wanted).field("first_attempt", true);
    Retries retries = queue.newRetries();
    for (long delayNanos = 0; !awaitClose(delayNanos); ) {
      runningPolls.incrementAndGet();
      try {
        PageParser.Parsed response = queue.send(request);
        Lease.markLost(finished, response);
        if (response.otherFields().isTrue("idle")) {
          closed.countDown();
        }
        List<Delivery> deliveries = deliveriesOf(response);
        deliveries.stream().limit(loops).forEach(delivery -> onStarted(delivery.partition()));
        return new Taken(deliveries, response.otherFields().isTrue("take_ahead"));
      } catch (OttlaException e) {
        if (e.code().equals("closed")) {
          break;
        }
        if (!e.retriable()) {
          throw e;
        }
        delayNanos = retries.onFailure(e);
        request = takeRequest(id, finished, loops * wanted);
      } finally {
        runningPolls.decrementAndGet();
      }
    }
    return null;
  }

  /** Waits for up to the given time, and returns whether the worker is closed. */
  private boolean awaitClose(long timeoutNanos) {
    try {
      return closed.await(timeoutNanos, NANOSECONDS);
    } catch (InterruptedException e) {
      // Only application code interrupts here, and it meant a handler that has since returned.
      return closed.getCount() == 0;
    }
  }

  private List<Delivery> deliveriesOf(PageParser.Parsed response) {
    Fields fields = response.otherFields();
    List<Delivery> deliveries = new ArrayList<>();
    for (int i = 0; i < response.events().size(); i++) {
      ConsumerRecord event = response.events().get(i);
      int attempt = response.deliveries().get(i);
      Supplier<String> label =
          () ->
              "queue=%s topic=%s partition=%s offset=%s delivery=%s"
                  .formatted(
                      queue.name(), event.topic(), event.partition(), event.offset(), attempt);
      Duration duration = Duration.ofMillis(fields.number("lease_ms"));
      var lease = new Lease(queue, response.leases().get(i), duration, label);
      deliveries.add(new Delivery(event, attempt, lease, fields.count("time_limit_ms")));
    }
    return deliveries;
  }
}
