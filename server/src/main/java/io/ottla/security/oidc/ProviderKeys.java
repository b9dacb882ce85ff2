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

/** Reads a provider's public keys from a file or over HTTP. Thread-safe. */
final class ProviderKeys implements JWKSetSource<SecurityContext> {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final int OK = 200;

  private final String issuer;
  private final Optional<String> place;
  private final HttpClient client =
      HttpClient.newBuilder()
          .connectTimeout(TIMEOUT)
          .followRedirects(HttpClient.Redirect.NORMAL)
          .build();

  ProviderKeys(String issuer, Optional<String> place) {
    this.issuer = issuer;
    this.place = place;
  }

  @Override
  public JWKSet getJWKSet(
      JWKSetCacheRefreshEvaluator refresh, long nowMs, @Nullable SecurityContext context)
      throws KeySourceException {
    try {
      return JWKSet.parse(text(place.isPresent() ? place.get() : placeFromIssuer()));
    } catch (IOException | ParseException | JacksonException | IllegalArgumentException e) {
      throw new KeySourceException("keys of " + issuer + " cannot be read: " + e.getMessage(), e);
    }
  }

  private String placeFromIssuer() throws IOException {
    String slash = issuer.endsWith("/") ? "" : "/";
    String about = fetch(URI.create(issuer + slash + ".well-known/openid-configuration"));
    return JsonMapper.shared().readTree(about).required("jwks_uri").asString();
  }

  private String text(String from) throws IOException {
    return from.startsWith("https://") || from.startsWith("http://")
        ? fetch(URI.create(from))
        : Files.readString(Path.of(from));
  }

  private String fetch(URI url) throws IOException {
    try {
      HttpResponse<String> answer =
          client.send(
              HttpRequest.newBuilder(url).timeout(TIMEOUT).build(), BodyHandlers.ofString());
      if (answer.statusCode() != OK) {
        throw new IOException(url + " answered with status " + answer.statusCode());
      }
      return answer.body();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while asking " + url, e);
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
