package io.ottla.security.oidc;

import com.nimbusds.jose.jwk.JWKSet;
import io.ottla.security.tls.TrustedAuthorities;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.text.ParseException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLHandshakeException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Loads an identity provider's public keys (a JWK set) from a file or over HTTP. Thread-safe.
 *
 * <p>Whoever can change the keys can forge any token. So every response that leads to them,
 * including a redirect, must come over HTTPS or from a loopback address.
 */
final class KeyLoader {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final int HTTP_OK = 200;
  private static final int MAX_RESPONSE_BYTES = 1 << 20;

  private final String issuer;
  private final Optional<String> jwksLocation;
  private final HttpClient client;

  private volatile Optional<URI> tokenEndpoint = Optional.empty();

  /** Creates a loader that trusts the given CAs, or those of the JVM if there are none. */
  KeyLoader(String issuer, Optional<String> jwksLocation, List<X509Certificate> authorities) {
    this.issuer = issuer;
    this.jwksLocation = jwksLocation;
    HttpClient.Builder builder =
        HttpClient.newBuilder().connectTimeout(TIMEOUT).followRedirects(HttpClient.Redirect.NORMAL);
    if (!authorities.isEmpty()) {
      builder.sslContext(TrustedAuthorities.clientContext(authorities));
    }
    this.client = builder.build();
  }

  /** Returns the token endpoint of the last discovery document; empty if none has been read. */
  Optional<URI> tokenEndpoint() {
    return tokenEndpoint;
  }

  String issuer() {
    return issuer;
  }

  /** Blocks for at most five seconds for each of at most two requests. */
  JWKSet load() throws IOException, ParseException {
    return JWKSet.parse(jwksLocation.isPresent() ? read(jwksLocation.get()) : discoverKeys());
  }

  private String discoverKeys() throws IOException {
    String slash = issuer.endsWith("/") ? "" : "/";
    String discoveryDocument =
        fetch(URI.create(issuer + slash + ".well-known/openid-configuration"));
    JsonNode document = JsonMapper.shared().readTree(discoveryDocument);
    tokenEndpoint =
        document
            .optional("token_endpoint")
            .map(url -> URI.create(url.asString()))
            .filter(url -> url.getHost() != null);
    return fetch(URI.create(document.required("jwks_uri").asString()));
  }

  private String read(String location) throws IOException {
    return ProviderConfig.isUrl(location)
        ? fetch(URI.create(location))
        : Files.readString(Path.of(location));
  }

  private String fetch(URI url) throws IOException {
    // A request's own timeout would not cover the response body.
    Future<HttpResponse<String>> pending =
        client.sendAsync(
            HttpRequest.newBuilder(url).build(),
            BodyHandlers.limiting(BodyHandlers.ofString(), MAX_RESPONSE_BYTES));
    try {
      HttpResponse<String> response = pending.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      requireSecure(response);
      if (response.statusCode() != HTTP_OK) {
        throw new IOException(url + " responded with status " + response.statusCode());
      }
      return response.body();
    } catch (ExecutionException | TimeoutException e) {
      pending.cancel(true);
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      String advice =
          cause instanceof SSLHandshakeException ? "; for a private CA, set oidc.ca" : "";
      throw new IOException(url + " failed with " + cause + advice, e);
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
}
