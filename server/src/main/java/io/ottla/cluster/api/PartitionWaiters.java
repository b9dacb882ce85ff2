package io.ottla.cluster.api;

import io.ottla.platform.result.ServiceException;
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
import java.util.stream.Stream;

/**
 * The registry of readers that are waiting for new records in a cluster's partitions.
 *
 * <p>A waiter is tied to a partition rather than a replica. It is woken whenever any replica
 * applies an entry to the partition or leadership changes, and then looks up the leader again. To
 * avoid a lost wakeup, a reader must first register, then check for records, then wait.
 *
 * <p>Thread-safe. No lock is held while waiters are woken.
 */
public final class PartitionWaiters {
  private static final int PACER_COUNT = 256;

  private final ConcurrentHashMap<PartitionId, Set<Waiter>> waitersByPartition =
      new ConcurrentHashMap<>();
  private final List<LongPollPacer> pacers =
      Stream.generate(() -> new LongPollPacer(System::nanoTime, Thread::sleep))
          .limit(PACER_COUNT)
          .toList();
  private volatile boolean isShutDown;
  private volatile boolean isClosed;

  /**
   * Returns the pacer of a topic's long polls, which only a multi-node deployment needs. Few other
   * topics share it.
   */
  public LongPollPacer pacer(UUID topicId) {
    return pacers.get(Math.floorMod(topicId.hashCode(), PACER_COUNT));
  }

  /** Registers a waiter for the given partitions. The caller must close it. */
  public Waiter register(Collection<PartitionId> partitions) {
    Waiter waiter = new Waiter(List.copyOf(partitions));
    for (PartitionId id : waiter.partitions) {
      waitersByPartition.compute(
          id,
          (key, waiters) -> {
            Set<Waiter> set = waiters == null ? ConcurrentHashMap.newKeySet() : waiters;
            set.add(waiter);
            return set;
          });
    }
    return waiter;
  }

  /** Wakes the partition's waiters. Cheap if there are none. */
  public void wake(UUID topicId, int partition) {
    if (waitersByPartition.isEmpty()) {
      return;
    }
    Set<Waiter> waiters = waitersByPartition.get(new PartitionId(topicId, partition));
    if (waiters != null) {
      waiters.forEach(Waiter::wake);
    }
  }

  /** Wakes all waiters. Called when leadership or topic metadata changes. */
  public void wakeAll() {
    for (Set<Waiter> waiters : new ArrayList<>(waitersByPartition.values())) {
      waiters.forEach(Waiter::wake);
    }
  }

  /**
   * Makes all current and future calls to {@link Waiter#await} throw, for process shutdown. Threads
   * are not interrupted, because they could be in the middle of file I/O.
   */
  public void shutdown() {
    isShutDown = true;
    wakeAll();
  }

  /**
   * Wakes all waiters, and rejects their further waits, because the cluster has stopped for good.
   */
  public void close() {
    isClosed = true;
    wakeAll();
  }

  /** The registration of one reader. Only one thread may wait on it, but any thread may wake it. */
  public final class Waiter implements AutoCloseable {
    private final List<PartitionId> partitions;
    private volatile CountDownLatch latch = new CountDownLatch(1);

    private Waiter(List<PartitionId> partitions) {
      this.partitions = partitions;
    }

    /** Wakes the waiting thread. If none is waiting, the next wait returns immediately. */
    public void wake() {
      latch.countDown();
    }

    /**
     * Blocks until woken or timed out. Returns immediately if there was a wakeup since the last
     * call.
     *
     * @return false on timeout
     * @throws InterruptedException if the thread is interrupted or the registry is shut down
     * @throws ServiceException {@link ServingCluster#removedError} if it is closed
     */
    public boolean await(long timeoutNanos) throws InterruptedException {
      if (isClosed && !isShutDown) {
        throw ServingCluster.removedError().exception();
      }
      boolean woken = !isShutDown && latch.await(timeoutNanos, TimeUnit.NANOSECONDS);
      if (isShutDown) {
        throw new InterruptedException("the server is shutting down");
      }
      if (woken) {
        latch = new CountDownLatch(1);
      }
      return woken;
    }

    @Override
    public void close() {
      for (PartitionId id : partitions) {
        waitersByPartition.computeIfPresent(
            id,
            (key, waiters) -> {
              waiters.remove(this);
              return waiters.isEmpty() ? null : waiters;
            });
      }
    }
  }

  /** Returns whether any partition that matches the filter has a waiter. */
  public boolean hasWaiters(Predicate<PartitionId> filter) {
    return waitersByPartition.keySet().stream().anyMatch(filter);
  }
}
