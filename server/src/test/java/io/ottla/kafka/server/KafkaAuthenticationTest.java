package io.ottla.kafka.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.sasl.SaslSession;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.ClientCertificates;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.ReloadListener;
import io.ottla.security.tls.TestCertificates;
import io.ottla.security.tls.TlsFiles;
import io.ottla.security.tls.TlsIdentity;
import io.ottla.security.token.TestTokenRegistries;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.TokenRegistry;
import io.ottla.security.token.Tokens;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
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

/** Tests every supported authentication mechanism with the Kafka Java client. */
class KafkaAuthenticationTest {
  private static final String CLUSTER_ID = "a-cluster";
  @TempDir private static Path directory;

  private static final Queue<String> principalNames = new ConcurrentLinkedQueue<>();
  private static CertificateAuthority authority;
  private static TlsIdentity identity;
  private static Tokens tokens;
  private static TokenRegistry tokenRegistry;
  private static KafkaServerFixture fixture;
  private static int port;

  @BeforeAll
  static void start() throws IOException {
    authority = TestCertificates.copyTo(directory.resolve("certs"));
    Path certificate = authority.certificate().resolveSibling("server.pem");
    Path trusted = Files.copy(authority.certificate(), directory.resolve("clients.pem"));
    identity =
        TlsIdentity.start(
            new TlsFiles(
                certificate,
                certificate.resolveSibling("server-key.pem"),
                Optional.of(trusted),
                Optional.empty()),
            ReloadListener.NONE);
    TokenFile file = new TokenFile(new SystemDisk(), directory.resolve("tokens.json"));
    tokens = new Tokens(file, InstantSource.system());
    createToken("first");
    tokenRegistry = TestTokenRegistries.start(file, InstantSource.system(), new AuditLog());
    AuthenticatorChain authenticators =
        AuthenticatorChain.of(
            List.of(tokenRegistry),
            Optional.of(
                new ClientCertificates(
                    identity.clientAuthorities(),
                    Map.of("shop", Permissions.ALL),
                    RateLimits.NONE,
                    InstantSource.system())));
    fixture =
        new KafkaServerFixture(
            List.of(metadataApi(), describeClusterApi()),
            KafkaServer.Timeouts.DEFAULT,
            authenticators,
            Optional.of(identity));
    port = fixture.listen().port();
  }

  @AfterAll
  static void stop() {
    fixture.close();
    tokenRegistry.close();
    identity.close();
  }

  /** Connections of the previous test may still be closing. */
  @BeforeEach
  void awaitNoConnections() {
    Awaitility.await().until(() -> fixture.metrics.connections() == 0);
  }

  private static String createToken(String name) {
    return createToken(name, RateLimits.NONE);
  }

  private static String createToken(String name, RateLimits limits) {
    try {
      return tokens.create(name, Permissions.ALL, limits, Optional.empty()).secret().reveal();
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  private static Api<?> metadataApi() {
    return Api.<MetadataRequestData>of(
        ApiKeys.METADATA,
        0,
        12,
        call -> {
          var response = new MetadataResponseData().setClusterId(CLUSTER_ID).setControllerId(1);
          response
              .brokers()
              .add(
                  new MetadataResponseData.MetadataResponseBroker()
                      .setNodeId(1)
                      .setHost("localhost")
                      .setPort(port));
          return new Response.Ready(new MetadataResponse(response, call.version()));
        });
  }

  private static Api<?> describeClusterApi() {
    return Api.<DescribeClusterRequestData>of(
        ApiKeys.DESCRIBE_CLUSTER,
        0,
        1,
        call -> {
          principalNames.add(call.client().principal().name());
          return new Response.Ready(
              new DescribeClusterResponse(
                  new DescribeClusterResponseData().setClusterId(CLUSTER_ID).setControllerId(1)));
        });
  }

  private static Map<String, Object> tlsConfig() {
    Map<String, Object> config = KafkaClients.config("localhost:" + port);
    config.put("security.protocol", "SSL");
    config.put("ssl.truststore.type", "PEM");
    config.put("ssl.truststore.location", authority.certificate().toString());

    return config;
  }

  private static Map<String, Object> saslConfig(String mechanism, String user, String password) {
    Map<String, Object> config = tlsConfig();
    boolean isPlain = mechanism.equals("PLAIN");
    config.put("security.protocol", "SASL_SSL");
    config.put("sasl.mechanism", mechanism);
    config.put(
        "sasl.jaas.config",
        "org.apache.kafka.common.security.%s.%sLoginModule required username=\"%s\" password=\"%s\";"
            .formatted(isPlain ? "plain" : "scram", isPlain ? "Plain" : "Scram", user, password));
    return config;
  }

  /**
   * Sends a request with the given client configuration and returns the authenticated principal's
   * name.
   */
  private static String authenticate(Map<String, Object> config) throws Exception {
    principalNames.clear();
    try (Admin admin = Admin.create(config)) {
      assertThat(admin.describeCluster().clusterId().get()).isEqualTo(CLUSTER_ID);
    }
    return principalNames.element();
  }

  @Test
  void plainAcceptsTokenAsPasswordForAnyUser() throws Exception {
    assertThat(authenticate(saslConfig("PLAIN", "anybody", createToken("plain"))))
        .isEqualTo("plain");
  }

  @Test
  void scramAuthenticatesWithToken() throws Exception {
    String token = createToken("scram");

    assertThat(authenticate(saslConfig("SCRAM-SHA-256", "scram", token))).isEqualTo("scram");
    assertThat(authenticate(saslConfig("SCRAM-SHA-512", "scram", token))).isEqualTo("scram");
  }

  @Test
  void oauthBearerAuthenticatesWithToken() throws Exception {
    Map<String, Object> config = tlsConfig();
    config.put("security.protocol", "SASL_SSL");
    config.put("sasl.mechanism", "OAUTHBEARER");
    config.put("sasl.jaas.config", OAuthBearerLoginModule.class.getName() + " required;");
    config.put("sasl.login.callback.handler.class", BearerTokenHandler.class);
    BearerTokenHandler.secret = createToken("bearer");

    assertThat(authenticate(config)).isEqualTo("bearer");

    BearerTokenHandler.secret = "unknown";
    assertThatThrownBy(() -> authenticate(config))
        .cause()
        .isInstanceOf(SaslAuthenticationException.class)
        .hasMessageContaining("revoked or expired");
  }

  /** Login callback handler that supplies the OAUTHBEARER token to the Kafka client. */
  public static final class BearerTokenHandler implements AuthenticateCallbackHandler {
    private static volatile String secret = "";

    @Override
    public void configure(
        Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {}

    @Override
    public void handle(Callback[] callbacks) {
      for (Callback callback : callbacks) {
        if (callback instanceof OAuthBearerTokenCallback tokenCallback) {
          tokenCallback.token(new Token(secret, System.currentTimeMillis()));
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
  void clientCertificateAuthenticatesWithoutSasl() throws Exception {
    Path certificate = authority.certificate().resolveSibling("shop.pem");
    Map<String, Object> config = tlsConfig();
    config.put("ssl.keystore.type", "PEM");
    config.put("ssl.keystore.certificate.chain", Files.readString(certificate));
    config.put("ssl.keystore.key", Files.readString(certificate.resolveSibling("shop-key.pem")));

    assertThat(authenticate(config)).contains("shop");
  }

  @Test
  void rejectsInvalidCredentialsWithMessage() throws Exception {
    String token = createToken("right");

    assertThatThrownBy(() -> authenticate(saslConfig("PLAIN", "right", token + "x")))
        .isInstanceOf(ExecutionException.class)
        .cause()
        .isInstanceOf(SaslAuthenticationException.class)
        .hasMessageContaining("revoked or expired");
    assertThatThrownBy(() -> authenticate(saslConfig("SCRAM-SHA-256", "right", "wrong")))
        .cause()
        .isInstanceOf(SaslAuthenticationException.class);
  }

  @Test
  void scramDoesNotRevealWhichUsersExist() throws Exception {
    String saltBefore = saltOf("later");
    Throwable unknownUserError =
        catchThrowable(() -> authenticate(saslConfig("SCRAM-SHA-256", "later", "wrong")));

    createToken("later");
    Throwable wrongPasswordError =
        catchThrowable(() -> authenticate(saslConfig("SCRAM-SHA-256", "later", "wrong")));

    assertThat(unknownUserError)
        .cause()
        .isInstanceOf(SaslAuthenticationException.class)
        .hasMessage(wrongPasswordError.getCause().getMessage());
    assertThat(saltBefore)
        .startsWith("s=")
        .isEqualTo(saltOf("later"))
        .isNotEqualTo(saltOf("other"));
  }

  /**
   * Returns the salt and iteration count, which follow the nonce in the SCRAM server-first-message.
   */
  private static String saltOf(String name) throws InterruptedException {
    var session =
        new SaslSession(
            AuthenticatorChain.of(List.of(tokenRegistry), Optional.empty()),
            InetAddress.getLoopbackAddress());
    session.handshake(new SaslHandshakeRequestData().setMechanism("SCRAM-SHA-256"));
    byte[] clientFirst = ("n,,n=" + name + ",r=nonce").getBytes(UTF_8);
    var response =
        session.authenticate(new SaslAuthenticateRequestData().setAuthBytes(clientFirst));
    return new String(response.authBytes(), UTF_8).replaceFirst("r=[^,]*,", "");
  }

  @Test
  void revokingTokenClosesItsConnections() throws Exception {
    try (Admin admin = Admin.create(saslConfig("PLAIN", "", createToken("revoked")))) {
      admin.describeCluster().clusterId().get();
      assertThat(fixture.metrics.connections()).isPositive();

      tokens.revoke("revoked");

      assertThatThrownBy(() ->
              Awaitility.await()
                  .until(() -> {
                    admin.describeCluster().clusterId().get();
                    return false;
                  }))
          .rootCause()
          .isInstanceOf(SaslAuthenticationException.class);
    }
  }

  @Test
  void throttlesPrincipalWithRateLimits() throws Exception {
    RateLimits limits =
        new RateLimits(OptionalLong.of(2), OptionalLong.empty(), OptionalLong.empty());
    try (Admin admin = Admin.create(saslConfig("PLAIN", "", createToken("slow", limits)))) {
      admin.describeCluster().clusterId().get();
      long startNanos = System.nanoTime();
      for (int i = 0; i < 5; i++) {
        admin.describeCluster().clusterId().get();
      }
      assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
          .isGreaterThan(Duration.ofSeconds(1));
    }
  }

  @Test
  void unauthenticatedClientMayOnlyRequestApiVersions() {
    var messages = new RandomMessages(new Random(1));
    byte[] apiVersions = messages.request(ApiKeys.API_VERSIONS, (short) 0, 1);
    byte[] describeCluster = messages.request(ApiKeys.DESCRIBE_CLUSTER, (short) 0, 2);

    assertThat(fixture.exchange(apiVersions)).isNotEmpty();
    assertThat(fixture.exchange(describeCluster)).isEmpty();
    assertThat(fixture.exchange(apiVersions, describeCluster))
        .isEqualTo(fixture.exchange(apiVersions));
  }
}
