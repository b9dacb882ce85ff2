package io.ottla.service.queue;

import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.QueueQuery;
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
import org.jspecify.annotations.Nullable;

/**
 * The lines in which workers wait for events. Only the first in a line watches the partitions and
 * the clock. It reserves what it is about to take, and lets the next one in. So an event wakes one
 * worker, and not a thousand. Thread-safe.
 *
 * <p>A reservation is only a hint to other workers here. The replicated state decides.
 */
final class WorkerWaitQueues {
  /** The longest sleep of the first in line, in case an entry commits after its sender has left. */
  private static final long LOOK_EVERY_MS = 5000;

  /** The lines by the queue and the partitions that their workers want. Guarded by this object. */
  private final Map<List<?>, LinkedHashSet<Waiter>> lines = new HashMap<>();

  private final Map<QueueKey, Long> reserved = new ConcurrentHashMap<>();

  /** Events of a partition that a worker is about to take. */
  record Reservation(QueuePartition partition, long events) {}

  /** Has the first workers of a queue look again. They watch its id as if it were a topic's. */
  static void wake(QueuePartition partition) {
    partition.cluster().waiters().wake(partition.queue().id(), 0);
  }

  /**
   * Reserves events in the first partition that has some, from the one with this index on.
   *
   * @param isPolite whether to leave the events alone that others have reserved
   */
  @Nullable Reservation reserve(ServedQueue queue, int index, int maxEvents, boolean isPolite) {
    List<QueuePartition> all = queue.partitions();
    var unreserved = queue.look(new QueueQuery.DueEvents(maxEvents));
    for (int i = 0; i < all.size() && !queue.queue().settings().paused(); i++) {
      QueuePartition partition = all.get(Math.floorMod((long) index + i, all.size()));
      long others = isPolite ? reserved.getOrDefault(partition.key(), 0L) : 0;
      Optional<Long> due =
          others == 0
              ? unreserved.apply(partition)
              : partition.look(new QueueQuery.DueEvents(others + maxEvents));
      long free = due.orElse(0L) - others;
      if (free > 0) {
        reserved.merge(partition.key(), free, Long::sum);
        return new Reservation(partition, free);
      }
    }
    return null;
  }

  void free(Reservation done) {
    reserved.computeIfPresent(
        done.partition().key(), (_, all) -> all == done.events() ? null : all - done.events());
    wake(done.partition());
  }

  /**
   * Waits in line for a reservation.
   *
   * @param ended completes if the worker waits no longer
   * @return null if the wait is over, or if the queue's partitions have changed
   */
  @Nullable Reservation await(
      ServedQueue queue, int maxEvents, long deadlineNanos, CompletableFuture<?> ended)
      throws InterruptedException {
    List<?> keys = keysOf(queue);
    Waiter turn = queue.cluster().waiters().register(List.of());
    try {
      var _ = ended.thenRun(turn::wake);
      while (!isFirst(keys, turn)) {
        if (ended.isDone() || !turn.await(deadlineNanos - System.nanoTime())) {
          return null;
        }
      }
      return watch(queue, maxEvents, deadlineNanos, ended);
    } finally {
      leave(keys, turn);
    }
  }

  private @Nullable Reservation watch(
      ServedQueue queue, int maxEvents, long deadlineNanos, CompletableFuture<?> ended)
      throws InterruptedException {
    List<PartitionId> watched = new ArrayList<>(List.of(new PartitionId(queue.queue().id(), 0)));
    queue.partitions().forEach(partition -> watched.add(partition.id()));
    try (Waiter waiter = queue.cluster().waiters().register(watched)) {
      var _ = ended.thenRun(waiter::wake);
      while (!ended.isDone() && deadlineNanos - System.nanoTime() > 0) {
        ServedQueue now = queue.current().orElse(null);
        if (now == null || !keysOf(now).equals(keysOf(queue))) {
          break;
        }
        // In this order, an event that becomes due meanwhile is either reserved or ends the sleep.
        long sleepMs =
            now.partitions().stream()
                .map(now.look(new QueueQuery.UntilDueMs()))
                .flatMap(Optional::stream)
                .filter(ms -> ms > 0)
                .reduce(LOOK_EVERY_MS, Math::min);
        Reservation found = reserve(now, ThreadLocalRandom.current().nextInt(), maxEvents, true);
        if (found != null) {
          return found;
        }
        waiter.await(Math.min(sleepMs * 1_000_000, deadlineNanos - System.nanoTime()));
      }
      return null;
    }
  }

  private static List<?> keysOf(ServedQueue queue) {
    return List.of(
        queue.queue().id(), queue.partitions().stream().map(QueuePartition::key).toList());
  }

  /** Joins the line, unless the worker is in it already. */
  private synchronized boolean isFirst(List<?> keys, Waiter turn) {
    LinkedHashSet<Waiter> line = lines.computeIfAbsent(keys, _ -> new LinkedHashSet<>());
    line.add(turn);
    return line.getFirst().equals(turn);
  }

  private synchronized void leave(List<?> keys, Waiter turn) {
    LinkedHashSet<Waiter> line = lines.get(keys);
    line.remove(turn);
    if (line.isEmpty()) {
      lines.remove(keys);
    } else {
      line.getFirst().wake();
    }
  }
}
