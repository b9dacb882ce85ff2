package io.ottla.security.oidc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpServer;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class IdentityProviderTest {
  private static final String ISSUER = "https://id.example.org/realm";
  private static final Map<String, Permissions> PERMISSIONS =
      Map.of(
          "ops",
          Permissions.parse("operator"),
          "web",
          Permissions.parse("produce:orders describe:*"));

  @TempDir private Path directory;

  private volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private final InstantSource clock = () -> now;
  private ECKey key;
  private IdentityProvider provider;

  @BeforeEach
  void createProvider() throws Exception {
    key = new ECKeyGenerator(Curve.P_256).keyID("k1").generate();
    Path jwksFile = Files.writeString(directory.resolve("keys.json"), publicKeys());
    provider = new IdentityProvider(config(ISSUER, Optional.of(jwksFile.toString())), clock);
  }

  private String publicKeys() {
    return new JWKSet(key).toPublicJWKSet().toString();
  }

  private static ProviderConfig config(String issuer, Optional<String> jwksLocation) {
    return new ProviderConfig(issuer, "ottla", jwksLocation, "groups", PERMISSIONS);
  }

  private JWTClaimsSet.Builder claims() {
    return new JWTClaimsSet.Builder()
        .issuer(ISSUER)
        .audience("ottla")
        .subject("ada")
        .expirationTime(Date.from(now.plusSeconds(600)))
        .claim("groups", List.of("web", "unknown"));
  }

  private String sign(JWTClaimsSet.Builder claims, ECKey signingKey) throws Exception {
    SignedJWT token =
        new SignedJWT(
            new JWSHeader.Builder(JWSAlgorithm.ES256).keyID("k1").build(), claims.build());
    token.sign(new ECDSASigner(signingKey));
    return token.serialize();
  }

  @Test
  void signedTokenGrantsPermissionsOfItsGroups() throws Exception {
    Principal principal = provider.authenticate(sign(claims(), key)).orElseThrow();

    assertThat(principal.name()).isEqualTo("ada");
    assertThat(principal.permissions().allows(Action.PRODUCE)).isTrue();
    assertThat(principal.permissions().allows(Action.OPERATE)).isFalse();
    Principal memberOfBothGroups =
        provider.authenticate(sign(claims().claim("groups", "web ops"), key)).orElseThrow();
    assertThat(memberOfBothGroups.permissions().allows(Action.OPERATE)).isTrue();
  }

  @Test
  void rejectsTokenWithInvalidSignatureOrClaims() throws Exception {
    ECKey untrustedKey = new ECKeyGenerator(Curve.P_256).keyID("k1").generate();

    assertThat(provider.authenticate(sign(claims(), untrustedKey))).isEmpty();
    assertThat(provider.authenticate(sign(claims().audience("other"), key))).isEmpty();
    assertThat(provider.authenticate(sign(claims().issuer("https://evil"), key))).isEmpty();
    assertThat(provider.authenticate(sign(claims().expirationTime(null), key))).isEmpty();
    assertThat(provider.authenticate(new PlainJWT(claims().build()).serialize())).isEmpty();
    SignedJWT hmacWithPublicKey =
        new SignedJWT(new JWSHeader(JWSAlgorithm.HS256), claims().build());
    hmacWithPublicKey.sign(new MACSigner(publicKeys().getBytes(StandardCharsets.UTF_8)));
    assertThat(provider.authenticate(hmacWithPublicKey.serialize())).isEmpty();
    assertThat(provider.authenticate("a.b.c")).isEmpty();
    assertThat(provider.authenticate("")).isEmpty();
  }

  @Test
  void cachedTokenExpires() throws Exception {
    String token = sign(claims(), key);
    Principal principal = provider.authenticate(token).orElseThrow();

    now = now.plus(Duration.ofMinutes(10));

    assertThat(provider.isValid(principal)).isFalse();
    assertThat(provider.authenticate(token)).isEmpty();
    Date past = Date.from(now.minusSeconds(1));
    assertThat(provider.authenticate(sign(claims().expirationTime(past), key))).isEmpty();
  }

  @Test
  void discoversKeysFromIssuerIfNoneAreConfigured() throws Exception {
    HttpServer issuer =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    String url = "http://127.0.0.1:" + issuer.getAddress().getPort();
    stubResponse(
        issuer, "/.well-known/openid-configuration", "{\"jwks_uri\":\"" + url + "/keys\"}");
    stubResponse(issuer, "/keys", publicKeys());
    issuer.start();
    try {
      IdentityProvider discoveringProvider =
          new IdentityProvider(config(url, Optional.empty()), clock);

      assertThat(discoveringProvider.authenticate(sign(claims().issuer(url), key))).isPresent();
    } finally {
      issuer.stop(0);
    }
  }

  private static void stubResponse(HttpServer server, String path, String body) {
    server.createContext(
        path,
        exchange -> {
          byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(200, bytes.length);
          exchange.getResponseBody().write(bytes);
          exchange.close();
        });
  }

  @Test
  void rejectsIssuerThatIsNotUrl() {
    assertThatThrownBy(() -> config("id.example.org", Optional.empty()))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
