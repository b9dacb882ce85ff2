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
  private static final Map<String, Permissions> RIGHTS =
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
  void start() throws Exception {
    key = new ECKeyGenerator(Curve.P_256).keyID("k1").generate();
    Path keys = Files.writeString(directory.resolve("keys.json"), publicKeys());
    provider = new IdentityProvider(config(ISSUER, Optional.of(keys.toString())), clock);
  }

  private String publicKeys() {
    return new JWKSet(key).toPublicJWKSet().toString();
  }

  private static ProviderConfig config(String issuer, Optional<String> keys) {
    return new ProviderConfig(issuer, "ottla", keys, "groups", RIGHTS);
  }

  private JWTClaimsSet.Builder claims() {
    return new JWTClaimsSet.Builder()
        .issuer(ISSUER)
        .audience("ottla")
        .subject("ada")
        .expirationTime(Date.from(now.plusSeconds(600)))
        .claim("groups", List.of("web", "unknown"));
  }

  private String signed(JWTClaimsSet.Builder claims, ECKey by) throws Exception {
    SignedJWT token =
        new SignedJWT(
            new JWSHeader.Builder(JWSAlgorithm.ES256).keyID("k1").build(), claims.build());
    token.sign(new ECDSASigner(by));
    return token.serialize();
  }

  @Test
  void aSignedTokenGivesTheRightsOfItsGroups() throws Exception {
    Principal ada = provider.authenticate(signed(claims(), key)).orElseThrow();

    assertThat(ada.name()).isEqualTo("ada");
    assertThat(ada.rights().allow(Action.PRODUCE)).isTrue();
    assertThat(ada.rights().allow(Action.OPERATE)).isFalse();
    Principal both =
        provider.authenticate(signed(claims().claim("groups", "web ops"), key)).orElseThrow();
    assertThat(both.rights().allow(Action.OPERATE)).isTrue();
  }

  @Test
  void whatIsNotMeantForThisServerIsRefused() throws Exception {
    ECKey strangers = new ECKeyGenerator(Curve.P_256).keyID("k1").generate();

    assertThat(provider.authenticate(signed(claims(), strangers))).isEmpty();
    assertThat(provider.authenticate(signed(claims().audience("other"), key))).isEmpty();
    assertThat(provider.authenticate(signed(claims().issuer("https://evil"), key))).isEmpty();
    assertThat(provider.authenticate(signed(claims().expirationTime(null), key))).isEmpty();
    assertThat(provider.authenticate(new PlainJWT(claims().build()).serialize())).isEmpty();
    SignedJWT byPublicKey = new SignedJWT(new JWSHeader(JWSAlgorithm.HS256), claims().build());
    byPublicKey.sign(new MACSigner(publicKeys().getBytes(StandardCharsets.UTF_8)));
    assertThat(provider.authenticate(byPublicKey.serialize())).isEmpty();
    assertThat(provider.authenticate("a.b.c")).isEmpty();
    assertThat(provider.authenticate("")).isEmpty();
  }

  @Test
  void aTokenEndsAtItsTimeAlsoOnceItIsKnown() throws Exception {
    String token = signed(claims(), key);
    Principal ada = provider.authenticate(token).orElseThrow();

    now = now.plus(Duration.ofMinutes(10));

    assertThat(provider.isValid(ada)).isFalse();
    assertThat(provider.authenticate(token)).isEmpty();
    Date past = Date.from(now.minusSeconds(1));
    assertThat(provider.authenticate(signed(claims().expirationTime(past), key))).isEmpty();
  }

  @Test
  void withoutNamedKeysTheIssuerIsAsked() throws Exception {
    HttpServer issuer =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    String url = "http://127.0.0.1:" + issuer.getAddress().getPort();
    answer(issuer, "/.well-known/openid-configuration", "{\"jwks_uri\":\"" + url + "/keys\"}");
    answer(issuer, "/keys", publicKeys());
    issuer.start();
    try {
      IdentityProvider asked = new IdentityProvider(config(url, Optional.empty()), clock);

      assertThat(asked.authenticate(signed(claims().issuer(url), key))).isPresent();
    } finally {
      issuer.stop(0);
    }
  }

  private static void answer(HttpServer server, String path, String body) {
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
  void badSettingsAreRefused() {
    assertThatThrownBy(() -> config("id.example.org", Optional.empty()))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
