package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.server.HttpServer;
import io.ottla.http.wire.head.AllowedOrigins;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.ClientCertificates;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.authorization.Permissions.Role;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.ReloadListener;
import io.ottla.security.tls.TestCertificates;
import io.ottla.security.tls.TlsFiles;
import io.ottla.security.tls.TlsIdentity;
import io.ottla.security.token.TestTokenRegistries;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.TokenRegistry;
import io.ottla.security.token.Tokens;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests authentication with TLS client certificates, using {@code curl} as the client. */
class ClientCertificateAuthenticationTest {
  private static final String OPERATOR = "ops";
  private static final String WRITER = "shop";
  private static final String UNLISTED = "stranger";

  @TempDir private static Path directory;

  private static CertificateAuthority authority;
  private static Path trustedCaFile;
  private static String token;
  private static TokenRegistry tokenRegistry;
  private static TlsIdentity identity;
  private static EmbeddedDeployment server;

  @BeforeAll
  static void start() throws Exception {
    authority = TestCertificates.copyTo(directory.resolve("certs"));
    Path certificate = authority.certificate().resolveSibling("server.pem");
    for (String client : List.of(OPERATOR, WRITER, UNLISTED)) {
      TestCertificates.issueForClient(authority, client);
    }
    trustedCaFile = Files.copy(authority.certificate(), directory.resolve("clients.pem"));
    TokenFile file = new TokenFile(new SystemDisk(), directory.resolve("tokens.json"));
    token =
        new Tokens(file, InstantSource.system())
            .create("reader", Permissions.parse("describe:*"), Optional.empty())
            .secret()
            .reveal();
    tokenRegistry = TestTokenRegistries.start(file, InstantSource.system(), new AuditLog());
    identity =
        TlsIdentity.start(
            new TlsFiles(
                certificate,
                certificate.resolveSibling("server-key.pem"),
                Optional.of(trustedCaFile),
                Optional.empty()),
            ReloadListener.NONE);
    ClientCertificates certificates =
        new ClientCertificates(
            identity.clientAuthorities(),
            Map.of(
                OPERATOR,
                Permissions.of(Role.OPERATOR),
                "CN=" + WRITER,
                Permissions.parse("produce:o")),
            RateLimits.NONE,
            InstantSource.system());
    server =
        EmbeddedDeployment.open(
            directory.resolve("data"),
            new HttpServer.Security(
                AuthenticatorChain.of(List.of(tokenRegistry), Optional.of(certificates)),
                Optional.empty(),
                Optional.of(identity),
                new AllowedOrigins("127.0.0.1", true, Set.of(), Set.of()),
                new AuditLog()));
    assertThat(requestAs(OPERATOR, "/cluster", "-d", "{\"name\":\"c1\",\"num_brokers\":1}"))
        .endsWith(" 201");
    assertThat(requestAs(OPERATOR, "/topic", "-d", "{\"name\":\"o\"}")).endsWith(" 201");
  }

  @AfterAll
  static void stop() throws IOException {
    server.close();
    identity.close();
    tokenRegistry.close();
  }

  /**
   * Sends a request with the given client's certificate, or with none if {@code client} is empty.
   *
   * @return the output of curl: the response body, a space and the status code
   */
  private static String requestAs(String client, String path, String... options) throws Exception {
    Process curl = curl(authority, client, path, options);
    String output = new String(curl.getInputStream().readAllBytes(), UTF_8);
    curl.waitFor();
    return output.strip();
  }

  private static Process curl(
      CertificateAuthority issuer, String client, String path, String... options)
      throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of("curl", "-sS", "-m", Long.toString(2 * HangTimeout.SECONDS), "--cacert"));
    command.add(authority.certificate().toString());
    if (!client.isEmpty()) {
      Path key = issuer.certificate().resolveSibling(client + "-key.pem");
      command.addAll(
          List.of("--cert", issuer.certificate().resolveSibling(client + ".pem").toString()));
      command.addAll(List.of("--key", key.toString()));
    }
    command.addAll(List.of("-w", " %{http_code}", "https://localhost:" + server.port() + path));
    command.addAll(List.of(options));
    return new ProcessBuilder(command).redirectErrorStream(true).start();
  }

  @Test
  void certificateGrantsPermissionsOfItsSubject() throws Exception {
    assertThat(requestAs(OPERATOR, "/topic/o")).endsWith(" 200");
    assertThat(requestAs(WRITER, "/events", "-d", "{\"topic\":\"o\",\"value\":1}"))
        .endsWith(" 201");
    assertThat(requestAs(WRITER, "/events?topic=o"))
        .contains("CN=shop does not have the required permission")
        .endsWith(" 403");
  }

  @Test
  void errorForUnlistedSubjectNamesIt() throws Exception {
    assertThat(requestAs(UNLISTED, "/topic")).contains("CN=stranger").endsWith(" 403");
  }

  @Test
  void callerEndpointReturnsPrincipalAndPermissions() throws Exception {
    assertThat(requestAs(OPERATOR, "/caller"))
        .contains(
            "{\"name\":\"CN=ops\",\"authentication\":\"certificate\",\"permissions\":[\"operator\"],"
                + "\"owner\":\"certificate:CN=ops\",\"may\":{\"administer\":false,\"operate\":true,");
    assertThat(requestAs(UNLISTED, "/caller"))
        .contains("\"CN=stranger\"", "\"permissions\":[]")
        .endsWith(" 200");
    assertThat(requestAs(UNLISTED, "/caller", "-H", "Authorization: Bearer " + token))
        .contains(
            "{\"name\":\"reader\",\"authentication\":\"token\",\"permissions\":[\"describe:*\"],"
                + "\"owner\":\"token:reader\",\"may\":{\"administer\":false,\"operate\":false,");
  }

  @Test
  void clientCertificateIsOptionalInHandshake() throws Exception {
    assertThat(requestAs("", "/health/live")).endsWith(" 200");
    assertThat(requestAs("", "/topic")).contains("token", "certificate").endsWith(" 401");
  }

  @Test
  void tokenTakesPrecedenceOverCertificate() throws Exception {
    assertThat(requestAs(OPERATOR, "/topic/o", "-H", "Authorization: Bearer " + token))
        .endsWith(" 200");
    assertThat(
            requestAs(OPERATOR, "/topic/o", "-X", "DELETE", "-H", "Authorization: Bearer " + token))
        .contains("reader does not have the required permission")
        .endsWith(" 403");
    assertThat(requestAs(OPERATOR, "/topic/o", "-H", "Authorization: Bearer wrong"))
        .endsWith(" 401");
  }

  @Test
  void rejectsCertificateFromUntrustedAuthority() throws Exception {
    CertificateAuthority otherAuthority =
        TestCertificates.createAuthority(directory.resolve("other"));
    TestCertificates.issueForClient(otherAuthority, OPERATOR);

    Process curl = curl(otherAuthority, OPERATOR, "/topic");

    assertThat(new String(curl.getInputStream().readAllBytes(), UTF_8)).doesNotContain(" 200");
  }

  @Test
  void removingAuthorityRejectsItsCertificatesAndClosesOpenStreams() throws Exception {
    Process stream =
        curl(authority, OPERATOR, "/events?topic=o&partition=0&offset=0&follow=true", "-N");
    Awaitility.await().until(() -> server.inFlightRequests() == 1);
    CertificateAuthority otherAuthority =
        TestCertificates.createAuthority(directory.resolve("next"));
    try {
      replaceTrustedCa(otherAuthority.certificate());

      assertThat(stream.waitFor(HangTimeout.DURATION)).isTrue();
      assertThat(requestAs(OPERATOR, "/topic/o")).doesNotEndWith(" 200");
    } finally {
      stream.destroy();
      replaceTrustedCa(authority.certificate());
      Awaitility.await().until(() -> requestAs(OPERATOR, "/topic/o").endsWith(" 200"));
    }
  }

  private static void replaceTrustedCa(Path certificate) throws IOException {
    Path tempFile =
        Files.copy(certificate, directory.resolve("next.pem"), StandardCopyOption.REPLACE_EXISTING);
    Files.move(tempFile, trustedCaFile, StandardCopyOption.ATOMIC_MOVE);
  }
}
