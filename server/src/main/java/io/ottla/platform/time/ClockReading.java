package io.ottla.platform.time;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * One moment by both clocks of a cluster. Immutable.
 *
 * @param guardedMs the time by the {@link GuardedClock}, for ages
 * @param wallMs the time by the wall clock, in epoch milliseconds, for due times and for users
 */
public record ClockReading(
    @JsonProperty("guarded_ms") long guardedMs, @JsonProperty("wall_ms") long wallMs) {
  /** A smaller deviation between the two clocks is drift or latency, and not a step. */
  public static final long MIN_STEP_MS = 1_000;

  /** Returns a reading in which both clocks agree. */
  public static ClockReading of(long timeMs) {
    return new ClockReading(timeMs, timeMs);
  }

  /**
   * Returns how far the wall clock has stepped since another reading, which is negative if it was
   * set back, and otherwise 0. A suspension of all nodes is a step forward.
   */
  public long stepMsSince(ClockReading other) {
    long stepMs = (wallMs - other.wallMs) - (guardedMs - other.guardedMs);
    return Math.abs(stepMs) < MIN_STEP_MS ? 0 : stepMs;
  }

  /** Converts a guarded time to the wall-clock time that is equally long ago at this reading. */
  public long toWallMs(long atGuardedMs) {
    return atGuardedMs + stepMsSince(of(atGuardedMs));
  }

  /** The inverse of {@link #toWallMs}. */
  public long toGuardedMs(long atWallMs) {
    return atWallMs - stepMsSince(of(atWallMs));
  }
}
