package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a token to be created. Immutable.
 *
 * @param name the principal name, unique among tokens
 * @param role {@code admin}, {@code operator} or null
 * @param grants permissions on specific topics and groups, such as {@code produce:orders-*}
 * @param limits the token's quotas
 * @param lifetime the time until the token expires; null for no expiry
 */
@Experimental
public record NewToken(
    String name,
    @Nullable String role,
    List<String> grants,
    TokenLimits limits,
    @Nullable Duration lifetime) {
  /** Rejects a null name and copies the grants. */
  public NewToken {
    Objects.requireNonNull(name, "name");
    grants = List.copyOf(grants);
  }

  Request toRequest() {
    return Request.post("token")
        .field("name", name)
        .field("role", role)
        .field("grants", grants)
        .field("requests_per_second", limits.requests())
        .field("received_bytes_per_second", limits.receivedBytes())
        .field("sent_bytes_per_second", limits.sentBytes())
        .field("concurrent_requests", limits.concurrentRequests())
        .field("lifetime_ms", lifetime == null ? null : lifetime.toMillis());
  }
}
