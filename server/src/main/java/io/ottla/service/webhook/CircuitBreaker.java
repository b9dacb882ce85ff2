package io.ottla.service.webhook;

import io.ottla.service.webhook.WebhookClient.DeliveryAttempt;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Decides when one node may send requests to an endpoint. Thread-safe; all mutable fields are
 * guarded by {@code this}.
 *
 * <p>The breaker opens when the endpoint throttles a request or is repeatedly unavailable. While it
 * is open, only <em>probes</em> are sent: single requests, separated by a backoff. It closes when
 * the endpoint accepts or rejects a probe.
 *
 * <h2>Invariants</h2>
 *
 * Rejected events never open the breaker. No response shortens a wait that the endpoint asked for.
 * Any other wait is at most 30 seconds long.
 */
final class CircuitBreaker {
  static final int DOWN_AFTER_FAILURES = 20;
  private static final long MIN_BACKOFF_MS = 1000;
  private static final long MAX_BACKOFF_MS = 30_000;

  /** How long failures count if no request follows. Twice the longest default retry delay. */
  private static final long FAILURE_EXPIRY_MS = 7_200_000;

  private final LongSupplier monotonicMs;
  private boolean isOpen;
  private long consecutiveFailures;
  private long backoffMs;
  private long downSinceMs;
  private long lastFailureMs;
  private long nextProbeMs;
  private long throttledUntilMs;

  CircuitBreaker(LongSupplier monotonicMs) {
    this.monotonicMs = monotonicMs;
    this.throttledUntilMs = monotonicMs.getAsLong();
  }

  /**
   * Records the result of a request.
   *
   * @param isProbe whether the breaker was open when the request started
   */
  synchronized void record(DeliveryAttempt attempt, boolean isProbe) {
    switch (DeliveryOutcome.of(attempt)) {
      case ACCEPTED, REJECTED, GONE -> {
        if (isProbe || isDown()) {
          isOpen = false;
        }
        consecutiveFailures = 0;
      }
      case THROTTLED -> {
        consecutiveFailures = 0;
        open(isProbe);
        throttle(attempt.retryAfterMs() > 0 ? attempt.retryAfterMs() : backoffMs);
        nextProbeMs = throttledUntilMs;
      }
      case UNAVAILABLE -> {
        consecutiveFailures = hasRecentFailure() ? consecutiveFailures + 1 : 1;
        lastFailureMs = monotonicMs.getAsLong();
        if (consecutiveFailures == DOWN_AFTER_FAILURES) {
          downSinceMs = monotonicMs.getAsLong();
        }
        if (isProbe || isDown()) {
          open(isProbe);
        }
      }
    }
  }

  /** Requests that were already in flight when the breaker opened do not increase the backoff. */
  private void open(boolean isProbe) {
    if (!isOpen || isProbe) {
      backoffMs = isOpen ? Math.min(2 * backoffMs, MAX_BACKOFF_MS) : MIN_BACKOFF_MS;
      nextProbeMs = monotonicMs.getAsLong() + backoffMs;
      isOpen = true;
    }
  }

  /** Delays all requests by at least the given time from now. */
  synchronized void throttle(long delayMs) {
    throttledUntilMs = Math.max(throttledUntilMs, monotonicMs.getAsLong() + delayMs);
  }

  /** Returns the remainder of the wait that the endpoint asked for, or 0. */
  synchronized long throttledForMs() {
    return Math.max(0, throttledUntilMs - monotonicMs.getAsLong());
  }

  /** Returns the time until the next request may start, or 0 if it may start now. */
  synchronized long waitMs() {
    return Math.max(throttledForMs(), isOpen ? nextProbeMs - monotonicMs.getAsLong() : 0);
  }

  synchronized boolean isOpen() {
    return isOpen;
  }

  synchronized boolean isDown() {
    return consecutiveFailures >= DOWN_AFTER_FAILURES && hasRecentFailure();
  }

  private boolean hasRecentFailure() {
    return monotonicMs.getAsLong() - lastFailureMs < FAILURE_EXPIRY_MS;
  }

  /** Stops considering the endpoint down. An open breaker still waits for a probe. */
  synchronized void forgetFailures() {
    consecutiveFailures = 0;
  }

  /** Returns how long the endpoint has been down, or zero if it is not down. */
  synchronized Duration downtime() {
    return Duration.ofMillis(isDown() ? monotonicMs.getAsLong() - downSinceMs : 0);
  }
}
