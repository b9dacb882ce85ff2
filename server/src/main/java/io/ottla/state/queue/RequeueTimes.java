package io.ottla.state.queue;

import static io.ottla.state.queue.QueueState.NEVER;

import java.util.ArrayList;
import java.util.List;

/**
 * When jobs were made due at once, such as by a redrive. Their own due time may be 0, which does
 * not tell how long they have waited. Only ages depend on this. Not thread-safe.
 *
 * <p>The size is bounded: neighboring ranges are merged, with the later of their times. That can
 * only lower an age.
 */
final class RequeueTimes {
  private static final int MAX_RANGES = 16;

  /** The times, as the due times of the ranges. {@link QueueState} checkpoints it. */
  final PackedRangeSet ranges = new PackedRangeSet();

  /** Records that the jobs of some ranges, which are in offset order, are due from now on. */
  void add(List<DeliveryRange> jobs, long nowMs) {
    if (jobs.size() > MAX_RANGES) {
      put(jobs.getFirst().first(), jobs.getLast().end(), nowMs);
    } else {
      jobs.forEach(range -> put(range.first(), range.end(), nowMs));
    }
    List<DeliveryRange> all = ranges.within(0, NEVER, Integer.MAX_VALUE);
    while (all.size() > MAX_RANGES) {
      mergeClosestInTime(all);
      all = ranges.within(0, NEVER, Integer.MAX_VALUE);
    }
  }

  private void mergeClosestInTime(List<DeliveryRange> all) {
    int closest = 1;
    for (int i = 2; i < all.size(); i++) {
      closest = distanceMs(all, i) < distanceMs(all, closest) ? i : closest;
    }
    DeliveryRange lower = all.get(closest - 1);
    DeliveryRange upper = all.get(closest);
    put(lower.first(), upper.end(), Math.max(lower.dueMs(), upper.dueMs()));
  }

  private static long distanceMs(List<DeliveryRange> all, int index) {
    return Math.abs(all.get(index).dueMs() - all.get(index - 1).dueMs());
  }

  private void put(long first, long end, long timeMs) {
    ranges.remove(first, end);
    ranges.add(DeliveryRange.unleased(first, end, 0, timeMs));
  }

  /** Returns ranges that cover all offsets. Their due time is the recorded time, or else 0. */
  List<DeliveryRange> intervals() {
    List<DeliveryRange> intervals = new ArrayList<>(ranges.within(0, NEVER, MAX_RANGES));
    intervals.addAll(DeliveryRange.unleased(0, NEVER, 0, 0).without(intervals));
    return intervals;
  }
}
