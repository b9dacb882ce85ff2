package io.ottla.security.oidc;

import io.ottla.security.authorization.Permissions;
import java.net.URI;
import java.util.Map;
import java.util.Optional;

/**
 * The configuration of an identity provider. Immutable.
 *
 * @param issuer the provider's URL, exactly as it appears in the {@code iss} claim
 * @param audience the value of the {@code aud} claim that identifies this server
 * @param jwksLocation the file or URL of the provider's public keys (a JWK set); empty to discover
 *     it from the issuer (OpenID Connect Discovery 1.0)
 * @param claim the claim whose values are mapped to permissions, such as {@code groups}
 * @param permissions the permissions for each value of that claim
 */
public record ProviderConfig(
    String issuer,
    String audience,
    Optional<String> jwksLocation,
    String claim,
    Map<String, Permissions> permissions) {
  /**
   * Validates the issuer.
   *
   * @throws IllegalArgumentException if it is not a URL with a host
   */
  public ProviderConfig {
    URI uri = URI.create(issuer);
    if (uri.getHost() == null) {
      throw new IllegalArgumentException("the issuer must be a URL, not " + issuer);
    }
    permissions = Map.copyOf(permissions);
  }
}
