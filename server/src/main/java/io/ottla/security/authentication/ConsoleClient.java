package io.ottla.security.authentication;

import java.net.URI;
import java.util.Optional;

/**
 * The public OAuth client as which the console signs users in at an identity provider. Immutable.
 *
 * @param scope the space-separated scopes to request
 * @param audience the {@code audience} parameter to request, if the provider needs one
 * @param tokenEndpoint empty unless the server has read the provider's discovery document
 */
public record ConsoleClient(
    String issuer,
    String id,
    String scope,
    Optional<String> audience,
    Optional<URI> tokenEndpoint) {
  /** Returns a copy with the given token endpoint. */
  public ConsoleClient withTokenEndpoint(Optional<URI> endpoint) {
    return new ConsoleClient(issuer, id, scope, audience, endpoint);
  }
}
