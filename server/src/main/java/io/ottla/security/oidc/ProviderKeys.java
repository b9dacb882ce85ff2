package io.ottla.security.oidc;

import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.JWKSetCacheRefreshEvaluator;
import com.nimbusds.jose.jwk.source.JWKSetSource;
import com.nimbusds.jose.jwk.source.JWKSetUnavailableException;
import com.nimbusds.jose.proc.SecurityContext;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Loads an identity provider's public keys (a JWK set) from a file or over HTTP. Thread-safe.
 *
 * <p>Whoever can change the keys can forge any token. So every response that leads to them,
 * including a redirect, must come over HTTPS or from a loopback address.
 */
final class ProviderKeys implements JWKSetSource<SecurityContext> {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final int HTTP_OK = 200;
  private static final int MAX_RESPONSE_BYTES = 1 << 20;

  private final String issuer;
  private final Optional<String> jwksLocation;
  private final HttpClient client =
      HttpClient.newBuilder()
          .connectTimeout(TIMEOUT)
          .followRedirects(HttpClient.Redirect.NORMAL)
          .build();

  ProviderKeys(String issuer, Optional<String> jwksLocation) {
    this.issuer = issuer;
    this.jwksLocation = jwksLocation;
  }

  @Override
  public JWKSet getJWKSet(
      JWKSetCacheRefreshEvaluator refresh, long nowMs, @Nullable SecurityContext context)
      throws KeySourceException {
    try {
      return JWKSet.parse(jwksLocation.isPresent() ? load(jwksLocation.get()) : discoverKeys());
    } catch (IOException | ParseException | JacksonException | IllegalArgumentException e) {
      // Only for this type does Nimbus keep using the previous keys.
      throw new JWKSetUnavailableException(
          "cannot load the keys of " + issuer + ": " + e.getMessage(), e);
    }
  }

  private String discoverKeys() throws IOException {
    String slash = issuer.endsWith("/") ? "" : "/";
    String discoveryDocument =
        fetch(URI.create(issuer + slash + ".well-known/openid-configuration"));
    return fetch(
        URI.create(
            JsonMapper.shared().readTree(discoveryDocument).required("jwks_uri").asString()));
  }

  private String load(String location) throws IOException {
    return ProviderConfig.isUrl(location)
        ? fetch(URI.create(location))
        : Files.readString(Path.of(location));
  }

  private String fetch(URI url) throws IOException {
    try {
      HttpResponse<String> response =
          client.send(
              HttpRequest.newBuilder(url).timeout(TIMEOUT).build(),
              BodyHandlers.limiting(BodyHandlers.ofString(), MAX_RESPONSE_BYTES));
      requireSecure(response);
      if (response.statusCode() != HTTP_OK) {
        throw new IOException(url + " responded with status " + response.statusCode());
      }
      return response.body();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while fetching " + url, e);
    }
  }

  private static void requireSecure(HttpResponse<String> response) throws IOException {
    if (!ProviderConfig.isSecureSource(response.uri().toString())) {
      throw new IOException(response.uri() + " must use https, because it is not on this machine");
    }
    if (response.previousResponse().isPresent()) {
      requireSecure(response.previousResponse().get());
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
