package io.ottla.security.oidc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.Payload;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.tls.Pem;
import io.ottla.security.tls.TestCertificates;
import io.ottla.security.tls.TlsFiles;
import io.ottla.security.tls.TlsIdentity;
import io.ottla.security.token.Secret;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

class JwtAuthenticatorTest {
  private static final String ISSUER = "https://id.example.org/realm";
  private static final String NOT_A_JWT = "neither an Ottla token nor a signed JWT";
  private static final Map<String, Permissions> PERMISSIONS =
      Map.of(
          "ops",
          Permissions.parse("operator"),
          "web",
          Permissions.parse("produce:orders describe:*"),
          "ops interns",
          Permissions.parse("describe:orders"),
          "user",
          Permissions.parse("read:orders?mine"));

  @TempDir private Path directory;

  private volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private final InstantSource clock = () -> now;
  private ECKey key;
  private JwtAuthenticator provider;

  @BeforeEach
  void createProvider() throws Exception {
    key = new ECKeyGenerator(Curve.P_256).keyID("k1").generate();
    Path jwksFile = Files.writeString(directory.resolve("keys.json"), publicKeys());
    provider =
        new JwtAuthenticator(List.of(config(ISSUER, Optional.of(jwksFile.toString()))), clock);
  }

  private String publicKeys() {
    return new JWKSet(key).toPublicJWKSet().toString();
  }

  private static ProviderConfig config(String issuer, Optional<String> jwksLocation) {
    return new ProviderConfig(
        issuer,
        List.of("ottla"),
        jwksLocation,
        List.of(),
        "groups",
        PERMISSIONS,
        RateLimits.NONE,
        Optional.empty());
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
        provider
            .authenticate(sign(claims().claim("groups", List.of("web", "ops")), key))
            .orElseThrow();
    assertThat(memberOfBothGroups.permissions().allows(Action.OPERATE)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "groups, ops interns, describe:orders",
    "groups, former ops staff, ''",
    "roles, web ops, ''",
    "scope, openid ops, operator",
    "scp, ops interns, operator"
  })
  void splitsOnlyAClaimOfScopesAtSpaces(String claim, String value, String granted)
      throws Exception {
    var keys = Optional.of(directory.resolve("keys.json").toString());
    var config =
        new ProviderConfig(
            ISSUER,
            List.of("ottla"),
            keys,
            List.of(),
            claim,
            PERMISSIONS,
            RateLimits.NONE,
            Optional.empty());
    var authenticator = new JwtAuthenticator(List.of(config), clock);
    String token = sign(claims().claim(claim, value), key);

    if (granted.isEmpty()) {
      assertThatThrownBy(() -> authenticator.authenticate(token))
          .hasMessageContaining("has no permissions");
    } else {
      assertThat(authenticator.authenticate(token).orElseThrow().permissions())
          .hasToString(granted);
    }
  }

  /** The shapes of the opaque access tokens of Auth0, which is encrypted, Google and Hydra. */
  @ParameterizedTest
  @ValueSource(strings = {"eyJhbGciOiJkaXIifQ..aXY.dGV4dA.dGFn", "ya29.a0Ab", "Zm9vYmFy"})
  void explainsAnOpaqueTokenButLeavesOttlasOwnToTheRegistry(String token) {
    assertRejected(token, "oidc.console_audience");
    assertThat(provider.authenticate(Secret.random().reveal())).isEmpty();
  }

  @Test
  void loadsKeysFromAnIssuerWithAPrivateAuthorityOnlyIfThatIsConfigured() throws Exception {
    Path authority = TestCertificates.copyTo(directory).certificate();
    var files =
        new TlsFiles(
            directory.resolve("server.pem"),
            directory.resolve("server-key.pem"),
            Optional.empty(),
            Optional.empty());
    HttpsServer issuer =
        HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    stubResponse(issuer, "/keys", publicKeys());
    var url = Optional.of("https://localhost:" + issuer.getAddress().getPort() + "/keys");
    try (TlsIdentity identity = TlsIdentity.start(files, (_, _, _) -> {})) {
      issuer.setHttpsConfigurator(new HttpsConfigurator(identity.context()));
      issuer.start();

      assertThat(new KeyLoader(ISSUER, url, Pem.readCertificates(authority)).load().size()).isOne();
      assertThatThrownBy(new KeyLoader(ISSUER, url, List.of())::load)
          .hasMessageContaining("oidc.ca");
    } finally {
      issuer.stop(0);
    }
  }

  @Test
  void rejectsTokenWithInvalidSignatureOrClaims() throws Exception {
    ECKey untrustedKey = new ECKeyGenerator(Curve.P_256).keyID("k1").generate();

    assertThat(provider.authenticate(sign(claims(), untrustedKey))).isEmpty();
    assertThat(provider.authenticate(sign(claims().audience("other"), untrustedKey))).isEmpty();
    assertThat(provider.authenticate(sign(claims().issuer("https://evil"), untrustedKey)))
        .isEmpty();
    assertRejected(sign(claims().audience("other"), key), "\"aud\" is [other]");
    assertRejected(sign(claims().audience("other").claim("azp", "ottla"), key), "\"aud\"");
    assertRejected(sign(claims().issuer("https://evil"), key), "\"iss\" is https://evil");
    assertRejected(sign(claims().expirationTime(null), key), "\"exp\" is missing");
    assertRejected(sign(claims().notBeforeTime(Date.from(now.plusSeconds(61))), key), "\"nbf\"");
    assertRejected(new PlainJWT(claims().build()).serialize(), NOT_A_JWT);
    SignedJWT hmacWithPublicKey =
        new SignedJWT(new JWSHeader(JWSAlgorithm.HS256), claims().build());
    hmacWithPublicKey.sign(new MACSigner(publicKeys().getBytes(StandardCharsets.UTF_8)));
    assertThat(provider.authenticate(hmacWithPublicKey.serialize())).isEmpty();
    assertRejected("a.b.c", NOT_A_JWT);
    assertRejected("", NOT_A_JWT);
  }

  @Test
  void cachedTokenExpires() throws Exception {
    String token = sign(claims(), key);
    Principal principal = provider.authenticate(token).orElseThrow();

    now = now.plus(Duration.ofMinutes(10));

    assertThat(provider.isValid(principal)).isFalse();
    assertRejected(token, "\"exp\" is 2026-01-01T00:10:00Z");
    Date past = Date.from(now.minusSeconds(1));
    assertRejected(sign(claims().expirationTime(past), key), "\"exp\"");
  }

  @Test
  void rejectsOtherSpellingsOfAValidToken() throws Exception {
    String token = sign(claims(), key);
    int last = token.length() - 1;
    // The last character of a signature of 64 bytes has four unused bits.
    String withUnusedBit = token.substring(0, last) + (char) (token.charAt(last) + 1);
    String withJunk = token.substring(0, last - 9) + "!*\u00ff" + token.substring(last - 9);

    assertThat(provider.authenticate(token)).isPresent();
    for (String spelling :
        List.of(withJunk, withUnusedBit, token + "==", token + " ", " " + token)) {
      assertRejected(spelling, NOT_A_JWT);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "null",
        "[]",
        "{}",
        "{'alg':null}",
        "{'alg':'ES256','x5c':[null]}",
        "{'alg':'ES256','jwk':{'kty':null}}",
        "{'alg':'ES256','jwk':{'kty':'RSA','n':'AQ','e':'AQ','oth':[{}]}}",
        "{'alg':'RSA-OAEP','enc':null}"
      })
  void rejectsMalformedHeader(String header) {
    assertRejected(Base64URL.encode(header.replace('\'', '"')) + ".e30.AAAA", NOT_A_JWT);
  }

  @Test
  void rejectsNullInCriticalHeaders() {
    String header = "{\"alg\":\"ES256\",\"crit\":[null]}";

    assertThat(provider.authenticate(Base64URL.encode(header) + ".e30.AAAA")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"sub", "exp"})
  void rejectsTokenWhoseRequiredClaimIsNull(String claim) throws Exception {
    Map<String, Object> json = new HashMap<>(claims().build().toJSONObject());
    json.put(claim, null);
    var token = new JWSObject(new JWSHeader(JWSAlgorithm.ES256), new Payload(json));
    token.sign(new ECDSASigner(key));

    assertRejected(token.serialize(), "\"" + claim + "\" is missing");
  }

  @ParameterizedTest
  @CsvSource({"exp,'1800000000'", "iat,2026-01-01", "aud,", "jti,"})
  void namesClaimOfTheWrongTypeOnlyInASignedToken(String claim, String text) throws Exception {
    Map<String, Object> json = new HashMap<>(claims().build().toJSONObject());
    json.put(claim, text == null ? 5 : text);
    JWSHeader header = new JWSHeader.Builder(JWSAlgorithm.ES256).keyID("k1").build();
    var signed = new JWSObject(header, new Payload(json));
    signed.sign(new ECDSASigner(key));
    var forged = new JWSObject(header, new Payload(json));
    forged.sign(new ECDSASigner(newKey("k1")));

    assertRejected(signed.serialize(), " " + claim);
    assertThat(provider.authenticate(forged.serialize())).isEmpty();
  }

  @Test
  void namesTheLimitForATokenWithTooManyGroups() throws Exception {
    String token = sign(claims().claim("groups", Collections.nCopies(2200, "web")), key);

    assertRejected(token, "at most 16384 characters");
  }

  @ParameterizedTest
  @CsvSource({"JWT,true", "at+jwt,true", "application/at+JWT,true", "logout+jwt,false"})
  void acceptsOnlyTheTypesOfAccessTokens(String type, boolean isAccepted) throws Exception {
    JWSHeader header =
        new JWSHeader.Builder(JWSAlgorithm.ES256).type(new JOSEObjectType(type)).build();
    SignedJWT token = new SignedJWT(header, claims().build());
    token.sign(new ECDSASigner(key));

    if (isAccepted) {
      assertThat(provider.authenticate(token.serialize())).isPresent();
    } else {
      assertRejected(token.serialize(), "\"typ\" is " + type);
    }
  }

  @Test
  @Tag("merge")
  void cacheDoesNotRetainMoreClaimsThanFitIntoItsMemory() throws Exception {
    // The objects of each token need more than 200 kB, so the cache cannot hold all of them.
    JWTClaimsSet.Builder claims =
        claims().claim("groups", "user").claim("empty", Collections.nCopies(3500, Map.of()));
    List<String> tokens = new ArrayList<>();
    List<Principal> principals = new ArrayList<>();
    for (int i = 0; i < 90; i++) {
      tokens.add(sign(claims.jwtID("id-" + i), key));
      principals.add(provider.authenticate(tokens.getLast()).orElseThrow());
    }

    Set<Principal> instances = Collections.newSetFromMap(new IdentityHashMap<>());
    instances.addAll(principals);
    tokens.forEach(token -> instances.add(provider.authenticate(token).orElseThrow()));
    assertThat(instances.size() - tokens.size()).as("tokens that were verified again").isPositive();
  }

  /** The address 0.0.0.0 reaches the test's server, although it is not a loopback address. */
  @ParameterizedTest
  @CsvSource({
    "http://127.0.0.1:PORT/keys, true",
    "http://127.0.0.1:PORT/redirect?127.0.0.1, true",
    "http://0.0.0.0:PORT/keys, false",
    "http://127.0.0.1:PORT/redirect?0.0.0.0, false",
    "FILE, false"
  })
  void usesDiscoveredKeysOnlyIfNoOtherMachineCouldChangeThem(String location, boolean isUsed)
      throws Exception {
    HttpServer issuer =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    String port = Integer.toString(issuer.getAddress().getPort());
    String url = "http://127.0.0.1:" + port;
    String jwksUri =
        location.replace("PORT", port).replace("FILE", directory.resolve("keys.json").toString());
    stubResponse(issuer, "/.well-known/openid-configuration", "{\"jwks_uri\":\"" + jwksUri + "\"}");
    stubResponse(issuer, "/keys", publicKeys());
    issuer.createContext(
        "/redirect",
        exchange -> {
          String host = exchange.getRequestURI().getQuery();
          exchange.getResponseHeaders().add("Location", "http://" + host + ":" + port + "/keys");
          exchange.sendResponseHeaders(302, -1);
          exchange.close();
        });
    issuer.start();
    try {
      JwtAuthenticator discoveringProvider =
          new JwtAuthenticator(List.of(config(url, Optional.empty())), clock);

      String token = sign(claims().issuer(url), key);

      if (isUsed) {
        assertThat(discoveringProvider.authenticate(token)).isPresent();
      } else {
        assertCannotCheck(() -> discoveringProvider.authenticate(token));
      }
    } finally {
      issuer.stop(0);
    }
  }

  @Test
  void keysOutlastAnOutageForAnHourAndReturnWithTheProvider() throws Exception {
    Path file = directory.resolve("keys.json");
    var keys =
        new ProviderKeys(new KeyLoader(ISSUER, Optional.of(file.toString()), List.of()), clock);
    SignedJWT token = SignedJWT.parse(sign(claims(), key));
    SignedJWT ofNewKey = SignedJWT.parse(signWith(newKey("k2")));
    keys.refresh();
    assertThat(keys.outage()).isEmpty();

    Files.writeString(file, "<html>Bad gateway</html>");
    now = now.plus(Duration.ofMinutes(59));
    keys.refresh();
    assertThat(keys.verify(token)).isTrue();
    assertCannotCheck(() -> keys.verify(ofNewKey));
    assertThat(keys.outage().orElseThrow().isPartial()).isTrue();

    now = now.plus(Duration.ofMinutes(1));
    assertCannotCheck(() -> keys.verify(token));
    assertThat(keys.outage().orElseThrow().isPartial()).isFalse();

    Files.writeString(file, "\uFEFF" + publicKeys());
    keys.refresh();
    assertThat(keys.verify(token)).isTrue();
    assertThat(keys.outage()).isEmpty();
  }

  @ParameterizedTest
  @NullSource
  @ValueSource(strings = "k2")
  void forgedTokenDoesNotMakeANewKeyInvalid(String keyId) throws Exception {
    String forged = signWith(newKey("forged"));
    assertThat(provider.authenticate(forged)).isEmpty();
    key = newKey(keyId);
    Files.writeString(directory.resolve("keys.json"), publicKeys());
    String token = signWith(key);

    assertCannotCheck(() -> provider.authenticate(token));
    assertThat(provider.authenticate(forged)).isEmpty();
    assertThat(provider.outages()).isEmpty();
    now = now.plus(ProviderKeys.MIN_LOAD_INTERVAL);

    assertThat(provider.authenticate(token)).isPresent();
  }

  /** The shapes of the access tokens of Keycloak, Amazon Cognito, Auth0 and Microsoft Entra ID. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          account   | realm_access.roles      | ada.l     | 'aud':'account','realm_access':{'roles':['ops']},'preferred_username':'ada.l'
          4f2k      | cognito:groups          | ada       | 'client_id':'4f2k','cognito:groups':['ops']
          https://o | https://a.example/roles | ada       | 'aud':['https://o','https://u'],'https://a.example/roles':['ops']
          api://o   | roles                   | a@example | 'aud':'api://o','roles':['ops'],'upn':'a@example'
          """)
  void acceptsDefaultTokensWithTwoSettings(String audience, String claim, String name, String json)
      throws Exception {
    var keys = Optional.of(directory.resolve("keys.json").toString());
    var config =
        new ProviderConfig(
            ISSUER,
            List.of(audience),
            keys,
            List.of(),
            claim,
            PERMISSIONS,
            RateLimits.NONE,
            Optional.empty());
    JWTClaimsSet.Builder claims = claims().audience((String) null).claim("groups", null);
    JWTClaimsSet.parse("{" + json.replace('\'', '"') + "}").getClaims().forEach(claims::claim);

    Principal principal =
        new JwtAuthenticator(List.of(config), clock).authenticate(sign(claims, key)).orElseThrow();

    assertThat(principal.permissions().allows(Action.OPERATE)).isTrue();
    assertThat(principal.name()).isEqualTo(name);
    assertThat(principal.permissions().owner().id()).isEqualTo("provider:ada");
  }

  private static ECKey newKey(String keyId) throws Exception {
    return new ECKeyGenerator(Curve.P_256).keyID(keyId).generate();
  }

  private String signWith(ECKey signingKey) throws Exception {
    var header = new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(signingKey.getKeyID()).build();
    SignedJWT token = new SignedJWT(header, claims().build());
    token.sign(new ECDSASigner(signingKey));
    return token.serialize();
  }

  private void assertRejected(String token, String reason) {
    assertThatThrownBy(() -> provider.authenticate(token))
        .hasMessageContaining(reason)
        .isInstanceOfSatisfying(
            ServiceException.class,
            e -> assertThat(e.error().code()).isEqualTo(ErrorCode.UNAUTHENTICATED));
  }

  private static void assertCannotCheck(ThrowingCallable check) {
    assertThatThrownBy(check)
        .isInstanceOfSatisfying(
            ServiceException.class, e -> assertThat(e.error().code().retriable()).isTrue());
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
