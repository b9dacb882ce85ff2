package io.ottla.replication.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.TestCertificates;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes with certificates; the other judge is {@code openssl}. */
class PeerTlsTest {
  private static final Duration LONG = Duration.ofSeconds(20);

  /** The certificates are made once, because that takes seconds. */
  @TempDir static Path made;

  private static PeerFiles client;
  private static PeerFiles stranger;

  @TempDir Path directory;
  private PeerFiles own;
  private PeerServer server;

  @BeforeAll
  static void certificates() throws IOException {
    CertificateAuthority authority = TestCertificates.copyTo(made);

    authority.issue("client", List.of("10.0.0.7"));
    client = files(made, "client", authority);
    Path elsewhere = made.resolve("elsewhere");
    CertificateAuthority.open(new SystemDisk(), elsewhere);
    stranger = files(elsewhere, "ca", authority);
  }

  /** Certificates name the address, so it has no name of its own. */
  private static InetSocketAddress anyPort() {
    return new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0);
  }

  private static PeerFiles files(Path directory, String name, CertificateAuthority authority) {
    return new PeerFiles(
        directory.resolve(name + ".pem"),
        directory.resolve(name + "-key.pem"),
        authority.certificate());
  }

  @BeforeEach
  void listens() throws Exception {
    own =
        new PeerFiles(
            Files.copy(made.resolve("server.pem"), directory.resolve("own.pem")),
            Files.copy(made.resolve("server-key.pem"), directory.resolve("own-key.pem")),
            client.authorities());
    server = PeerServer.start(anyPort(), Optional.of(PeerTls.open(own)));
    server.serve("echo", new Echo());
  }

  @AfterEach
  void ends() throws Exception {
    server.close();
  }

  private record Echo() implements PeerService {
    @Override
    public int longestRequestBytes() {
      return 100;
    }

    @Override
    public Answers connected() {
      return request -> request;
    }
  }

  private void call(PeerTls as) throws IOException {
    try (PeerConnection connection =
        PeerConnection.open(server.address(), Optional.of(as), "echo", LONG)) {
      assertThat(connection.call(Frame.of(7, "hello".getBytes(UTF_8)), LONG).text())
          .isEqualTo("hello");
    }
  }

  @Test
  void nodesOfOneAuthorityCallEachOtherAndOthersAreKeptOut() throws Exception {
    call(PeerTls.open(client));

    PeerTls other = PeerTls.open(stranger);
    assertThatThrownBy(() -> call(other)).isInstanceOf(IOException.class);
  }

  @Test
  void aNodeWhoseCertificateNamesAnotherAddressIsNotCalled() throws Exception {
    PeerTls caller = PeerTls.open(client);
    try (PeerServer impostor = PeerServer.start(anyPort(), Optional.of(caller))) {
      assertThatThrownBy(
              () -> PeerConnection.open(impostor.address(), Optional.of(caller), "echo", LONG))
          .hasMessageContaining("127.0.0.1");
    }
  }

  @Test
  void onlyTheNewestProtocolAndOnlyWithACertificateIsSpoken() throws Exception {
    String certificate = client.certificate().toString();
    String key = client.key().toString();

    assertThat(openssl("-tls1_3", "-cert", certificate, "-key", key)).contains("Verification: OK");
    assertThat(openssl("-tls1_2", "-cert", certificate, "-key", key))
        .contains("alert protocol version");
    assertThat(openssl("-tls1_3", "-ign_eof")).contains("alert");
  }

  private String openssl(String... options) throws Exception {
    List<String> command = new ArrayList<>(List.of("timeout", "10", "openssl", "s_client"));
    command.addAll(List.of("-connect", "127.0.0.1:" + server.address().getPort()));
    command.addAll(List.of("-CAfile", client.authorities().toString()));
    command.addAll(List.of(options));
    Process running = new ProcessBuilder(command).redirectErrorStream(true).start();
    running.getOutputStream().close();
    String said = new String(running.getInputStream().readAllBytes(), UTF_8);
    running.waitFor();
    return said;
  }

  /** No caller trusts the client's certificate at the server's address. */
  @Test
  void aNewCertificateIsUsedFromTheNextConnectionAndABadOneNever() throws Exception {
    PeerTls caller = PeerTls.open(client);
    call(caller);

    replace(client.certificate(), client.key());
    Awaitility.await()
        .atMost(LONG)
        .untilAsserted(() -> assertThatThrownBy(() -> call(caller)).hasMessageContaining("127"));

    replace(made.resolve("server.pem"), made.resolve("server-key.pem"));
    Awaitility.await().atMost(LONG).ignoreExceptions().untilAsserted(() -> call(caller));

    Files.writeString(own.certificate(), "half a certif");
    Awaitility.await().during(Duration.ofMillis(1_500)).untilAsserted(() -> call(caller));
  }

  private void replace(Path certificate, Path key) throws IOException {
    Files.copy(key, own.key(), StandardCopyOption.REPLACE_EXISTING);
    Files.copy(certificate, own.certificate(), StandardCopyOption.REPLACE_EXISTING);
  }
}
