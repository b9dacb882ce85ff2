package io.ottla.cluster.api;

import io.ottla.state.partition.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * The readers that wait for a partition of a cluster to grow. A reader waits for the partition and
 * not for a replica. Every apply on any replica and every change of leadership wakes it, and it
 * looks up the leader again. Thread-safe; no lock is held while readers are woken.
 *
 * <p>A waiter first registers, then looks for events, then waits. So it does not miss an append
 * between the look and the wait.
 */
public final class PartitionWaiters {
  private final ConcurrentHashMap<PartitionId, Set<Waiter>> waiting = new ConcurrentHashMap<>();
  private volatile boolean ended;

  /** Registers a waiter for these partitions; the caller closes it when done. */
  public Waiter register(Collection<PartitionId> partitions) {
    Waiter waiter = new Waiter(List.copyOf(partitions));
    for (PartitionId id : waiter.partitions) {
      waiting.compute(
          id,
          (key, waiters) -> {
            Set<Waiter> set = waiters == null ? ConcurrentHashMap.newKeySet() : waiters;
            set.add(waiter);
            return set;
          });
    }
    return waiter;
  }

  /** Wakes the readers that wait for this partition. Cheap if there are none. */
  public void wake(UUID topicId, int partition) {
    if (waiting.isEmpty()) {
      return;
    }
    Set<Waiter> waiters = waiting.get(new PartitionId(topicId, partition));
    if (waiters != null) {
      waiters.forEach(Waiter::wake);
    }
  }

  /** Wakes all readers, because the leadership or the topics have changed. */
  public void wakeAll() {
    for (Set<Waiter> waiters : new ArrayList<>(waiting.values())) {
      waiters.forEach(Waiter::wake);
    }
  }

  /**
   * Ends all current and future waits because the process stops: {@link Waiter#await} throws. No
   * thread is interrupted, since it could be in the middle of file I/O.
   */
  public void end() {
    ended = true;
    wakeAll();
  }

  /** A waiting reader. One thread waits; any thread may wake it. */
  public final class Waiter implements AutoCloseable {
    private final List<PartitionId> partitions;
    private volatile CountDownLatch latch = new CountDownLatch(1);

    private Waiter(List<PartitionId> partitions) {
      this.partitions = partitions;
    }

    /** Ends the current wait, or the next one if there is none. */
    public void wake() {
      latch.countDown();
    }

    /**
     * Waits until a wake-up since the last call, for at most {@code nanos}.
     *
     * @return false if the time ran out
     * @throws InterruptedException if the thread is interrupted or all waits have ended
     */
    public boolean await(long nanos) throws InterruptedException {
      boolean woken = !ended && latch.await(nanos, TimeUnit.NANOSECONDS);
      if (ended) {
        throw new InterruptedException("waits have ended");
      }
      if (woken) {
        latch = new CountDownLatch(1);
      }
      return woken;
    }

    @Override
    public void close() {
      for (PartitionId id : partitions) {
        waiting.computeIfPresent(
            id,
            (key, waiters) -> {
              waiters.remove(this);
              return waiters.isEmpty() ? null : waiters;
            });
      }
    }
  }

  /** Returns whether a reader waits for any of these partitions. */
  public boolean waitsForAny(Predicate<PartitionId> partitions) {
    return waiting.keySet().stream().anyMatch(partitions);
  }
}
