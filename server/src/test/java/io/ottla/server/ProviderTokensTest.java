package io.ottla.server;

import static io.ottla.service.monitoring.ProblemAssertions.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.ottla.driver.Api;
import io.ottla.http.server.AccessLog;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/** Tests what clients and operators are told about JWTs, in both protocols. */
@Tag("merge")
class ProviderTokensTest {
  private static final String ISSUER = "https://id.example.org";

  @TempDir private Path directory;
  private ECKey key;
  private String adminToken;
  private InProcessServer server;
  private Api api;

  @BeforeEach
  void createCredentials() throws Exception {
    key = new ECKeyGenerator(Curve.P_256).keyID("k1").generate();
    var file = new TokenFile(new SystemDisk(), directory.resolve("tokens.json"));
    var tokens = new Tokens(file, InstantSource.system());
    adminToken = tokens.create("root", Permissions.ALL, Optional.empty()).secret().reveal();
  }

  @AfterEach
  void stop() throws Exception {
    api.close();
    server.close();
  }

  @Test
  void tokenThatCannotBeCheckedIsRetriedAndListedUntilTheKeysAreBack() throws Exception {
    start();
    String token = sign(claims(), key);

    JsonNode error = get(token, "/topic").expect(503);
    assertThat(error.required("retriable").asBoolean()).isTrue();
    assertProblem(
        "cannot_verify_tokens",
        get(adminToken, "/problems").expect(200).findValuesAsString("code"));
    assertThat(problems()).contains(ISSUER, "keys.json");
    assertThat(api.get("/health/ready").expect(200).toString())
        .contains("identity provider")
        .doesNotContain("keys.json");
    try (Admin admin = adminWith(token)) {
      var topics = admin.listTopics().names();
      await().until(() -> topics.isDone() || closedConnections(admin) > 1);
      publish(key, "keys.json");

      assertThat(topics.get()).doesNotContain("orders");
    }
    get(token, "/topic").expect(200);
    assertThat(problems()).doesNotContain(ISSUER);
  }

  @Test
  void rejectionNamesTheClaimAndIsNotAProblemOfTheServer() throws Exception {
    publish(key, "keys.json");
    start();
    String forAccount = sign(claims().audience("account"), key);
    String withGroupPath = sign(claims().claim("groups", List.of("/ops")), key);

    assertThat(detail(get(forAccount, "/topic").expect(401)))
        .contains("\"aud\"", "account", "oidc.audience");
    assertThat(detail(get(withGroupPath, "/topic").expect(403)))
        .contains("\"groups\"", "/ops", "oidc.permissions");
    Map.of(forAccount, "\"aud\"", withGroupPath, "/ops")
        .forEach((token, reason) -> {
          try (Admin admin = adminWith(token)) {
            assertThatThrownBy(() -> admin.listTopics().names().get())
                .hasCauseInstanceOf(SaslAuthenticationException.class)
                .hasMessageContaining(reason);
          }
        });
    assertThat(problems()).doesNotContain("cannot_verify_tokens", ISSUER);
    assertThat(api.get("/health/ready").expect(200).toString()).doesNotContain("identity provider");
  }

  @Test
  void auditLogNamesThePersonAndOnlyAFewRequestsOfAStranger() throws Exception {
    publish(key, "keys.json");
    start();
    String token = sign(claims().claim("preferred_username", "zoë"), key);

    get(token, "/audit").expect(403);
    for (int i = 0; i < 100; i++) {
      api.get("/topic/t" + i).expect(401);
    }

    JsonNode entries = get(adminToken, "/audit?outcome=denied").expect(200).get("entries");
    assertThat(entries.size()).isLessThan(50);
    JsonNode oldest = entries.get(entries.size() - 1);
    assertThat(oldest.required("caller").asString()).isEqualTo("zoë");
    assertThat(oldest.required("credential").asString()).startsWith("provider:u42@");
  }

  @Test
  void auditLogNamesAPersonWithoutPermissionsInBothProtocols() throws Exception {
    publish(key, "keys.json");
    start();
    String eve = sign(claims().subject("eve").claim("groups", "other"), key);
    String bob = sign(claims().subject("bob").claim("groups", "other"), key);

    for (int i = 0; i < 30; i++) {
      api.get("/topic").expect(401);
    }
    get(eve, "/topic").expect(403);
    try (Admin admin = adminWith(bob)) {
      assertThatThrownBy(() -> admin.listTopics().names().get())
          .hasCauseInstanceOf(SaslAuthenticationException.class);
    }

    assertThat(get(adminToken, "/audit?outcome=denied").expect(200).findValuesAsString("caller"))
        .contains("eve", "bob");
  }

  @Test
  void accessLogLimitsOnlyStrangers() throws Exception {
    publish(key, "keys.json");
    start();
    Logger logger = (Logger) LoggerFactory.getLogger(AccessLog.LOGGER);
    Queue<String> lines = new ConcurrentLinkedQueue<>();
    var appender =
        new AppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            lines.add(event.getKeyValuePairs().toString());
          }
        };
    appender.start();
    logger.addAppender(appender);
    logger.setLevel(Level.INFO);
    try {
      for (int i = 0; i < 300; i++) {
        api.get("/topic/stranger").expect(401);
      }
      get(adminToken, "/topic/known").expect(404);

      await().until(() -> lines.stream().anyMatch(line -> line.contains("/topic/known")));
      assertThat(lines).filteredOn(line -> line.contains("/topic/stranger")).hasSizeLessThan(200);
    } finally {
      logger.setLevel(Level.OFF);
      logger.detachAppender(appender);
    }
  }

  @Test
  void eachIssuerHasItsOwnKeysPermissionsAndOwners() throws Exception {
    String app = "https://app.example.org";
    ECKey appKey = new ECKeyGenerator(Curve.P_256).keyID("k1").generate();
    publish(key, "keys.json");
    publish(appKey, "app-keys.json");
    Path appSettings =
        Files.writeString(
            directory.resolve("app.yaml"),
            "{issuer: '%s', keys: app-keys.json, permissions: {ops: 'describe:*'}}".formatted(app));
    start("--oidc-other-issuers=" + appSettings);

    JsonNode person = get(sign(claims(), key), "/caller").expect(200);
    JsonNode user = get(sign(claims().issuer(app), appKey), "/caller").expect(200);

    assertThat(person.toString()).contains("operator", "\"provider:u42\"");
    assertThat(user.toString())
        .contains("describe:*", "\"provider(https://app.example.org):u42\"")
        .doesNotContain("operator");
    get(sign(claims(), appKey), "/caller").expect(401);
    get(sign(claims().issuer(app), key), "/caller").expect(401);
  }

  @Test
  void consolePageNamesItsClientAndMayCallOnlyItsProvider() throws Exception {
    start("--oidc-console-client-id=a\"b", "--oidc-console-audience=https://api.example.org");
    HttpRequest.Builder navigation =
        HttpRequest.newBuilder()
            .headers("Sec-Fetch-Site", "cross-site", "Sec-Fetch-Dest", "document");
    HttpRequest request = navigation.uri(api.url().resolve("/console?code=1&state=2")).build();
    HttpRequest toApi = navigation.uri(api.url().resolve("/health/ready")).build();

    try (HttpClient client = HttpClient.newHttpClient()) {
      HttpResponse<String> page = client.send(request, HttpResponse.BodyHandlers.ofString());

      assertThat(page.body())
          .contains("data-client-id=\"a&quot;b\"", "data-audience=\"https://api.example.org\"");
      assertThat(page.headers().firstValue("Content-Security-Policy").orElseThrow())
          .contains("script-src 'self';", "connect-src 'self' " + ISSUER + ";");
      assertThat(client.send(toApi, HttpResponse.BodyHandlers.discarding()).statusCode())
          .isEqualTo(403);
    }
  }

  private void start(String... moreFlags) throws Exception {
    Stream<String> flags =
        Stream.of(
            "--create-cluster",
            "--token-file=" + directory.resolve("tokens.json"),
            "--oidc-issuer=" + ISSUER,
            "--oidc-keys=" + directory.resolve("keys.json"),
            "--oidc-permissions=ops=operator");
    server =
        InProcessServer.start(
            directory.resolve("data"),
            Stream.concat(flags, Stream.of(moreFlags)).toArray(String[]::new));
    api = new Api(URI.create("http://127.0.0.1:" + server.wiring().port()));
  }

  private Path publish(ECKey published, String file) throws Exception {
    return Files.writeString(directory.resolve(file), new JWKSet(published).toString());
  }

  private Api.Reply get(String token, String path) throws Exception {
    try (Api authenticated =
        new Api(URI.create("http://any:" + token + "@127.0.0.1:" + server.wiring().port()))) {
      return authenticated.get(path);
    }
  }

  private String problems() throws Exception {
    return get(adminToken, "/problems").expect(200).toString();
  }

  private static String detail(JsonNode problem) {
    return problem.required("detail").asString();
  }

  private static JWTClaimsSet.Builder claims() {
    return new JWTClaimsSet.Builder()
        .issuer(ISSUER)
        .audience("ottla")
        .subject("u42")
        .expirationTime(Date.from(Instant.now().plusSeconds(86_400)))
        .claim("groups", "ops");
  }

  private static String sign(JWTClaimsSet.Builder claims, ECKey signingKey) throws Exception {
    var token =
        new SignedJWT(
            new JWSHeader.Builder(JWSAlgorithm.ES256).keyID("k1").build(), claims.build());
    token.sign(new ECDSASigner(signingKey));
    return token.serialize();
  }

  private Admin adminWith(String token) {
    return SecuritySetupTest.adminWith(server, token);
  }

  private static double closedConnections(Admin admin) {
    return admin.metrics().entrySet().stream()
        .filter(metric -> metric.getKey().name().equals("connection-close-total"))
        .mapToDouble(metric -> (Double) metric.getValue().metricValue())
        .sum();
  }
}
