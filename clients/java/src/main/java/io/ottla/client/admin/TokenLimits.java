package io.ottla.client.admin;

import org.jspecify.annotations.Nullable;

/**
 * The amounts that the users of a token may use together; null for no limit. Immutable.
 *
 * @param requests the number of requests in a second, at least 1
 * @param receivedBytes the bytes that the server receives in a second, at least 1,024
 * @param sentBytes the bytes that the server sends in a second, at least 1,024
 * @param requestsAtOnce the number of requests that are open, streams included, at least 1
 */
public record TokenLimits(
    @Nullable Long requests,
    @Nullable Long receivedBytes,
    @Nullable Long sentBytes,
    @Nullable Long requestsAtOnce) {
  /** No limits. */
  public static final TokenLimits NONE = new TokenLimits(null, null, null, null);
}
