package io.ottla.security.authentication;

import java.util.OptionalLong;

/**
 * The amounts that a caller may use in a second, and at once; empty for no limit. Immutable.
 *
 * @param requests the number of requests in a second, at least 1
 * @param receivedBytes the bytes of request bodies in a second, at least 1,024
 * @param sentBytes the bytes of answers in a second, at least 1,024
 * @param requestsAtOnce the number of requests under way, open streams included, at least 1
 */
public record RateLimits(
    OptionalLong requests,
    OptionalLong receivedBytes,
    OptionalLong sentBytes,
    OptionalLong requestsAtOnce) {
  /** No limits. */
  public static final RateLimits NONE =
      new RateLimits(OptionalLong.empty(), OptionalLong.empty(), OptionalLong.empty());

  private static final long LEAST_BYTES = 1024;

  /** Checks the bounds. */
  public RateLimits {
    check("requests", requests, 1);
    check("received bytes", receivedBytes, LEAST_BYTES);
    check("sent bytes", sentBytes, LEAST_BYTES);
    if (requestsAtOnce.isPresent() && requestsAtOnce.getAsLong() < 1) {
      throw new IllegalArgumentException("a limit of requests at once is at least 1");
    }
  }

  /** Creates limits of the amounts in a second alone. */
  public RateLimits(OptionalLong requests, OptionalLong receivedBytes, OptionalLong sentBytes) {
    this(requests, receivedBytes, sentBytes, OptionalLong.empty());
  }

  private static void check(String what, OptionalLong limit, long least) {
    if (limit.isPresent() && limit.getAsLong() < least) {
      throw new IllegalArgumentException(
          "a limit of "
              + what
              + " in a second is at least "
              + least
              + ", not "
              + limit.getAsLong());
    }
  }
}
