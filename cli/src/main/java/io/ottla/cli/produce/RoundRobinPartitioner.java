package io.ottla.cli.produce;

import java.util.function.LongSupplier;

/**
 * Assigns partitions and timestamps to keyless lines, switching to the next partition whenever the
 * millisecond clock has advanced. Not thread-safe.
 *
 * <p>Timestamps never decrease, and no timestamp occurs in two partitions. A reader that merges
 * partitions by timestamp, as {@code consume} does, therefore restores the input order.
 */
final class RoundRobinPartitioner {
  private final int partitionCount;
  private final LongSupplier clockMs;
  private int partition;
  private long timestampMs;

  RoundRobinPartitioner(int partitionCount, LongSupplier clockMs) {
    this.partitionCount = partitionCount;
    this.clockMs = clockMs;
    this.timestampMs = clockMs.getAsLong();
    this.partition = (int) Math.floorMod(timestampMs, (long) partitionCount);
  }

  /** Updates {@link #timestampMs} and {@link #partition} for the next line. */
  void advance() {
    long nowMs = clockMs.getAsLong();
    if (nowMs > timestampMs) {
      timestampMs = nowMs;
      partition = (partition + 1) % partitionCount;
    }
  }

  long timestampMs() {
    return timestampMs;
  }

  int partition() {
    return partition;
  }
}
