package io.ottla.security.authentication;

import io.github.bucket4j.Bucket;
import io.github.bucket4j.TimeMeter;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Tracks one principal's usage against its {@link RateLimits}, across all of its connections.
 * Thread-safe.
 *
 * <p>Each rate limit is a token bucket that holds one second's allowance and refills continuously.
 * Bytes are charged after they have been transferred, so a bucket's balance can become negative.
 * The principal is then throttled until the balance has recovered.
 */
public final class QuotaTracker {
  /** The tracker for principals without limits. It never throttles. */
  public static final QuotaTracker UNLIMITED =
      new QuotaTracker(RateLimits.NONE, TimeMeter.SYSTEM_NANOTIME);

  /** Bucket4j refills at most one token per nanosecond, so higher rates are capped. */
  private static final long MAX_REFILL_PER_SECOND = 1_000_000_000;

  private final Optional<Bucket> requests;
  private final Optional<Bucket> receivedBytes;
  private final Optional<Bucket> sentBytes;

  public QuotaTracker(RateLimits limits) {
    this(limits, TimeMeter.SYSTEM_NANOTIME);
  }

  QuotaTracker(RateLimits limits, TimeMeter timeMeter) {
    this.requests = newBucket(limits.requests(), timeMeter);
    this.receivedBytes = newBucket(limits.receivedBytes(), timeMeter);
    this.sentBytes = newBucket(limits.sentBytes(), timeMeter);
  }

  private static Optional<Bucket> newBucket(OptionalLong perSecond, TimeMeter timeMeter) {
    return perSecond.isEmpty()
        ? Optional.empty()
        : Optional.of(
            Bucket.builder()
                .addLimit(limit ->
                    limit
                        .capacity(perSecond.getAsLong())
                        .refillGreedy(
                            Math.min(perSecond.getAsLong(), MAX_REFILL_PER_SECOND),
                            Duration.ofSeconds(1)))
                .withCustomTimePrecision(timeMeter)
                .build());
  }

  /**
   * Charges one request, unless a quota is exhausted. Does not block.
   *
   * @return zero if the request may proceed, otherwise how long the client should wait before
   *     retrying
   */
  public Duration tryAcquireRequest() {
    Duration throttleTime = max(timeUntilAvailable(receivedBytes), timeUntilAvailable(sentBytes));
    if (!throttleTime.isZero() || requests.isEmpty()) {
      return throttleTime;
    }
    return Duration.ofNanos(
        requests.get().tryConsumeAndReturnRemaining(1).getNanosToWaitForRefill());
  }

  private static Duration timeUntilAvailable(Optional<Bucket> bucket) {
    return bucket.isEmpty()
        ? Duration.ZERO
        : Duration.ofNanos(bucket.get().estimateAbilityToConsume(1).getNanosToWaitForRefill());
  }

  private static Duration max(Duration first, Duration second) {
    return first.compareTo(second) > 0 ? first : second;
  }

  /** Records bytes of a request body, and returns how long to wait before reading more. */
  public Duration recordReceived(long bytes) {
    return consume(receivedBytes, bytes);
  }

  /** Records bytes of a response, and returns how long to wait before sending more. */
  public Duration recordSent(long bytes) {
    return consume(sentBytes, bytes);
  }

  private static Duration consume(Optional<Bucket> bucket, long bytes) {
    return bucket.isEmpty() || bytes <= 0
        ? Duration.ZERO
        : Duration.ofNanos(bucket.get().consumeIgnoringRateLimits(bytes));
  }
}
