package io.ottla.http.route;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ottla.access.right.Grant;
import io.ottla.access.right.Role;
import io.ottla.access.token.Secret;
import io.ottla.access.token.Token;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A token.
 *
 * @param token the secret text; only in the answer that creates the token
 */
record TokenJson(
    String name,
    String id,
    @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> token,
    Optional<String> role,
    List<String> grants,
    OptionalLong requestsPerSecond,
    OptionalLong receivedBytesPerSecond,
    OptionalLong sentBytesPerSecond,
    OptionalLong requestsAtOnce,
    Instant createdAt,
    Optional<Instant> expiresAt) {

  static TokenJson of(Token token, Optional<Secret> secret) {
    return new TokenJson(
        token.name(),
        token.id(),
        secret.map(Secret::reveal),
        token.rights().role().map(Role::text),
        token.rights().grants().stream().map(Grant::toString).toList(),
        token.limits().requests(),
        token.limits().receivedBytes(),
        token.limits().sentBytes(),
        token.limits().requestsAtOnce(),
        token.createdAt(),
        token.expiresAt());
  }
}
