package io.ottla.security.oidc;

import io.ottla.security.authorization.Permissions;
import java.net.URI;
import java.util.Map;
import java.util.Optional;

/**
 * The settings of an identity provider. Immutable.
 *
 * @param issuer the provider's URL, exactly as its tokens name it
 * @param audience the name by which the provider's tokens mean this server
 * @param keys a file or URL with the provider's public keys (a JWK set); empty to ask the issuer
 *     for it (OpenID Connect Discovery 1.0)
 * @param claim the claim that lists what a caller is, such as {@code groups}
 * @param rights the rights of each value of that claim
 */
public record ProviderConfig(
    String issuer,
    String audience,
    Optional<String> keys,
    String claim,
    Map<String, Permissions> rights) {
  /** Checks the URL. */
  public ProviderConfig {
    URI uri = URI.create(issuer);
    if (uri.getHost() == null) {
      throw new IllegalArgumentException("an issuer is a URL, not " + issuer);
    }
    rights = Map.copyOf(rights);
  }
}
