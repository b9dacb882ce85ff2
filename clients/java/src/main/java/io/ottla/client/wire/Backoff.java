package io.ottla.client.wire;

import io.ottla.client.Internal;
import io.ottla.client.OttlaException;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Exponential retry backoff. The delay doubles with each failure, up to a maximum. Random jitter of
 * up to 20% is subtracted so that clients do not retry in lockstep. Immutable.
 *
 * @param initial the delay before the first retry
 * @param max the maximum delay
 */
@Internal
public record Backoff(Duration initial, Duration max) {
  public static final Backoff DEFAULT = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(1));

  /** Returns the delay after the given number of failures, which must be at least 1. */
  public long delayNanos(int failures) {
    double uncapped = (double) initial.toNanos() * Math.pow(2, Math.min(failures - 1, 40));
    double nanos = Math.min(uncapped, (double) max.toNanos());
    return (long) (nanos * (1 - ThreadLocalRandom.current().nextDouble() / 5));
  }

  /**
   * Returns the backoff delay or the {@code Retry-After} of a retriable failure, whichever is
   * longer.
   */
  public long delayNanos(int failures, OttlaException failure) {
    long requestedNanos =
        failure.retriable() && failure.attributes().get(Response.RETRY_AFTER_MS) instanceof Long ms
            ? Duration.ofMillis(ms).toNanos()
            : 0;
    return Math.max(delayNanos(failures), requestedNanos);
  }
}
