package io.ottla.cluster.api;

import io.ottla.state.partition.PartitionId;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Prevents the removal of records that an older node is still reading for a backup. Thread-safe.
 *
 * <p>Builds of feature level 1 back up a cluster by reading its partitions, and would not notice a
 * concurrent compaction. This class is needed for as long as upgrades from that level are
 * supported.
 *
 * <p>Retention and compaction call {@link #beginRemoval} before they remove records, and a new
 * lease waits for removals in progress.
 */
public final class PartitionHolds {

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
   * lease. Blocks until none of them has a removal in progress.
   */
  public synchronized void lease(Set<PartitionId> partitions, Duration duration)
      throws InterruptedException {
    leasedPartitions = partitions;
    leaseDeadlineNanos = System.nanoTime() + duration.toNanos();
    while (!Collections.disjoint(partitions, removalCounts.keySet())) {
      wait();
    }
  }

  /**
   * Tries to start removing records from the partition. On success, the caller must call {@link
   * #endRemoval} once the outcome is known.
   *
   * @return false if the partition is leased
   */
  public synchronized boolean beginRemoval(PartitionId partition) {
    if (leasedPartitions.contains(partition) && System.nanoTime() - leaseDeadlineNanos < 0) {
      return false;
    }
    removalCounts.merge(partition, 1, Integer::sum);
    return true;
  }

  /** Ends a removal that {@link #beginRemoval} has allowed. */
  public synchronized void endRemoval(PartitionId partition) {
    removalCounts.computeIfPresent(partition, (_, count) -> count == 1 ? null : count - 1);
    notifyAll();
  }
}
