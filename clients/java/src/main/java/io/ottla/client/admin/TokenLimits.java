package io.ottla.client.admin;

import io.ottla.client.Experimental;
import org.jspecify.annotations.Nullable;

/**
 * The quotas of a token, enforced across all its users. A null component means unlimited.
 * Immutable.
 *
 * @param requests requests per second, at least 1
 * @param receivedBytes bytes per second received by the server, at least 1,024
 * @param sentBytes bytes per second sent by the server, at least 1,024
 * @param concurrentRequests concurrent requests including streams, at least 1
 */
@Experimental
public record TokenLimits(
    @Nullable Long requests,
    @Nullable Long receivedBytes,
    @Nullable Long sentBytes,
    @Nullable Long concurrentRequests) {
  /** No limits. */
  public static final TokenLimits NONE = new TokenLimits(null, null, null, null);
}
