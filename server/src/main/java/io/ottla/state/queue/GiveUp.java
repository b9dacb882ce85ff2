package io.ottla.state.queue;

import io.ottla.platform.codec.Kind;
import java.util.List;

/**
 * Removes the unfinished jobs and dead letters at the offsets {@code [first, end)} from all queues
 * of a partition, because their events are lost, and counts them as expired. The partition no
 * longer takes a retry of those events for a duplicate. Its key has the source id 0. Applying it
 * twice is harmless. Immutable.
 *
 * @param timeMs when the loss occurs, in epoch milliseconds, if that is after the entry's append
 *     time, as in a restore; otherwise 0
 */
@Kind(10)
public record GiveUp(long first, long end, long timeMs) implements QueueCommand {
  public GiveUp {
    if (first < 0 || first >= end) {
      throw new IllegalArgumentException("invalid range of lost events: " + first + " to " + end);
    }
  }

  /** The caller must then remove these offsets from the index. */
  void applyTo(QueueState state, DueIndex index, long nowMs) {
    long count = state.removeWithin(index, first, end);
    if (count > 0) {
      state.expired += count;
      state.outcomes.record(JobOutcome.UNKNOWN, List.of(DeliveryRange.unleased(first, end, 0, 0)));
      state.lastLossMs = Math.max(timeMs, nowMs);
    }
  }
}
