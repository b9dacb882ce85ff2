package io.ottla.client.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.testkit.LoadPause;
import java.io.ByteArrayInputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server whose certificate is for localhost, and for no address. */
class TlsServerTest {
  private static final String PASSWORD = "password";

  @TempDir private static Path directory;

  private static KeyStore store;
  private static Path certificate;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final AtomicInteger handshakes = new AtomicInteger();
  private volatile Duration handshakeDelay = Duration.ZERO;
  private HttpsServer server;

  @BeforeAll
  static void makeCertificate() throws Exception {
    Path file = directory.resolve("store.p12");
    Path keytool = Path.of(System.getProperty("java.home"), "bin", "keytool");
    ProcessBuilder making = new ProcessBuilder(keytool.toString(), "-genkeypair", "-keyalg", "EC");
    making.command().addAll(List.of("-alias", "server", "-dname", "CN=a"));
    making.command().addAll(List.of("-ext", "san=dns:localhost"));
    making.command().addAll(List.of("-keystore", file.toString(), "-storepass", PASSWORD));
    assertThat(making.inheritIO().start().waitFor()).isZero();
    store = KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray());
    String encoded =
        Base64.getMimeEncoder().encodeToString(store.getCertificate("server").getEncoded());
    certificate =
        Files.writeString(
            directory.resolve("server.pem"),
            "-----BEGIN CERTIFICATE-----\n" + encoded + "\n-----END CERTIFICATE-----\n");
  }

  @BeforeEach
  void start() throws Exception {
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, PASSWORD.toCharArray());
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), null, null);
    server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(
        new HttpsConfigurator(context) {
          @Override
          public void configure(HttpsParameters parameters) {
            handshakes.incrementAndGet();
            try {
              LoadPause.pause(handshakeDelay); // the pace of a slow line
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
            }
            super.configure(parameters);
          }
        });
    server.setExecutor(threads);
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
    threads.shutdown();
  }

  private ServerAddress server(String host) {
    return ServerAddress.of("https://" + host + ":" + server.getAddress().getPort());
  }

  @Test
  void whoDoesNotKnowTheAuthorityIsToldHowToNameIt() {
    try (Transport transport = new Transport(server("localhost"))) {
      assertThatThrownBy(() -> transport.send(Request.get("cluster")))
          .isInstanceOf(OttlaException.class)
          .hasFieldOrPropertyWithValue("code", "untrusted_server")
          .returns(false, e -> ((OttlaException) e).retriable())
          .hasMessageContaining("ServerAddress.withCertificates")
          .hasMessageNotContaining("PKIX");
    }
  }

  /** Returns two nodes whose handshakes take longer than the time that a node gets at first. */
  private Transport toSlowNodes() {
    handshakeDelay = Duration.ofMillis(2_500);
    ServerAddress node = server("localhost");
    return new Transport(ServerAddress.of(node + "," + node).withCertificates(certificate));
  }

  @Test
  void nodesWithSlowHandshakesAreReachedAndTheConnectionIsKept() {
    try (Transport transport = toSlowNodes()) {
      assertThat(transport.send(Request.get("cluster")).status()).isEqualTo(204);
      int before = handshakes.get();

      assertThat(transport.send(Request.get("cluster")).status()).isEqualTo(204);
      assertThat(handshakes).hasValue(before);
    }
  }

  @Test
  void anUploadReachesNodesWithSlowHandshakes() {
    try (Transport transport = toSlowNodes()) {
      var body = new ByteArrayInputStream(new byte[10]);

      assertThat(transport.upload(Request.post("events"), body).status()).isEqualTo(204);
    }
  }

  @Test
  void aCertificateForAnotherNameIsToldWithTheNameThatIsMissing() {
    ServerAddress address = server("127.0.0.1").withCertificates(certificate);
    try (Transport transport = new Transport(address)) {
      assertThatThrownBy(() -> transport.send(Request.get("cluster")))
          .hasFieldOrPropertyWithValue("code", "untrusted_server")
          .hasMessageContaining("does not fit")
          .hasMessageContaining("127.0.0.1");
    }
  }
}
