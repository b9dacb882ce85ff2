package io.ottla.replication.rpc;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.TestCertificates;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests mutual TLS between nodes, with {@code openssl} as a reference client. */
class PeerTlsTest {
  private static final Duration TIMEOUT = HangTimeout.DURATION;

  @TempDir static Path certificateDirectory;

  private static PeerFiles clientFiles;
  private static PeerFiles untrustedFiles;

  @TempDir Path directory;
  private PeerFiles serverFiles;
  private PeerServer server;

  @BeforeAll
  static void createCertificates() throws IOException {
    CertificateAuthority authority = TestCertificates.copyTo(certificateDirectory);

    TestCertificates.issue(authority, "client", List.of("10.0.0.7"));
    clientFiles = peerFiles(certificateDirectory, "client", authority);
    Path otherCaDirectory = certificateDirectory.resolve("elsewhere");
    TestCertificates.createAuthority(otherCaDirectory);
    untrustedFiles = peerFiles(otherCaDirectory, "ca", authority);
  }

  /**
   * Returns a loopback address without a host name, so that certificates are matched by IP address.
   */
  private static InetSocketAddress ephemeralAddress() {
    return new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0);
  }

  private static PeerFiles peerFiles(Path directory, String name, CertificateAuthority authority) {
    return new PeerFiles(
        directory.resolve(name + ".pem"),
        directory.resolve(name + "-key.pem"),
        authority.certificate());
  }

  @BeforeEach
  void startServer() throws Exception {
    serverFiles =
        new PeerFiles(
            Files.copy(certificateDirectory.resolve("server.pem"), directory.resolve("own.pem")),
            Files.copy(
                certificateDirectory.resolve("server-key.pem"), directory.resolve("own-key.pem")),
            clientFiles.authorities());
    server = PeerServer.start(ephemeralAddress(), Optional.of(PeerTls.open(serverFiles)));
    server.register("echo", new EchoService());
  }

  @AfterEach
  void stopServer() throws Exception {
    server.close();
  }

  private record EchoService() implements PeerService {
    @Override
    public int maxRequestBytes() {
      return 100;
    }

    @Override
    public ConnectionHandler newHandler() {
      return request -> request;
    }
  }

  private void call(PeerTls clientTls) throws IOException {
    try (PeerConnection connection =
        PeerConnection.open(server.address(), Optional.of(clientTls), "echo", TIMEOUT)) {
      assertThat(connection.call(Frame.of(7, "hello".getBytes(UTF_8)), TIMEOUT).text())
          .isEqualTo("hello");
    }
  }

  @Test
  void acceptsOnlyPeersSignedByTrustedAuthority() throws Exception {
    call(PeerTls.open(clientFiles));

    PeerTls untrustedTls = PeerTls.open(untrustedFiles);
    assertThatThrownBy(() -> call(untrustedTls)).isInstanceOf(IOException.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void peerConnectsWhileTheOldestUnfinishedHandshakesAreEvicted(boolean hasTls) throws Exception {
    Optional<PeerTls> serverTls = Optional.of(PeerTls.open(serverFiles)).filter(_ -> hasTls);
    Optional<PeerTls> clientTls = Optional.of(PeerTls.open(clientFiles)).filter(_ -> hasTls);
    List<Socket> hostile = new ArrayList<>();
    try (PeerServer attacked = PeerServer.start(ephemeralAddress(), serverTls, 4)) {
      attacked.register("echo", new EchoService());
      for (int i = 0; i < 20; i++) {
        hostile.add(new Socket(attacked.address().getAddress(), attacked.address().getPort()));
      }

      try (PeerConnection peer =
          PeerConnection.open(attacked.address(), clientTls, "echo", TIMEOUT)) {
        assertThat(peer.call(Frame.of(7, "hello".getBytes(UTF_8)), TIMEOUT).text())
            .isEqualTo("hello");
      }

      // The victims were closed before the peer was served, and so not by their timeout.
      for (Socket evicted : hostile.subList(0, 17)) {
        evicted.setSoTimeout(Math.toIntExact(PeerConnection.HANDSHAKE_TIMEOUT.toMillis() / 2));
        assertThat(evicted.getInputStream().read()).isEqualTo(-1);
      }
    } finally {
      hostile.forEach(Sockets::closeQuietly);
    }
  }

  @Test
  void rejectsServerCertificateForAnotherAddress() throws Exception {
    PeerTls clientTls = PeerTls.open(clientFiles);
    try (PeerServer impostor = PeerServer.start(ephemeralAddress(), Optional.of(clientTls))) {
      assertThatThrownBy(
              () ->
                  PeerConnection.open(impostor.address(), Optional.of(clientTls), "echo", TIMEOUT))
          .hasMessageContaining("127.0.0.1");
    }
  }

  @Test
  @Tag("merge")
  void requiresTls13AndClientCertificate() throws Exception {
    String certificate = clientFiles.certificate().toString();
    String key = clientFiles.key().toString();

    assertThat(openssl("-tls1_3", "-cert", certificate, "-key", key)).contains("Verification: OK");
    assertThat(openssl("-tls1_2", "-cert", certificate, "-key", key))
        .contains("alert protocol version");
    assertThat(openssl("-tls1_3", "-ign_eof")).contains("alert");
  }

  private String openssl(String... options) throws Exception {
    List<String> command = new ArrayList<>(List.of("openssl", "s_client"));
    command.addAll(List.of("-connect", "127.0.0.1:" + server.address().getPort()));
    command.addAll(List.of("-CAfile", clientFiles.authorities().toString()));
    command.addAll(List.of(options));
    Path output = directory.resolve("openssl.txt");
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      process.getOutputStream().close();
      assertThat(process.waitFor(HangTimeout.DURATION)).as("openssl has exited").isTrue();
    } finally {
      process.destroyForcibly();
    }
    return Files.readString(output, ISO_8859_1);
  }

  /**
   * Detects the reload by installing the client's certificate, which is not valid for the server's
   * address.
   */
  @Test
  @Tag("merge")
  void reloadsCertificateForNewConnectionsAndIgnoresMalformedFile() throws Exception {
    PeerTls clientTls = PeerTls.open(clientFiles);
    call(clientTls);

    replaceServerCertificate(clientFiles.certificate(), clientFiles.key());
    Awaitility.await()
        .untilAsserted(() -> assertThatThrownBy(() -> call(clientTls)).hasMessageContaining("127"));

    replaceServerCertificate(
        certificateDirectory.resolve("server.pem"), certificateDirectory.resolve("server-key.pem"));
    Awaitility.await().ignoreExceptions().untilAsserted(() -> call(clientTls));

    Files.writeString(serverFiles.certificate(), "half a certif");
    Awaitility.await()
        .pollInterval(Duration.ofMillis(250))
        .during(Duration.ofMillis(1_500))
        .untilAsserted(() -> call(clientTls));
  }

  private void replaceServerCertificate(Path certificate, Path key) throws IOException {
    Files.copy(key, serverFiles.key(), StandardCopyOption.REPLACE_EXISTING);
    Files.copy(certificate, serverFiles.certificate(), StandardCopyOption.REPLACE_EXISTING);
  }

  /** Accumulators write on virtual threads, while a platform thread is blocked in a read. */
  @Test
  void asyncConnectionWritesWhileItsReaderWaits() throws Exception {
    try (PeerClient client =
            new PeerClient(server::address, Optional.of(PeerTls.open(clientFiles)), "echo");
        AsyncConnection connection = new AsyncConnection(client, Thread::new)) {
      for (byte number = 0; number < 10; number++) {
        Frame request = Frame.of(7, new byte[] {number});

        CompletableFuture<Frame> response =
            CompletableFuture.completedFuture(request)
                .thenComposeAsync(
                    frame -> connection.call(frame, TIMEOUT), Thread::startVirtualThread);

        assertThat(response.get().body()).isEqualTo(request.body());
      }
    }
  }
}
