package io.ottla.kafka.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.sasl.SaslSession;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.ClientCertificates;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.TestCertificates;
import io.ottla.security.tls.TlsFiles;
import io.ottla.security.tls.TlsIdentity;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.TokenRegistry;
import io.ottla.security.token.Tokens;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.DescribeClusterResponse;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's own client shows who it is, in every way that this server knows. */
class SecuredClientsTest {
  private static final String CLUSTER = "a-cluster";
  @TempDir private static Path directory;

  private static final Queue<String> callers = new ConcurrentLinkedQueue<>();
  private static CertificateAuthority authority;
  private static TlsIdentity identity;
  private static Tokens tokens;
  private static TokenRegistry watch;
  private static TestService service;
  private static int port;

  @BeforeAll
  static void start() throws IOException {
    authority = TestCertificates.copyTo(directory.resolve("certs"));
    Path certificate = authority.certificate().resolveSibling("server.pem");
    Path trusted = Files.copy(authority.certificate(), directory.resolve("clients.pem"));
    identity =
        TlsIdentity.start(
            new TlsFiles(
                certificate, certificate.resolveSibling("server-key.pem"), Optional.of(trusted)));
    TokenFile file = new TokenFile(new SystemDisk(), directory.resolve("tokens.json"));
    tokens = new Tokens(file, InstantSource.system());
    token("first");
    watch = TokenRegistry.start(file, InstantSource.system());
    AuthenticatorChain entrance =
        AuthenticatorChain.of(
            List.of(watch),
            Optional.of(
                new ClientCertificates(
                    identity.clientAuthorities(),
                    Map.of("shop", Permissions.ALL),
                    InstantSource.system())));
    service =
        new TestService(
            List.of(metadata(), describe()),
            KafkaServer.KafkaTimeouts.USUAL,
            entrance,
            Optional.of(identity));
    port = service.listen().port();
  }

  @AfterAll
  static void stop() {
    service.close();
    watch.close();
    identity.close();
  }

  /** Those of the test before may still be closing. */
  @BeforeEach
  void awaitNoConnections() {
    Awaitility.await().until(() -> service.server().openConnections() == 0);
  }

  private static String token(String name) {
    return token(name, RateLimits.NONE);
  }

  private static String token(String name, RateLimits limits) {
    try {
      return tokens.create(name, Permissions.ALL, limits, Optional.empty()).secret().reveal();
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  private static Api<?> metadata() {
    return Api.<MetadataRequestData>of(
        ApiKeys.METADATA,
        0,
        12,
        Api.SMALL,
        call -> {
          var answer = new MetadataResponseData().setClusterId(CLUSTER).setControllerId(1);
          answer
              .brokers()
              .add(
                  new MetadataResponseData.MetadataResponseBroker()
                      .setNodeId(1)
                      .setHost("localhost")
                      .setPort(port));
          return new Response.Ready(new MetadataResponse(answer, call.version()));
        });
  }

  private static Api<?> describe() {
    return Api.<DescribeClusterRequestData>of(
        ApiKeys.DESCRIBE_CLUSTER,
        0,
        1,
        Api.SMALL,
        call -> {
          callers.add(call.client().principal().name());
          return new Response.Ready(
              new DescribeClusterResponse(
                  new DescribeClusterResponseData().setClusterId(CLUSTER).setControllerId(1)));
        });
  }

  private static Map<String, Object> settings() {
    Map<String, Object> settings = new HashMap<>();
    settings.put("bootstrap.servers", "localhost:" + port);
    settings.put("security.protocol", "SSL");
    settings.put("ssl.truststore.type", "PEM");
    settings.put("ssl.truststore.location", authority.certificate().toString());
    settings.put("default.api.timeout.ms", 60_000);
    settings.put("request.timeout.ms", 30_000);
    return settings;
  }

  private static Map<String, Object> sasl(String mechanism, String user, String password) {
    Map<String, Object> settings = settings();
    boolean isPlain = mechanism.equals("PLAIN");
    settings.put("security.protocol", "SASL_SSL");
    settings.put("sasl.mechanism", mechanism);
    settings.put(
        "sasl.jaas.config",
        "org.apache.kafka.common.security.%s.%sLoginModule required username=\"%s\" password=\"%s\";"
            .formatted(isPlain ? "plain" : "scram", isPlain ? "Plain" : "Scram", user, password));
    return settings;
  }

  private static String askedBy(Map<String, Object> settings) throws Exception {
    callers.clear();
    try (Admin admin = Admin.create(settings)) {
      assertThat(admin.describeCluster().clusterId().get(60, TimeUnit.SECONDS)).isEqualTo(CLUSTER);
    }
    return callers.element();
  }

  @Test
  void aTokenIsThePasswordOfAnyUserByPlain() throws Exception {
    assertThat(askedBy(sasl("PLAIN", "anybody", token("plain")))).isEqualTo("plain");
  }

  @Test
  void aTokenIsProvedByScram() throws Exception {
    String token = token("scram");

    assertThat(askedBy(sasl("SCRAM-SHA-256", "scram", token))).isEqualTo("scram");
    assertThat(askedBy(sasl("SCRAM-SHA-512", "scram", token))).isEqualTo("scram");
  }

  @Test
  void aTokenIsABearerToken() throws Exception {
    Map<String, Object> settings = settings();
    settings.put("security.protocol", "SASL_SSL");
    settings.put("sasl.mechanism", "OAUTHBEARER");
    settings.put("sasl.jaas.config", OAuthBearerLoginModule.class.getName() + " required;");
    settings.put("sasl.login.callback.handler.class", BearerToken.class);
    BearerToken.secret = token("bearer");

    assertThat(askedBy(settings)).isEqualTo("bearer");

    BearerToken.secret = "unknown";
    assertThatThrownBy(() -> askedBy(settings))
        .cause()
        .isInstanceOf(SaslAuthenticationException.class)
        .hasMessageContaining("revoked or expired");
  }

  /** Kafka's client gets the token from a class of its user's. */
  public static final class BearerToken implements AuthenticateCallbackHandler {
    private static volatile String secret = "";

    @Override
    public void configure(
        Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {}

    @Override
    public void handle(Callback[] callbacks) {
      for (Callback callback : callbacks) {
        if (callback instanceof OAuthBearerTokenCallback wanted) {
          wanted.token(new Token(secret, System.currentTimeMillis()));
        }
      }
    }

    @Override
    public void close() {}
  }

  private record Token(String value, Long startTimeMs) implements OAuthBearerToken {
    @Override
    public Set<String> scope() {
      return Set.of();
    }

    @Override
    public long lifetimeMs() {
      return startTimeMs + Duration.ofHours(1).toMillis();
    }

    @Override
    public String principalName() {
      return "";
    }
  }

  @Test
  void aCertificateIsEnough() throws Exception {
    Path certificate = authority.certificate().resolveSibling("shop.pem");
    Map<String, Object> settings = settings();
    settings.put("ssl.keystore.type", "PEM");
    settings.put("ssl.keystore.certificate.chain", Files.readString(certificate));
    settings.put("ssl.keystore.key", Files.readString(certificate.resolveSibling("shop-key.pem")));

    assertThat(askedBy(settings)).contains("shop");
  }

  @Test
  void wrongCredentialsAreRefusedWithASentence() throws Exception {
    String token = token("right");

    assertThatThrownBy(() -> askedBy(sasl("PLAIN", "right", token + "x")))
        .isInstanceOf(ExecutionException.class)
        .cause()
        .isInstanceOf(SaslAuthenticationException.class)
        .hasMessageContaining("revoked or expired");
    assertThatThrownBy(() -> askedBy(sasl("SCRAM-SHA-256", "right", "wrong")))
        .cause()
        .isInstanceOf(SaslAuthenticationException.class);
  }

  @Test
  void scramDoesNotTellWhichNamesExist() throws Exception {
    String before = saltOf("later");
    Throwable ofNobody = catchThrowable(() -> askedBy(sasl("SCRAM-SHA-256", "later", "wrong")));

    token("later");
    Throwable ofToken = catchThrowable(() -> askedBy(sasl("SCRAM-SHA-256", "later", "wrong")));

    assertThat(ofNobody)
        .cause()
        .isInstanceOf(SaslAuthenticationException.class)
        .hasMessage(ofToken.getCause().getMessage());
    assertThat(before).startsWith("s=").isEqualTo(saltOf("later")).isNotEqualTo(saltOf("other"));
  }

  /** Returns what the first answer of SCRAM has behind its nonce: the salt and the iterations. */
  private static String saltOf(String name) throws InterruptedException {
    var session =
        new SaslSession(AuthenticatorChain.of(List.of(watch)), InetAddress.getLoopbackAddress());
    session.handshake(new SaslHandshakeRequestData().setMechanism("SCRAM-SHA-256"));
    byte[] first = ("n,,n=" + name + ",r=nonce").getBytes(UTF_8);
    var answer = session.authenticate(new SaslAuthenticateRequestData().setAuthBytes(first));
    return new String(answer.authBytes(), UTF_8).replaceFirst("r=[^,]*,", "");
  }

  @Test
  void aRevokedTokenEndsItsConnections() throws Exception {
    try (Admin admin = Admin.create(sasl("PLAIN", "", token("revoked")))) {
      admin.describeCluster().clusterId().get(60, TimeUnit.SECONDS);
      assertThat(service.server().openConnections()).isPositive();

      tokens.revoke("revoked");

      assertThatThrownBy(
              () ->
                  Awaitility.await()
                      .atMost(Duration.ofSeconds(60))
                      .until(
                          () -> {
                            admin.describeCluster().clusterId().get(60, TimeUnit.SECONDS);
                            return false;
                          }))
          .rootCause()
          .isInstanceOf(SaslAuthenticationException.class);
    }
  }

  @Test
  void aCallerWithLimitsIsSlowedDown() throws Exception {
    RateLimits limits =
        new RateLimits(OptionalLong.of(2), OptionalLong.empty(), OptionalLong.empty());
    try (Admin admin = Admin.create(sasl("PLAIN", "", token("slow", limits)))) {
      admin.describeCluster().clusterId().get(60, TimeUnit.SECONDS);
      long beganNanos = System.nanoTime();
      for (int i = 0; i < 5; i++) {
        admin.describeCluster().clusterId().get(60, TimeUnit.SECONDS);
      }
      assertThat(Duration.ofNanos(System.nanoTime() - beganNanos))
          .isGreaterThan(Duration.ofSeconds(1));
    }
  }

  @Test
  void whoHasShownNothingMayOnlyAskForVersions() {
    var messages = new RandomMessages(new Random(1));
    byte[] versions = messages.request(ApiKeys.API_VERSIONS, (short) 0, 1);
    byte[] cluster = messages.request(ApiKeys.DESCRIBE_CLUSTER, (short) 0, 2);

    assertThat(service.answerTo(versions)).isNotEmpty();
    assertThat(service.answerTo(cluster)).isEmpty();
    assertThat(service.answerTo(versions, cluster)).isEqualTo(service.answerTo(versions));
  }
}
