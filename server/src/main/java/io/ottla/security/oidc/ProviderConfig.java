package io.ottla.security.oidc;

import io.ottla.security.authentication.ConsoleClient;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.tls.HostNames;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The configuration of an identity provider. Immutable.
 *
 * @param issuer the provider's URL, exactly as it appears in the {@code iss} claim
 * @param audiences the values of the {@code aud} claim that identify this server
 * @param jwksLocation the file or URL of the provider's public keys (a JWK set); empty to discover
 *     it from the issuer (OpenID Connect Discovery 1.0)
 * @param authorities the CAs that are trusted for loading those keys; empty for those of the JVM
 * @param claim the claim whose values are mapped to permissions, such as {@code groups} or the path
 *     {@code realm_access.roles}
 * @param permissions the permissions for each value of that claim
 * @param limits the limits of each subject
 * @param consoleClient empty if the console does not sign in through this provider
 */
public record ProviderConfig(
    String issuer,
    List<String> audiences,
    Optional<String> jwksLocation,
    List<X509Certificate> authorities,
    String claim,
    Map<String, Permissions> permissions,
    RateLimits limits,
    Optional<ConsoleClient> consoleClient) {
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
    audiences = List.copyOf(audiences);
    authorities = List.copyOf(authorities);
    permissions = Map.copyOf(permissions);
  }

  /**
   * Returns whether keys may be loaded from a location: a file, an HTTPS URL, or an HTTP URL whose
   * host is {@code localhost} or a loopback address.
   */
  public static boolean isSecureSource(String location) {
    if (!isUrl(location)) {
      return true;
    }
    try {
      URI url = URI.create(location);
      return url.getHost() != null
          && ("https".equalsIgnoreCase(url.getScheme()) || HostNames.isLoopback(url.getHost()));
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /** Returns whether a location of keys is a URL, and not a file. */
  public static boolean isUrl(String location) {
    String lowerCase = location.toLowerCase(Locale.ROOT);
    return lowerCase.startsWith("https://") || lowerCase.startsWith("http://");
  }
}
