package io.ottla.replication.replica;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Tracks whether a replica has applied everything that its leader had at some time in the last ten
 * seconds. As with Kafka's {@code replica.lag.time.max.ms}, a follower that keeps pace under load
 * is caught up, and one that has lost contact is not. Thread-safe; the monitor guards all fields.
 *
 * <p>All times are {@link System#nanoTime} readings.
 */
final class CatchUpTracker {
  static final Duration MAX_LAG = Duration.ofSeconds(10);

  private static final long NO_TARGET = Long.MAX_VALUE;

  /** The leader's last index at {@link #targetNanos}, until the replica has applied it. */
  private long targetIndex = NO_TARGET;

  private long targetNanos;
  private boolean hasCaughtUp;
  private long caughtUpNanos;
  private OptionalLong contactNanos = OptionalLong.empty();

  /** Records the last index of a leader, which may be the replica itself. */
  synchronized void onLeaderContact(long leaderLastIndex, long appliedIndex, long nowNanos) {
    contactNanos = OptionalLong.of(nowNanos);
    advance(appliedIndex);
    // A lower index replaces the target, because a new leader may have truncated entries.
    if (leaderLastIndex <= targetIndex) {
      targetIndex = leaderLastIndex;
      targetNanos = nowNanos;
    }
  }

  synchronized boolean isCaughtUp(long appliedIndex, long nowNanos) {
    advance(appliedIndex);
    return hasCaughtUp && nowNanos - caughtUpNanos <= MAX_LAG.toNanos();
  }

  /** Returns the time since the last {@link #onLeaderContact}, or empty if there was none. */
  synchronized Optional<Duration> sinceContact(long nowNanos) {
    return contactNanos.stream().mapToObj(nanos -> Duration.ofNanos(nowNanos - nanos)).findAny();
  }

  private void advance(long appliedIndex) {
    if (appliedIndex >= targetIndex) {
      hasCaughtUp = true;
      caughtUpNanos = targetNanos;
      targetIndex = NO_TARGET;
    }
  }
}
