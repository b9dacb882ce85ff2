package io.ottla.platform.time;

/**
 * An interval of {@link GuardedClock} time that was measured only by the wall clock, not by a
 * running process. Either the server was down or the wall clock was adjusted. Immutable.
 *
 * @param fromMs the start, or {@link Long#MIN_VALUE} if there is no history before {@code toMs}
 * @param toMs the end, exclusive
 * @param confirmedMs how long earlier processes have run since the gap without the wall clock
 *     moving backwards
 * @param invalidated whether the wall clock has since moved backwards, in which case the gap never
 *     counts towards an age
 */
public record Gap(long fromMs, long toMs, long confirmedMs, boolean invalidated) {
  /** Returns the unconfirmed gap of all time before {@code toMs}, of which there is no history. */
  public static Gap before(long toMs) {
    return new Gap(Long.MIN_VALUE, toMs, 0, false);
  }

  /**
   * Returns the length of the part of the gap after {@code atMs}, which must not be so early that
   * the difference overflows.
   */
  long lengthAfterMs(long atMs) {
    return atMs >= toMs ? 0 : toMs - Math.max(fromMs, atMs);
  }

  /** Returns the length of the gap, or {@link Long#MAX_VALUE} if its start is unbounded. */
  long lengthMs() {
    return fromMs == Long.MIN_VALUE ? Long.MAX_VALUE : toMs - fromMs;
  }
}
