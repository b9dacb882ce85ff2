package io.ottla.cluster.api;

import io.ottla.state.partition.PartitionId;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Prevents the removal of records from partitions that a backup is still reading. Thread-safe.
 *
 * <p>Retention and compaction call {@link #beginRemoval} before they remove records, and a new hold
 * waits for removals in progress. No removal therefore runs between the return of {@link #hold} and
 * the matching {@link #release}.
 */
public final class PartitionHolds {
  /** The number of holds on each partition. Guarded by {@code this}. */
  private final Map<PartitionId, Integer> holdCounts = new HashMap<>();

  /** The number of removals in progress in each partition. Guarded by {@code this}. */
  private final Map<PartitionId, Integer> removalCounts = new HashMap<>();

  /**
   * The partitions held for a backup on another node until the lease expires. Guarded by {@code
   * this}.
   */
  private Set<PartitionId> leasedPartitions = Set.of();

  private long leaseDeadlineNanos;

  /**
   * Holds the partitions on behalf of another node for the given duration, replacing the previous
   * lease. Blocks like {@link #hold}.
   */
  public synchronized void lease(Set<PartitionId> partitions, Duration duration)
      throws InterruptedException {
    leasedPartitions = partitions;
    leaseDeadlineNanos = System.nanoTime() + duration.toNanos();
    while (!Collections.disjoint(partitions, removalCounts.keySet())) {
      wait();
    }
  }

  /** Returns the partitions held by this process, not counting leases. */
  public synchronized Set<PartitionId> heldPartitions() {
    return Set.copyOf(holdCounts.keySet());
  }

  /**
   * Acquires a hold on each partition, and blocks until none of them has a removal in progress.
   *
   * @throws InterruptedException if interrupted, in which case the holds are released
   */
  public synchronized void hold(Collection<PartitionId> partitions) throws InterruptedException {
    partitions.forEach(id -> holdCounts.merge(id, 1, Integer::sum));
    try {
      while (partitions.stream().anyMatch(removalCounts::containsKey)) {
        wait();
      }
    } catch (InterruptedException e) {
      partitions.forEach(this::release);
      throw e;
    }
  }

  /** Releases one hold on the partition. */
  public synchronized void release(PartitionId partition) {
    decrement(holdCounts, partition);
  }

  /**
   * Tries to start removing records from the partition. On success, the caller must call {@link
   * #endRemoval} once the outcome is known.
   *
   * @return false if the partition is held or leased
   */
  public synchronized boolean beginRemoval(PartitionId partition) {
    if (holdCounts.containsKey(partition)
        || (leasedPartitions.contains(partition) && System.nanoTime() - leaseDeadlineNanos < 0)) {
      return false;
    }
    removalCounts.merge(partition, 1, Integer::sum);
    return true;
  }

  /** Ends a removal that {@link #beginRemoval} has allowed. */
  public synchronized void endRemoval(PartitionId partition) {
    decrement(removalCounts, partition);
    notifyAll();
  }

  private static void decrement(Map<PartitionId, Integer> counts, PartitionId partition) {
    counts.computeIfPresent(partition, (_, count) -> count == 1 ? null : count - 1);
  }
}
