package io.ottla.cluster.maintenance;

import io.ottla.state.partition.PartitionId;
import java.util.Optional;

/**
 * How far the replicas of one broker have been scrubbed. Times are in epoch milliseconds on the
 * cluster's clock. Immutable.
 *
 * @param completedAtMs when the last complete pass ended, or else when the broker was first seen
 * @param nextPassAtMs the earliest start of the next pass
 * @param position where the running pass continues; empty between passes
 */
record ScrubProgress(long completedAtMs, long nextPassAtMs, Optional<Position> position) {
  /**
   * A segment of a pass, which visits the partitions in the order of their ids.
   *
   * @param hasSkipped whether the pass has skipped a partition that could not be read
   */
  record Position(PartitionId partition, long segmentBaseOffset, boolean hasSkipped) {}

  ScrubProgress at(Position newPosition) {
    return new ScrubProgress(completedAtMs, nextPassAtMs, Optional.of(newPosition));
  }
}
