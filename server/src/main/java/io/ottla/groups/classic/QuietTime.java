package io.ottla.groups.classic;

/**
 * The time for which the first members of a group wait for company. So members that start together
 * get their partitions at once. One owner.
 */
final class QuietTime {
  /** The time that the first member waits, and each further one. */
  static final long QUIET_MS = 500;

  /** The longest time for which further members extend the wait. */
  static final long LONGEST_QUIET_MS = 3_000;

  private long untilMs;
  private long limitMs;

  /** Notes that a member joins. */
  void joins(boolean isFirst, long nowMs) {
    if (isFirst) {
      limitMs = nowMs + LONGEST_QUIET_MS;
    }
    if (isFirst || nowMs < untilMs) {
      untilMs = Math.min(nowMs + QUIET_MS, limitMs);
    }
  }

  /** Ends the wait at this time. */
  void endsAt(long timeMs) {
    untilMs = timeMs;
  }

  /** Returns the time until which the members wait. */
  long untilMs() {
    return untilMs;
  }
}
