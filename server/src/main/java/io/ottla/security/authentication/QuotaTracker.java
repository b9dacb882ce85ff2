package io.ottla.security.authentication;

import io.github.bucket4j.Bucket;
import io.github.bucket4j.TimeMeter;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Measures what one caller uses against its limits, over all its connections. Thread-safe.
 *
 * <p>Each limit is a bucket with the amount of one second, which fills continuously. Bytes are
 * counted when they have passed, so a bucket may owe some. Then the caller waits until it owes
 * nothing.
 */
public final class QuotaTracker {
  /** The meter of callers without limits. */
  public static final QuotaTracker UNLIMITED =
      new QuotaTracker(RateLimits.NONE, TimeMeter.SYSTEM_NANOTIME);

  private final Optional<Bucket> requests;
  private final Optional<Bucket> receivedBytes;
  private final Optional<Bucket> sentBytes;

  public QuotaTracker(RateLimits limits) {
    this(limits, TimeMeter.SYSTEM_NANOTIME);
  }

  QuotaTracker(RateLimits limits, TimeMeter time) {
    this.requests = bucket(limits.requests(), time);
    this.receivedBytes = bucket(limits.receivedBytes(), time);
    this.sentBytes = bucket(limits.sentBytes(), time);
  }

  private static Optional<Bucket> bucket(OptionalLong perSecond, TimeMeter time) {
    return perSecond.isEmpty()
        ? Optional.empty()
        : Optional.of(
            Bucket.builder()
                .addLimit(
                    limit ->
                        limit
                            .capacity(perSecond.getAsLong())
                            .refillGreedy(perSecond.getAsLong(), Duration.ofSeconds(1)))
                .withCustomTimePrecision(time)
                .build());
  }

  /** Counts a request. Returns the time after which it may come again; zero if it may go on. */
  public Duration request() {
    Duration wait = longer(owed(receivedBytes), owed(sentBytes));
    if (!wait.isZero() || requests.isEmpty()) {
      return wait;
    }
    return Duration.ofNanos(
        requests.get().tryConsumeAndReturnRemaining(1).getNanosToWaitForRefill());
  }

  private static Duration owed(Optional<Bucket> bucket) {
    return bucket.isEmpty()
        ? Duration.ZERO
        : Duration.ofNanos(bucket.get().estimateAbilityToConsume(1).getNanosToWaitForRefill());
  }

  private static Duration longer(Duration one, Duration other) {
    return one.compareTo(other) > 0 ? one : other;
  }

  /** Counts bytes of a body. Returns the time to wait before more are read. */
  public Duration received(long bytes) {
    return used(receivedBytes, bytes);
  }

  /** Counts bytes of an answer. Returns the time to wait before more are sent. */
  public Duration sent(long bytes) {
    return used(sentBytes, bytes);
  }

  private static Duration used(Optional<Bucket> bucket, long bytes) {
    return bucket.isEmpty() || bytes <= 0
        ? Duration.ZERO
        : Duration.ofNanos(bucket.get().consumeIgnoringRateLimits(bytes));
  }
}
