package io.ottla.state.queue;

import java.util.List;

/**
 * A step of the wall clock between two entries, and what it does to a queue. Immutable.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A lease and a time limit keep their remaining length.
 *   <li>A due time that a client has chosen stays the same wall-clock time until it has passed.
 *   <li>No job waits for a time that only the clock before a step back has produced: a due job
 *       stays due, and a retry keeps its remaining delay. If the due time in a job's record is in
 *       the future again, its next take defers it.
 * </ul>
 *
 * @param stepMs how far the clock has stepped; negative if it was set back
 * @param nowMs the wall-clock time after the step
 */
record ClockStep(long stepMs, long nowMs) {
  void applyTo(QueueState state, DueIndex index) {
    state.leased.replaceTimes(this::shift);
    if (stepMs > 0) {
      return;
    }
    state.cursor.onClockSetBack(index, nowMs);
    state.activity.onClockSetBack(this);
    for (PackedRangeSet retries : List.of(state.retrying, state.suspects)) {
      retries.replaceDueTimes(
          range ->
              state.expedited.overlaps(range.first(), range.end())
                  ? keepDue(range.dueMs())
                  : shift(range.dueMs()));
    }
    List<PackedRangeSet> waiting =
        state.scan == null
            ? List.of(state.untried)
            : List.of(state.untried, state.rescheduled, state.scan.blocked, state.scan.rescan);
    waiting.forEach(ranges -> ranges.replaceDueTimes(range -> keepDue(range.dueMs())));
  }

  /** Returns the time that is as far from now as the given one was. Keeps 0, which means none. */
  long shift(long timeMs) {
    return timeMs == 0 ? 0 : Math.max(1, timeMs + stepMs);
  }

  private long keepDue(long dueMs) {
    boolean wasDue = dueMs <= nowMs - stepMs;
    return wasDue ? Math.min(dueMs, nowMs) : dueMs;
  }
}
