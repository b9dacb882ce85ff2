package io.ottla.platform.time;

import java.util.List;

/**
 * The state of a guarded clock, saved for the next process. Immutable.
 *
 * @param guardedMs the guarded time
 * @param wallMs the time of the wall clock at the same moment
 * @param gaps the gaps that are not believed yet or are refuted, oldest first
 */
public record ClockHistory(long guardedMs, long wallMs, List<Gap> gaps) {
  public ClockHistory {
    gaps = List.copyOf(gaps);
  }
}
