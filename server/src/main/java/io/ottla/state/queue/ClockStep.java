package io.ottla.state.queue;

import java.util.List;

/**
 * A step of the wall clock between two entries, and what it does to a queue. Immutable.
 *
 * <p>The wall clock has stepped if the two times of consecutive entries advance differently by a
 * second or more. A step back is at most the decrease of the wall-clock time, because the guarded
 * time can jump at startup.
 *
 * <p>If the wall clock is wrong when a delay is accepted, so is its due time. The same holds for a
 * job without a delay that had to line up behind an overdue one, and for a postponement by 0 ms.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A lease and a time limit keep their remaining length, and a requeued job or dead letter its
 *       age.
 *   <li>A due time is an instant, which no step moves. A job that needs no delay gets {@link
 *       QueueState#undelayedDueMs}, so that it stays due.
 * </ul>
 *
 * @param stepMs how far the clock has stepped; negative if it was set back
 * @param nowMs the wall-clock time after the step
 */
record ClockStep(long stepMs, long nowMs) {
  void applyTo(QueueState state, DueIndex index) {
    state.leased.replaceTimes(this::shift);
    for (PackedRangeSet ranges : List.of(state.retrying, state.suspects, state.dead)) {
      ranges.replaceAll(this::shiftExpiredLease);
    }
    if (state.scan != null && state.scan.isFair()) {
      state.scan.blocked.replaceAll(this::shiftExpiredLease);
    }
    if (!state.isLegacy) {
      state.dead.replaceAll(range -> range.withDueMs(shift(range.dueMs())));
    }
    if (!state.throttle.isNone()) {
      state.throttle.apply(this);
    }
    state.openedAtMs = shift(state.openedAtMs);
    for (RequeueTimes times : List.of(state.retryTimes, state.redriveTimes)) {
      times.ranges.replaceAll(range -> range.withDueMs(shift(range.dueMs())));
    }
    if (stepMs > 0) {
      return;
    }
    state.cursor.onClockSetBack(index, nowMs);
    state.activity.onClockSetBack(this);
  }

  /** Returns the time that is as far from now as the given one was. Keeps 0, which means none. */
  long shift(long timeMs) {
    return timeMs == 0 ? 0 : Math.max(1, timeMs + stepMs);
  }

  private DeliveryRange shiftExpiredLease(DeliveryRange range) {
    ExpiredLease lease = range.expiredLease();
    return range.withExpiredLease(new ExpiredLease(lease.id(), shift(lease.takenAtMs())));
  }
}
