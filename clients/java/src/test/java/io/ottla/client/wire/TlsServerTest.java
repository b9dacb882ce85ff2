package io.ottla.client.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.testkit.LoadPause;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the transport against a TLS server whose certificate lists {@code localhost} but no IP
 * address.
 */
class TlsServerTest {
  private static final String PASSWORD = "password";

  @TempDir private static Path directory;

  private static KeyStore keyStore;
  private static Path certificate;

  private final ExecutorService executor = Executors.newCachedThreadPool();
  private final AtomicInteger handshakes = new AtomicInteger();
  private volatile Duration handshakeDelay = Duration.ZERO;
  private HttpsServer server;

  @BeforeAll
  static void generateCertificate() throws Exception {
    Path file = directory.resolve("store.p12");
    Path keytool = Path.of(System.getProperty("java.home"), "bin", "keytool");
    ProcessBuilder builder = new ProcessBuilder(keytool.toString(), "-genkeypair", "-keyalg", "EC");
    builder.command().addAll(List.of("-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC"));
    builder.command().addAll(List.of("-alias", "server", "-dname", "CN=a"));
    builder.command().addAll(List.of("-ext", "san=dns:localhost"));
    builder.command().addAll(List.of("-keystore", file.toString(), "-storepass", PASSWORD));
    Process process = builder.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    keyStore = KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray());
    String encoded =
        Base64.getMimeEncoder().encodeToString(keyStore.getCertificate("server").getEncoded());
    certificate =
        Files.writeString(
            directory.resolve("server.pem"),
            "\uFEFF-----BEGIN CERTIFICATE-----\n" + encoded + "\n-----END CERTIFICATE-----\n");
  }

  @BeforeEach
  void start() throws Exception {
    KeyManagerFactory keyManagers =
        KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keyManagers.init(keyStore, PASSWORD.toCharArray());
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keyManagers.getKeyManagers(), null, null);
    server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(
        new HttpsConfigurator(context) {
          @Override
          public void configure(HttpsParameters parameters) {
            handshakes.incrementAndGet();
            try {
              LoadPause.pause(handshakeDelay); // simulates a slow network
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
            }
            super.configure(parameters);
          }
        });
    server.setExecutor(executor);
    server.createContext(
        "/",
        exchange -> {
          exchange.getRequestBody().readAllBytes();
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
    executor.shutdown();
  }

  private ServerAddress serverAddress(String host) {
    return ServerAddress.of("https://" + host + ":" + server.getAddress().getPort());
  }

  @Test
  void untrustedCertificateErrorExplainsHowToConfigureCa() {
    try (Transport transport = new Transport(serverAddress("localhost"))) {
      assertThatThrownBy(() -> transport.send(Request.get("cluster")))
          .isInstanceOf(OttlaException.class)
          .hasFieldOrPropertyWithValue("code", "tls_failed")
          .returns(false, e -> ((OttlaException) e).retriable())
          .hasMessageContaining("ServerAddress.withCertificates")
          .hasMessageNotContaining("PKIX");
    }
  }

  @Test
  void serverWithoutTlsIsNotRetried() throws Exception {
    try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var transport =
            new Transport(ServerAddress.of("https://127.0.0.1:" + listener.getLocalPort()))) {
      var response =
          CompletableFuture.supplyAsync(() -> transport.send(Request.post("topic")), executor);

      try (Socket socket = listener.accept()) {
        socket
            .getOutputStream()
            .write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(StandardCharsets.US_ASCII));

        assertThatThrownBy(response::join)
            .cause()
            .hasFieldOrPropertyWithValue("code", "tls_failed")
            .returns(false, e -> ((OttlaException) e).retriable())
            .hasMessageContaining("does not use TLS");
      }
    }
  }

  /** Returns a transport to two nodes whose TLS handshakes exceed the initial connect timeout. */
  private Transport transportToSlowNodes() {
    handshakeDelay = Duration.ofMillis(2_500);
    ServerAddress node = serverAddress("localhost");
    return new Transport(ServerAddress.of(node + "," + node).withCertificates(certificate));
  }

  @Test
  @Tag("merge")
  void connectsDespiteSlowHandshakeAndReusesConnection() {
    try (Transport transport = transportToSlowNodes()) {
      assertThat(transport.send(Request.get("cluster")).status()).isEqualTo(204);
      int handshakesBefore = handshakes.get();

      assertThat(transport.send(Request.get("cluster")).status()).isEqualTo(204);
      assertThat(handshakes).hasValue(handshakesBefore);
    }
  }

  @Test
  @Tag("merge")
  void uploadSucceedsDespiteSlowHandshake() {
    try (Transport transport = transportToSlowNodes()) {
      Request request = Request.post("events").json(new byte[10]);

      assertThat(transport.send(request).status()).isEqualTo(204);
    }
  }

  @Test
  void trustsHttpsNodeListedAfterHttpNode() {
    ServerAddress address =
        ServerAddress.of("http://127.0.0.1:1," + serverAddress("localhost"))
            .withCertificates(certificate);
    try (Transport transport = new Transport(address)) {
      assertThat(transport.send(Request.get("cluster")).status()).isEqualTo(204);
    }
  }

  @Test
  void hostNameMismatchErrorIncludesHost() {
    ServerAddress address = serverAddress("127.0.0.1").withCertificates(certificate);
    try (Transport transport = new Transport(address)) {
      assertThatThrownBy(() -> transport.send(Request.get("cluster")))
          .hasFieldOrPropertyWithValue("code", "tls_failed")
          .hasMessageContaining("failed validation")
          .hasMessageContaining("127.0.0.1");
    }
  }
}
