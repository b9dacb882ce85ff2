package io.ottla.replication.rpc;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.result.PageRequest;
import io.ottla.security.audit.AuditEntry;
import io.ottla.security.audit.AuditEntry.AuditOutcome;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.tls.CertificateAuthority;
import io.ottla.security.tls.ReloadListener;
import io.ottla.security.tls.TestCertificates;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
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
  private final AuditLog auditLog = new AuditLog();
  private PeerTls serverTls;
  private PeerServer server;
  private int modifications;

  @BeforeAll
  static void createCertificates() throws IOException {
    CertificateAuthority authority = TestCertificates.copyTo(certificateDirectory);

    TestCertificates.issue(authority, "client", List.of("10.0.0.7"));
    clientFiles = peerFiles(certificateDirectory, "client", authority);
    Path otherCaDirectory = certificateDirectory.resolve("elsewhere");
    CertificateAuthority other = TestCertificates.createAuthority(otherCaDirectory);
    TestCertificates.issue(other, "client", List.of("10.0.0.7"));
    TestCertificates.issue(other, "server", List.of("127.0.0.1"));
    Path both =
        Files.writeString(
            otherCaDirectory.resolve("both.pem"),
            Files.readString(authority.certificate()) + Files.readString(other.certificate()));
    untrustedFiles =
        new PeerFiles(
            otherCaDirectory.resolve("client.pem"),
            otherCaDirectory.resolve("client-key.pem"),
            both,
            Optional.empty());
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
        authority.certificate(),
        Optional.empty());
  }

  @BeforeEach
  void startServer() throws Exception {
    serverFiles =
        new PeerFiles(
            Files.copy(certificateDirectory.resolve("server.pem"), directory.resolve("own.pem")),
            Files.copy(
                certificateDirectory.resolve("server-key.pem"), directory.resolve("own-key.pem")),
            Files.copy(clientFiles.authorities(), directory.resolve("ca.pem")),
            Optional.empty());
    serverTls = PeerTls.open(serverFiles, "127.0.0.1", auditLog::writeReload);
    server = PeerServer.start(ephemeralAddress(), Optional.of(serverTls));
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

  private static PeerTls openClient(PeerFiles files) throws IOException {
    return PeerTls.open(files, "10.0.0.7", ReloadListener.NONE);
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
    call(openClient(clientFiles));

    PeerTls untrustedTls = openClient(untrustedFiles);
    assertThatThrownBy(() -> call(untrustedTls)).isInstanceOf(IOException.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void peerConnectsWhileTheOldestUnfinishedHandshakesAreEvicted(boolean hasTls) throws Exception {
    Optional<PeerTls> attackedTls = Optional.of(serverTls).filter(_ -> hasTls);
    Optional<PeerTls> clientTls = Optional.of(openClient(clientFiles)).filter(_ -> hasTls);
    List<Socket> hostile = new ArrayList<>();
    try (PeerServer attacked = PeerServer.start(ephemeralAddress(), attackedTls, 4)) {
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
    PeerTls clientTls = openClient(clientFiles);
    try (PeerServer impostor = PeerServer.start(ephemeralAddress(), Optional.of(clientTls))) {
      assertThatThrownBy(() ->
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

  @Test
  void keepsItsCertificateIfPeersWouldRejectTheNewOne() throws Exception {
    PeerTls clientTls = openClient(clientFiles);

    for (String name : List.of("elsewhere/server", "client", "shop")) {
      installCertificate(name);

      call(clientTls);
      assertThat(serverTls.warnings()).singleElement().asString().contains("were not loaded");
      assertThatThrownBy(() -> PeerTls.open(serverFiles, "127.0.0.1", auditLog::writeReload))
          .hasMessageContaining("own.pem");
    }
    install(serverFiles.certificate(), "half a certif");
    serverTls.poll();
    call(clientTls);

    installCertificate("server");
    assertThat(serverTls.warnings()).isEmpty();
    assertThat(auditLog.newest(EnumSet.allOf(AuditOutcome.class), PageRequest.first(10)).items())
        .extracting(AuditEntry::error)
        .containsExactly("", "invalid_file", "invalid_file", "invalid_file", "invalid_file");
  }

  @Test
  void replacingTheCaClosesOnlyTheConnectionsThatDependOnTheOldOne() throws Exception {
    Frame request = Frame.of(7, new byte[1]);
    install(serverFiles.authorities(), Files.readString(untrustedFiles.authorities()));
    serverTls.poll();
    PeerTls oldClient =
        openClient(
            new PeerFiles(
                clientFiles.certificate(),
                clientFiles.key(),
                untrustedFiles.authorities(),
                Optional.empty()));
    try (PeerConnection oldConnection =
            PeerConnection.open(server.address(), Optional.of(oldClient), "echo", TIMEOUT);
        PeerConnection newConnection =
            PeerConnection.open(
                server.address(), Optional.of(openClient(untrustedFiles)), "echo", TIMEOUT)) {
      installCertificate("elsewhere/server");
      oldConnection.call(request, TIMEOUT);

      install(
          serverFiles.authorities(),
          Files.readString(certificateDirectory.resolve("elsewhere/ca.pem")));
      serverTls.poll();

      assertThat(serverTls.warnings()).isEmpty();
      assertThatThrownBy(() -> oldConnection.call(request, TIMEOUT))
          .isInstanceOf(IOException.class);
      assertThat(newConnection.call(request, TIMEOUT).body()).isEqualTo(request.body());
      assertThatThrownBy(() -> call(oldClient)).isInstanceOf(IOException.class);
    }
  }

  @Test
  void reportsFailingHandshakesUntilOneSucceeds() throws Exception {
    Path authorities = Files.copy(clientFiles.authorities(), directory.resolve("client-ca.pem"));
    PeerTls clientTls =
        openClient(
            new PeerFiles(
                clientFiles.certificate(), clientFiles.key(), authorities, Optional.empty()));
    install(serverFiles.authorities(), Files.readString(untrustedFiles.authorities()));
    installCertificate("elsewhere/server");

    assertThatThrownBy(() -> call(clientTls)).isInstanceOf(IOException.class);
    assertThat(clientTls.warnings())
        .singleElement()
        .asString()
        .contains("handshake with 127.0.0.1:" + server.address().getPort());

    install(authorities, Files.readString(untrustedFiles.authorities()));
    clientTls.poll();
    call(clientTls);
    assertThat(clientTls.warnings()).isEmpty();
  }

  @Test
  void warnsAtOnceIfAPeerRejectsTheNewCertificate() throws Exception {
    var files =
        new PeerFiles(
            Files.copy(clientFiles.certificate(), directory.resolve("client.pem")),
            Files.copy(clientFiles.key(), directory.resolve("client-key.pem")),
            untrustedFiles.authorities(),
            Optional.empty());
    PeerTls clientTls = openClient(files);
    call(clientTls);

    install(files.key(), Files.readString(untrustedFiles.key()));
    install(files.certificate(), Files.readString(untrustedFiles.certificate()));
    await()
        .untilAsserted(() -> {
          clientTls.poll();
          assertThat(clientTls.warnings()).singleElement().asString().contains("handshake");
        });

    install(serverFiles.authorities(), Files.readString(untrustedFiles.authorities()));
    serverTls.poll();
    clientTls.poll();
    assertThat(clientTls.warnings()).isEmpty();
  }

  private void installCertificate(String name) throws IOException {
    install(serverFiles.key(), Files.readString(certificateDirectory.resolve(name + "-key.pem")));
    install(
        serverFiles.certificate(), Files.readString(certificateDirectory.resolve(name + ".pem")));
    serverTls.poll();
  }

  /** Sets a distinct modification time, because that of the file system may be coarse. */
  private void install(Path file, String contents) throws IOException {
    Files.writeString(file, contents);
    Files.setLastModifiedTime(file, FileTime.from(++modifications, TimeUnit.DAYS));
  }

  /** Accumulators write on virtual threads, while a platform thread is blocked in a read. */
  @Test
  void asyncConnectionWritesWhileItsReaderWaits() throws Exception {
    try (PeerClient client =
            new PeerClient(server::address, Optional.of(openClient(clientFiles)), "echo");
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
