package io.ottla.platform.time;

/**
 * A stretch of guarded time that no process has watched, measured by the wall clock. Either the
 * server was off, or the wall clock was set. Immutable.
 *
 * @param fromMs the start; {@link Long#MIN_VALUE} if nothing before {@code toMs} was watched
 * @param toMs the end, exclusive
 * @param stoodMs the time for which the wall clock has confirmed the gap, in earlier processes
 * @param refuted whether the wall clock has gone back since; a refuted gap never counts
 */
public record Gap(long fromMs, long toMs, long stoodMs, boolean refuted) {
  /**
   * Returns the part of the gap that lies after this moment. The moment must not be so early that
   * the difference overflows.
   */
  long behindMs(long atMs) {
    return atMs >= toMs ? 0 : toMs - Math.max(fromMs, atMs);
  }

  /** Returns the length of the gap; {@link Long#MAX_VALUE} if it has no beginning. */
  long lengthMs() {
    return fromMs == Long.MIN_VALUE ? Long.MAX_VALUE : toMs - fromMs;
  }
}
