package io.ottla.replication.api;

import java.time.Duration;

/**
 * The time within which deleted records leave all files, and the intervals that follow from it.
 * Immutable.
 *
 * @param duration a positive duration
 */
public record ErasureDeadline(Duration duration) {
  public static final ErasureDeadline DEFAULT = new ErasureDeadline(Duration.ofDays(1));

  private static final Duration MAX_CHECK_INTERVAL = Duration.ofMinutes(1);

  public ErasureDeadline {
    if (!duration.isPositive()) {
      throw new IllegalArgumentException("the erasure deadline must be positive: " + duration);
    }
  }

  /** Returns the maximum interval of the periodic tasks that erasure depends on. */
  public Duration checkInterval() {
    Duration interval = duration.dividedBy(16);
    return interval.compareTo(MAX_CHECK_INTERVAL) < 0 ? interval : MAX_CHECK_INTERVAL;
  }

  /** Returns how long a roll or rewrite may be deferred, so that it covers many deletions. */
  public long deferralMs() {
    return duration.toMillis() / 4;
  }

  /** Returns how long a large checkpoint may be deferred. A deletion takes two of them. */
  public Duration checkpointDeferral() {
    return duration.dividedBy(8);
  }

  /** Returns the age up to which journal entries are retained for a lagging follower. */
  public long lagRetentionMs() {
    return duration.toMillis() * 3 / 4;
  }

  /** Returns how long obsolete files are retained for a backup that is uploading them. */
  public Duration uploadRetention() {
    return duration.dividedBy(16);
  }

  /** Returns by how much an erasure that has been pending this long is late, or zero. */
  public Duration overdue(long pendingMs) {
    return pendingMs > duration.toMillis()
        ? Duration.ofMillis(pendingMs).minus(duration)
        : Duration.ZERO;
  }
}
