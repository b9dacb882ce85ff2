package io.ottla.platform.time;

import java.util.List;

/**
 * The state of a {@link GuardedClock} that is persisted across restarts. Immutable.
 *
 * @param guardedMs the guarded clock's time when the state was captured
 * @param wallMs the wall-clock time at the same instant
 * @param gaps the gaps that are invalidated or not yet trusted, oldest first
 */
public record ClockHistory(long guardedMs, long wallMs, List<Gap> gaps) {
  public ClockHistory {
    gaps = List.copyOf(gaps);
  }
}
