package io.ottla.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.ottla.driver.Api;
import io.ottla.kafka.sasl.SaslSession;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.rpc.PeerFiles;
import io.ottla.replication.rpc.PeerTls;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.Pem;
import io.ottla.security.tls.ReloadListener;
import io.ottla.security.tls.TestCertificates;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.TestConfigurations;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the settings for tokens, identity providers and client certificates. */
class SecuritySetupTest {
  private static final String ISSUER = "https://id.example.org";

  private static final String TLS =
      "--tls-cert=$/server.pem --tls-key=$/server-key.pem --tls-client-ca=$/ca.pem";

  private static final String PROVIDER =
      "--oidc-issuer=" + ISSUER + " --oidc-keys=$/keys.json --oidc-permissions=ops=operator";

  private final Instant expiresAt = Instant.now().plusSeconds(86_400);

  @TempDir private Path directory;
  private CertificateAuthority authority;
  private ECKey key;

  @BeforeEach
  void createKeys() throws Exception {
    authority = TestCertificates.copyTo(directory);
    key = new ECKeyGenerator(Curve.P_256).generate();
    Files.writeString(directory.resolve("keys.json"), new JWKSet(key).toString());
  }

  @Test
  void oauthBearerAcceptsAnAccessTokenAndRejectsMalformedOnes() throws Exception {
    String token = jwt("ada", expiresAt);
    try (SecuritySetup setup = SecuritySetup.open(configure(PROVIDER))) {
      AuthenticatorChain chain = setup.security().authenticators();

      for (String malformed : List.of(Base64URL.encode("null") + ".e30.AAAA", token + "!")) {
        assertThat(authenticateWithSasl(chain, malformed))
            .isEqualTo(Errors.SASL_AUTHENTICATION_FAILED);
      }
      assertThat(authenticateWithSasl(chain, token)).isEqualTo(Errors.NONE);
    }
  }

  private static Errors authenticateWithSasl(AuthenticatorChain authenticators, String token)
      throws InterruptedException {
    var session = new SaslSession(authenticators, InetAddress.getLoopbackAddress());
    session.handshake(new SaslHandshakeRequestData().setMechanism("OAUTHBEARER"));
    byte[] message = ("n,,\1auth=Bearer " + token + "\1\1").getBytes(UTF_8);
    return Errors.forCode(
        session.authenticate(new SaslAuthenticateRequestData().setAuthBytes(message)).errorCode());
  }

  @Test
  void allJwtsOfASubjectShareItsRateLimitsInBothProtocols() throws Exception {
    String[] flags =
        flags(PROVIDER + " --create-cluster --oidc-rate-limits=received_bytes_per_second=1024");
    try (var server = InProcessServer.start(directory.resolve("data"), flags);
        Admin admin = adminWith(server, jwt("ada", expiresAt))) {
      // The names use the allowance of more than ten minutes.
      var _ =
          admin.describeTopics(
              IntStream.range(0, 3000).mapToObj(i -> "t".repeat(240) + i).toList());

      String renewed = jwt("ada", expiresAt.plusSeconds(1));
      await().until(() -> status(server, renewed) == 429);
      assertThat(status(server, jwt("bob", expiresAt))).isEqualTo(200);
      admin.close(Duration.ZERO);
    }
  }

  @Test
  void oldTokenFileInAReadOnlyDirectoryRevivesNoTokenAfterARestart() throws Exception {
    Path file = directory.resolve("tokens.json");
    var tokens = new Tokens(new TokenFile(new SystemDisk(), file), InstantSource.system());
    String kept = tokens.create("kept", Permissions.ALL, Optional.empty()).secret().reveal();
    String leaked = tokens.create("leaked", Permissions.ALL, Optional.empty()).secret().reveal();
    String old = Files.readString(file);
    tokens.revoke("leaked");
    // Unlike permissions, this obstacle keeps root from writing tokens.json.accepted too.
    Path obstacle = Files.createDirectories(directory.resolve("tokens.json.accepted.tmp/full"));
    assertThat(validAfterStart(kept, leaked)).containsExactly(kept);

    Files.writeString(file, old);

    assertThat(validAfterStart(kept, leaked)).containsExactly(kept);
    Files.delete(obstacle);
    assertThat(validAfterStart(kept, leaked)).containsExactly(kept);
    Files.delete(directory.resolve("tokens.json.accepted"));
    assertThat(validAfterStart(kept, leaked)).containsExactly(kept, leaked);
  }

  private List<String> validAfterStart(String... secrets) throws Exception {
    try (var setup =
        SecuritySetup.open(configure("--data-dir=$/data --token-file=$/tokens.json"))) {
      setup.startReloading();
      AuthenticatorChain chain = setup.security().authenticators();
      List<String> valid = new ArrayList<>();
      for (String secret : secrets) {
        if (authenticateWithSasl(chain, secret) == Errors.NONE) {
          valid.add(secret);
        }
      }
      return valid;
    }
  }

  static Admin adminWith(InProcessServer server, String token) {
    String login =
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"any\""
            + " password=\"%s\";".formatted(token);
    return Admin.create(
        Map.of(
            "bootstrap.servers",
            server.bootstrap(),
            "security.protocol",
            "SASL_PLAINTEXT",
            "sasl.mechanism",
            "PLAIN",
            "sasl.jaas.config",
            login));
  }

  private static int status(InProcessServer server, String token) throws Exception {
    try (Api api =
        new Api(URI.create("http://any:" + token + "@127.0.0.1:" + server.wiring().port()))) {
      return api.get("/caller").status();
    }
  }

  @Test
  void allCertificatesOfASubjectShareItsRateLimits() throws Exception {
    String limits = " --tls-client-rate-limits=sent_bytes_per_second=1024";
    try (SecuritySetup setup = SecuritySetup.open(configure(TLS + limits))) {
      AuthenticatorChain chain = setup.security().authenticators();

      var _ = chain.quotaTrackerFor(newClient(chain, "shop")).recordSent(1 << 30);

      assertThat(chain.quotaTrackerFor(newClient(chain, "shop")).tryAcquireRequest()).isPositive();
      assertThat(chain.quotaTrackerFor(newClient(chain, "bank")).tryAcquireRequest()).isZero();
    }
  }

  private Principal newClient(AuthenticatorChain chain, String name) throws IOException {
    Path certificate = TestCertificates.issueForClient(authority, name);
    return chain.authenticate(Pem.readCertificates(certificate)).orElseThrow();
  }

  /** Each of the two loaders also reloads its files while the server runs. */
  @Test
  void neitherListenerLoadsACaThatIsTrustedForBothClientsAndNodes() throws Exception {
    CertificateAuthority nodes = TestCertificates.createAuthority(directory.resolve("peers"));
    TestCertificates.issue(nodes, "node", List.of("127.0.0.1"));
    Configuration configuration =
        configure(TLS + " --peer=127.0.0.1:1 --join=127.0.0.1:1 --peer-tls=$/peers");
    SecuritySetup.open(configuration).close();
    PeerFiles peerFiles =
        new PeerFiles(
            directory.resolve("peers/node.pem"),
            directory.resolve("peers/node-key.pem"),
            nodes.certificate(),
            Optional.of(authority.certificate()));
    String clientCa = Files.readString(authority.certificate());
    Path subordinate = TestCertificates.issue(nodes, "subordinate", List.of());

    for (Path added : List.of(nodes.certificate(), subordinate)) {
      String certificate = Files.readString(added).split("(?<=-----END CERTIFICATE-----)", 2)[0];
      Files.writeString(authority.certificate(), clientCa + certificate);

      assertThatThrownBy(() -> SecuritySetup.open(configuration).close())
          .hasMessageContaining("could act as nodes");
      assertThatThrownBy(() -> PeerTls.open(peerFiles, "127.0.0.1", ReloadListener.NONE))
          .hasMessageContaining("could act as nodes");
    }
  }

  private String jwt(String subject, Instant expiry) throws Exception {
    var token =
        new SignedJWT(
            new JWSHeader.Builder(JWSAlgorithm.ES256).type(new JOSEObjectType("at+jwt")).build(),
            new JWTClaimsSet.Builder()
                .issuer(ISSUER)
                .audience("ottla")
                .subject(subject)
                .expirationTime(Date.from(expiry))
                .claim("groups", "ops")
                .build());
    token.sign(new ECDSASigner(key));
    return token.serialize();
  }

  private Configuration configure(String flags) throws Exception {
    return TestConfigurations.of(flags(flags));
  }

  /** Splits options, in which {@code $} stands for the test's directory. */
  private String[] flags(String text) {
    return Stream.of(text.split(" "))
        .map(flag -> flag.replace("$", directory.toString()))
        .toArray(String[]::new);
  }
}
