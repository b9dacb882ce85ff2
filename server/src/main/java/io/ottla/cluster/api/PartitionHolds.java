package io.ottla.cluster.api;

import io.ottla.state.partition.PartitionId;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The partitions of a cluster whose records must stay, since a backup still reads them.
 * Thread-safe.
 *
 * <p>Retention and compaction ask before they remove records ({@link #beginRemoval}). A hold waits
 * for removals that have begun. So from the return of {@link #hold} to {@link #release}, no removal
 * is under way.
 */
public final class PartitionHolds {
  /** The number of holds of each partition. Guarded by this object. */
  private final Map<PartitionId, Integer> held = new HashMap<>();

  /** The number of removals under way in each partition. Guarded by this object. */
  private final Map<PartitionId, Integer> removing = new HashMap<>();

  /** The partitions that a backup on another node holds, and until when. Guarded by this object. */
  private Set<PartitionId> leased = Set.of();

  private long leasedUntilNanos;

  /**
   * Holds these partitions for another node, in place of those that it held before. Waits as {@link
   * #hold} does.
   */
  public synchronized void lease(Set<PartitionId> partitions, Duration longest)
      throws InterruptedException {
    leased = partitions;
    leasedUntilNanos = System.nanoTime() + longest.toNanos();
    while (!Collections.disjoint(partitions, removing.keySet())) {
      wait();
    }
  }

  /** Returns the partitions that this process holds. */
  public synchronized Set<PartitionId> held() {
    return Set.copyOf(held.keySet());
  }

  /** Holds the partitions, and waits until no removal is under way in any of them. */
  public synchronized void hold(Collection<PartitionId> partitions) throws InterruptedException {
    partitions.forEach(id -> held.merge(id, 1, Integer::sum));
    try {
      while (partitions.stream().anyMatch(removing::containsKey)) {
        wait();
      }
    } catch (InterruptedException e) {
      partitions.forEach(this::release);
      throw e;
    }
  }

  /** Ends one hold of the partition. */
  public synchronized void release(PartitionId partition) {
    less(held, partition);
  }

  /**
   * Returns whether records of the partition may be removed now. If so, {@link #endRemoval} must
   * follow once the outcome is known.
   */
  public synchronized boolean beginRemoval(PartitionId partition) {
    if (held.containsKey(partition)
        || (leased.contains(partition) && System.nanoTime() - leasedUntilNanos < 0)) {
      return false;
    }
    removing.merge(partition, 1, Integer::sum);
    return true;
  }

  /** Ends a removal that {@link #beginRemoval} has allowed. */
  public synchronized void endRemoval(PartitionId partition) {
    less(removing, partition);
    notifyAll();
  }

  private static void less(Map<PartitionId, Integer> counts, PartitionId partition) {
    counts.computeIfPresent(partition, (_, count) -> count == 1 ? null : count - 1);
  }
}
