package io.ottla.replication.replica;

import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Assigns append timestamps on the leader. A timestamp is the current time, but no earlier than
 * that of any applied entry. An applied timestamp far in the future is attributed to a faulty clock
 * and ignored; otherwise all new entries would carry it until the clock caught up. Thread-safe.
 */
final class AppendTimes {
  private static final long MAX_CLOCK_SKEW_MS = 5 * 60 * 1000;

  private final InstantSource clock;
  private final AtomicLong appliedMs = new AtomicLong(Long.MIN_VALUE);

  AppendTimes(InstantSource clock) {
    this.clock = clock;
  }

  /** Records the timestamp of an applied entry. */
  void onApplied(long appendTimeMs) {
    appliedMs.accumulateAndGet(appendTimeMs, AppendTimes::monotonicTime);
  }

  /** Returns the timestamp for a new entry, in epoch milliseconds. */
  long next() {
    return monotonicTime(appliedMs.get(), clock.millis());
  }

  /**
   * Returns the later of the two times, ignoring {@code previousMs} if it is more than {@link
   * #MAX_CLOCK_SKEW_MS} ahead.
   */
  private static long monotonicTime(long previousMs, long timeMs) {
    return previousMs > timeMs && previousMs - MAX_CLOCK_SKEW_MS <= timeMs ? previousMs : timeMs;
  }
}
