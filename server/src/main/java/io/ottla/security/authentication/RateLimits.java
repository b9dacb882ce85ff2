package io.ottla.security.authentication;

import java.util.OptionalLong;

/**
 * The rate and concurrency limits of a principal. An empty value means unlimited. Immutable.
 *
 * @param requests requests per second, at least 1
 * @param receivedBytes request body bytes per second, at least 1,024
 * @param sentBytes response bytes per second, at least 1,024
 * @param concurrentRequests requests in flight, including open streams, at least 1
 */
public record RateLimits(
    OptionalLong requests,
    OptionalLong receivedBytes,
    OptionalLong sentBytes,
    OptionalLong concurrentRequests) {
  /** No limits. */
  public static final RateLimits NONE =
      new RateLimits(OptionalLong.empty(), OptionalLong.empty(), OptionalLong.empty());

  private static final long MIN_BYTES_PER_SECOND = 1024;

  /**
   * Validates the limits.
   *
   * @throws IllegalArgumentException if a limit is below its minimum
   */
  public RateLimits {
    requireAtLeast("requests", requests, 1);
    requireAtLeast("received bytes", receivedBytes, MIN_BYTES_PER_SECOND);
    requireAtLeast("sent bytes", sentBytes, MIN_BYTES_PER_SECOND);
    if (concurrentRequests.isPresent() && concurrentRequests.getAsLong() < 1) {
      throw new IllegalArgumentException("the limit on concurrent requests must be at least 1");
    }
  }

  /** Creates rate limits without a concurrency limit. */
  public RateLimits(OptionalLong requests, OptionalLong receivedBytes, OptionalLong sentBytes) {
    this(requests, receivedBytes, sentBytes, OptionalLong.empty());
  }

  /** Returns these limits with at most the given number of concurrent requests. */
  public RateLimits withAtMostConcurrent(long max) {
    return new RateLimits(
        requests,
        receivedBytes,
        sentBytes,
        OptionalLong.of(Math.min(max, concurrentRequests.orElse(max))));
  }

  private static void requireAtLeast(String name, OptionalLong limit, long min) {
    if (limit.isPresent() && limit.getAsLong() < min) {
      throw new IllegalArgumentException(
          "the limit on "
              + name
              + " per second must be at least "
              + min
              + ", not "
              + limit.getAsLong());
    }
  }
}
