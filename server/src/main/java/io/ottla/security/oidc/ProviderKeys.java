package io.ottla.security.oidc;

import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.JWKSetCacheRefreshEvaluator;
import com.nimbusds.jose.jwk.source.JWKSetSource;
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

/** Loads an identity provider's public keys (a JWK set) from a file or over HTTP. Thread-safe. */
final class ProviderKeys implements JWKSetSource<SecurityContext> {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final int HTTP_OK = 200;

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
      return JWKSet.parse(load(jwksLocation.isPresent() ? jwksLocation.get() : discoverJwksUri()));
    } catch (IOException | ParseException | JacksonException | IllegalArgumentException e) {
      throw new KeySourceException("cannot load the keys of " + issuer + ": " + e.getMessage(), e);
    }
  }

  private String discoverJwksUri() throws IOException {
    String slash = issuer.endsWith("/") ? "" : "/";
    String discoveryDocument =
        fetch(URI.create(issuer + slash + ".well-known/openid-configuration"));
    return JsonMapper.shared().readTree(discoveryDocument).required("jwks_uri").asString();
  }

  private String load(String location) throws IOException {
    return location.startsWith("https://") || location.startsWith("http://")
        ? fetch(URI.create(location))
        : Files.readString(Path.of(location));
  }

  private String fetch(URI url) throws IOException {
    try {
      HttpResponse<String> response =
          client.send(
              HttpRequest.newBuilder(url).timeout(TIMEOUT).build(), BodyHandlers.ofString());
      if (response.statusCode() != HTTP_OK) {
        throw new IOException(url + " responded with status " + response.statusCode());
      }
      return response.body();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while fetching " + url, e);
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
