package io.ottla.service.coordinator;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Detects a pause of the process from the delay of a timer, and starts a grace period after it.
 * Clients could not reach the server during the pause, so their sessions must not expire before
 * they have had time to send a request. Thread-safe; the monitor guards the mutable fields.
 */
final class PauseDetector {
  /** A shorter delay is not a pause. No session timeout is shorter than this. */
  private static final long MIN_PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

  /** The grace period is as long as the pause, but at most this. */
  private static final long MAX_GRACE_NANOS = Duration.ofSeconds(10).toNanos();

  /** The timer's interval shortly before a session expires. */
  private static final Duration PROBE_INTERVAL = Duration.ofMillis(250);

  private final LongSupplier nanoTime;
  private long dueNanos;
  private long graceEndNanos;

  PauseDetector(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.dueNanos = nanoTime.getAsLong();
    this.graceEndNanos = dueNanos;
  }

  /**
   * Returns how long the timer may sleep if the next session expires after the given time. A pause
   * that ends before the timer is due goes unnoticed. So the timer runs often as soon as a grace
   * period could last until that expiry.
   */
  static Duration maxSleep(Duration timeUntilExpiry) {
    Duration timeUntilProbing = timeUntilExpiry.minusNanos(MAX_GRACE_NANOS);
    return Collections.min(
        List.of(timeUntilExpiry, Collections.max(List.of(timeUntilProbing, PROBE_INTERVAL))));
  }

  /** Records that the timer has run, and that it runs again within the given time. */
  synchronized void onTimerRun(Duration maxDelay) {
    dueNanos = detectPause() + maxDelay.toNanos();
  }

  /** Returns whether the process has recently resumed, even if the timer has not run since. */
  synchronized boolean isInGracePeriod() {
    return detectPause() - graceEndNanos < 0;
  }

  /** Starts a grace period if the timer is overdue. Returns the current time. */
  private long detectPause() {
    long nowNanos = nanoTime.getAsLong();
    long delayNanos = nowNanos - dueNanos;
    if (delayNanos >= MIN_PAUSE_NANOS) {
      long endNanos = nowNanos + Math.min(delayNanos, MAX_GRACE_NANOS);
      graceEndNanos = endNanos - graceEndNanos > 0 ? endNanos : graceEndNanos;
      dueNanos = nowNanos;
    }
    return nowNanos;
  }
}
