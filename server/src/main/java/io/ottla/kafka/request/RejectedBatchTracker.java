package io.ottla.kafka.request;

import io.ottla.kafka.request.OldestBatchTracker.PartitionName;
import java.util.HashMap;
import java.util.Map;

/**
 * Detects sequence gaps caused by a retriable rejection of an earlier batch on the same connection.
 * The batches after the rejected one were already in flight, and only need to be retried as well.
 * An out-of-order error could instead be fatal to the producer in librdkafka before 2.3 (librdkafka
 * issue 4438). Thread-safe, but calls must be made in response order.
 *
 * <h2>Invariants</h2>
 *
 * This class affects only which error is returned for a batch that was not appended. One rejection
 * accounts for at most {@value #MAX_FOLLOWING_BATCHES} gaps, so a real gap is eventually reported.
 * Discarding state is always safe.
 */
public final class RejectedBatchTracker {
  /** An idempotent producer has at most five batches in flight per partition. */
  private static final int MAX_FOLLOWING_BATCHES = 4;

  /** Maximum number of tracked partitions. */
  private static final int MAX_PARTITIONS = 10_000;

  /** Number of in-flight batches that may still follow a rejected batch, by partition. */
  private final Map<PartitionName, Integer> expectedGaps = new HashMap<>();

  /** Records that a batch for an existing partition was rejected with a retriable error. */
  public synchronized void onRejected(PartitionName partition) {
    if (expectedGaps.size() == MAX_PARTITIONS) {
      expectedGaps.clear();
    }
    expectedGaps.put(partition, MAX_FOLLOWING_BATCHES);
  }

  /** Records that a batch was accepted, so that earlier rejections no longer account for gaps. */
  public synchronized void onAccepted(PartitionName partition) {
    expectedGaps.remove(partition);
  }

  /** Returns the number of tracked partitions. */
  public synchronized int partitionCount() {
    return expectedGaps.size();
  }

  /** Records a sequence gap, and returns whether an earlier rejection accounts for it. */
  public synchronized boolean consumeExpectedGap(PartitionName partition) {
    Integer remaining = expectedGaps.remove(partition);
    if (remaining != null && remaining > 1) {
      expectedGaps.put(partition, remaining - 1);
    }
    return remaining != null;
  }
}
