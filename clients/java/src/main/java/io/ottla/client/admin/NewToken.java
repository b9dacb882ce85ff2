package io.ottla.client.admin;

import io.ottla.client.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a token to be created. Immutable.
 *
 * @param name the name of the token's user, unique among the tokens
 * @param role {@code admin}, {@code operator} or null
 * @param grants rights on some topics and groups, such as {@code produce:orders-*}
 * @param limits what the token's users may use
 * @param lifetime the time after which the token expires; null for never
 */
public record NewToken(
    String name,
    @Nullable String role,
    List<String> grants,
    TokenLimits limits,
    @Nullable Duration lifetime) {
  /** Checks that there is a name. */
  public NewToken {
    Objects.requireNonNull(name, "name");
    grants = List.copyOf(grants);
  }

  Request request() {
    return Request.post("token")
        .field("name", name)
        .field("role", role)
        .field("grants", grants)
        .field("requests_per_second", limits.requests())
        .field("received_bytes_per_second", limits.receivedBytes())
        .field("sent_bytes_per_second", limits.sentBytes())
        .field("requests_at_once", limits.requestsAtOnce())
        .field("lifetime_seconds", lifetime == null ? null : lifetime.toSeconds());
  }
}
