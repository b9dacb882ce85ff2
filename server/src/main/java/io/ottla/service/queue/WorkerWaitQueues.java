package io.ottla.service.queue;

import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.cluster.api.QueueQuery.Due;
import io.ottla.cluster.api.QueueSignals;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.time.ClockReading;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * FIFO queues of workers that are waiting for events. Thread-safe.
 *
 * <p>To avoid a thundering herd, only the worker at the head of a wait queue monitors the
 * partitions and the next due time. It reserves the events it is about to take and then wakes its
 * successor. Partitions with remote leaders are subject to a {@link RemotePollBackoff}.
 *
 * <p>A reservation is only a hint to other workers in this process. The replicated queue state
 * determines which worker gets an event.
 */
final class WorkerWaitQueues {
  /**
   * The maximum time between the head worker's checks, unless the cluster is idle. This covers the
   * wakeup that is missed if an entry commits after its proposer has stopped waiting.
   */
  private static final long MAX_POLL_INTERVAL_MS = 5000;

  /** The wait queues, keyed by queue id and requested partitions. Guarded by {@code this}. */
  private final Map<List<?>, LinkedHashSet<Waiter>> waitQueues = new HashMap<>();

  private final Map<QueueKey, Long> reservedCounts = new ConcurrentHashMap<>();
  private final RemotePollBackoff backoff = new RemotePollBackoff();

  /** The number of events that a worker is about to take from a partition. */
  record Reservation(QueuePartition partition, long eventCount) {}

  /**
   * When the head worker must query the partitions again if nothing wakes it.
   *
   * @param start the time of the last query, to which the delay refers
   */
  private record NextCheck(
      ServingCluster cluster, long startNanos, ClockReading start, long delayMs) {
    static NextCheck of(ServedQueue queue, Function<QueuePartition, Optional<Due>> dueEvents) {
      long startNanos = System.nanoTime();
      ClockReading start = queue.cluster().clock().now();
      // A partition that is unavailable, or whose due events cannot be reserved, is polled.
      long retryMs = queue.queue().settings().paused() ? Long.MAX_VALUE : MAX_POLL_INTERVAL_MS;
      long delayMs =
          queue.partitions().stream()
              .map(dueEvents)
              .mapToLong(due -> due.map(Due::untilDueMs).filter(ms -> ms > 0).orElse(retryMs))
              .reduce(Long.MAX_VALUE, Math::min);
      return new NextCheck(queue.cluster(), startNanos, start, delayMs);
    }

    /**
     * Blocks until the check is due, the clock has stepped, the waiter is woken or the deadline
     * passes.
     */
    void await(Waiter waiter, long deadlineNanos) throws InterruptedException {
      long remainingMs = delayMs;
      do {
        long sleepNanos =
            TimeUnit.MILLISECONDS.toNanos(Math.min(remainingMs, MAX_POLL_INTERVAL_MS));
        if (waiter.await(Math.min(sleepNanos, deadlineNanos - System.nanoTime()))) {
          return;
        }
        ClockReading now = cluster.clock().now();
        remainingMs = now.stepMsSince(start) == 0 ? delayMs - (now.wallMs() - start.wallMs()) : 0;
      } while (remainingMs > 0
          && deadlineNanos - System.nanoTime() > 0
          && cluster.stateTracker().isIdleSince(startNanos));
    }
  }

  /**
   * Wakes the head workers of the partition's queue. They are registered under the queue's id as if
   * it were a topic id.
   */
  static void wake(QueuePartition partition) {
    partition.cluster().waiters().wake(partition.queue().id(), 0);
  }

  /**
   * Reserves events in the first partition that has any due, scanning round-robin from {@code
   * startIndex}.
   *
   * @param excludeReserved whether to exclude events that other workers have reserved
   * @return null if no events are available or the queue is paused
   */
  @Nullable Reservation reserve(
      ServedQueue queue, int startIndex, int maxEvents, boolean excludeReserved) {
    var dueEvents = queue.batchedQuery(new QueueQuery.DueEvents(maxEvents));
    return reserve(queue, dueEvents, startIndex, maxEvents, excludeReserved);
  }

  private @Nullable Reservation reserve(
      ServedQueue queue,
      Function<QueuePartition, Optional<Due>> dueEvents,
      int startIndex,
      int maxEvents,
      boolean excludeReserved) {
    List<QueuePartition> partitions = queue.partitions();
    for (int i = 0; i < partitions.size() && !queue.queue().settings().paused(); i++) {
      QueuePartition partition =
          partitions.get(Math.floorMod((long) startIndex + i, partitions.size()));
      long reservedByOthers =
          excludeReserved ? reservedCounts.getOrDefault(partition.key(), 0L) : 0;
      Optional<Due> due =
          reservedByOthers == 0
              ? dueEvents.apply(partition)
              : partition.query(new QueueQuery.DueEvents(reservedByOthers + maxEvents));
      long available = due.map(Due::count).orElse(0L) - reservedByOthers;
      if (available > 0) {
        reservedCounts.merge(partition.key(), available, Long::sum);
        return new Reservation(partition, available);
      }
    }
    return null;
  }

  /** Records whether the take of a waiting worker has leased any of the reserved events. */
  void onTake(Reservation reservation, boolean hasLeasedEvents) {
    QueuePartition partition = reservation.partition();
    if (partition.group().hasRemoteLeader()) {
      backoff.onTake(partition.queue().id(), hasLeasedEvents, System.nanoTime());
    }
  }

  void release(Reservation reservation) {
    reservedCounts.computeIfPresent(
        reservation.partition().key(),
        (_, total) -> total == reservation.eventCount() ? null : total - reservation.eventCount());
    wake(reservation.partition());
  }

  /**
   * Joins the wait queue and blocks until events can be reserved.
   *
   * @param deadlineNanos the deadline on the {@link System#nanoTime} scale
   * @param cancelled completes to cancel the wait
   * @return null on timeout or cancellation, or if the queue was deleted or its partitions changed
   */
  @Nullable Reservation await(
      ServedQueue queue, int maxEvents, long deadlineNanos, CompletableFuture<?> cancelled)
      throws InterruptedException {
    List<?> key = waitQueueKey(queue);
    Waiter waiter = queue.cluster().waiters().register(List.of());
    try {
      var _ = cancelled.thenRun(waiter::wake);
      while (!enqueueAndCheckHead(key, waiter)) {
        if (cancelled.isDone() || !waiter.await(deadlineNanos - System.nanoTime())) {
          return null;
        }
      }
      return awaitDueEvents(queue, maxEvents, deadlineNanos, cancelled);
    } finally {
      dequeue(key, waiter);
    }
  }

  private @Nullable Reservation awaitDueEvents(
      ServedQueue queue, int maxEvents, long deadlineNanos, CompletableFuture<?> cancelled)
      throws InterruptedException {
    List<PartitionId> watched = new ArrayList<>(List.of(new PartitionId(queue.queue().id(), 0)));
    queue.partitions().forEach(partition -> watched.add(waiterId(partition)));
    try (Waiter waiter = queue.cluster().waiters().register(watched)) {
      var _ = cancelled.thenRun(waiter::wake);
      while (!cancelled.isDone() && deadlineNanos - System.nanoTime() > 0) {
        ServedQueue current = queue.refresh().orElse(null);
        if (current == null || !waitQueueKey(current).equals(waitQueueKey(queue))) {
          break;
        }
        Reservation reservation = reserveOrSleep(current, maxEvents, waiter, deadlineNanos);
        if (reservation != null) {
          return reservation;
        }
      }
      return null;
    }
  }

  /** Prefers the partitions that need no call to another node. Returns null after a sleep. */
  private @Nullable Reservation reserveOrSleep(
      ServedQueue queue, int maxEvents, Waiter waiter, long deadlineNanos)
      throws InterruptedException {
    if (queue.cluster().isMultiNode()) {
      ServedQueue local = queue.filtered(partition -> !partition.group().hasRemoteLeader());
      long nowNanos = System.nanoTime();
      long backoffNanos = backoff.remainingNanos(queue.queue().id(), nowNanos);
      // A wait must not end before it has polled the remote partitions.
      if (backoffNanos > 0 && deadlineNanos - nowNanos > 2 * RemotePollBackoff.INTERVAL_NANOS) {
        return pollOrSleep(local, maxEvents, waiter, nowNanos + backoffNanos);
      }
      Reservation reservation =
          reserve(local, ThreadLocalRandom.current().nextInt(), maxEvents, true);
      if (reservation != null) {
        return reservation;
      }
      backoff.onPoll(queue.queue().id(), nowNanos);
    }
    return pollOrSleep(queue, maxEvents, waiter, deadlineNanos);
  }

  private @Nullable Reservation pollOrSleep(
      ServedQueue queue, int maxEvents, Waiter waiter, long deadlineNanos)
      throws InterruptedException {
    // Compute the sleep time before reserving, so that an event that becomes due in between is
    // either reserved or ends the sleep. Both share one call to each remote leader.
    var dueEvents = queue.batchedQuery(new QueueQuery.DueEvents(maxEvents));
    NextCheck nextCheck = NextCheck.of(queue, dueEvents);
    Reservation reservation =
        reserve(queue, dueEvents, ThreadLocalRandom.current().nextInt(), maxEvents, true);
    if (reservation == null) {
      nextCheck.await(waiter, deadlineNanos);
    }
    return reservation;
  }

  /**
   * An append gives a scanned queue nothing to deliver, so it waits for its own changes. A remote
   * leader reports those only by partition.
   */
  private static PartitionId waiterId(QueuePartition partition) {
    return partition.queue().settings().isScanned() && !partition.cluster().isMultiNode()
        ? QueueSignals.waiterId(partition.key())
        : partition.id();
  }

  private static List<?> waitQueueKey(ServedQueue queue) {
    return List.of(
        queue.queue().id(),
        queue.queue().settings().isScanned(),
        queue.partitions().stream().map(QueuePartition::key).toList());
  }

  /** Adds the waiter to the wait queue if it is absent, and returns whether it is at the head. */
  private synchronized boolean enqueueAndCheckHead(List<?> key, Waiter waiter) {
    LinkedHashSet<Waiter> waitQueue = waitQueues.computeIfAbsent(key, _ -> new LinkedHashSet<>());
    waitQueue.add(waiter);
    return waitQueue.getFirst().equals(waiter);
  }

  private synchronized void dequeue(List<?> key, Waiter waiter) {
    LinkedHashSet<Waiter> waitQueue = waitQueues.get(key);
    waitQueue.remove(waiter);
    if (waitQueue.isEmpty()) {
      waitQueues.remove(key);
    } else {
      waitQueue.getFirst().wake();
    }
  }
}
