package io.ottla.client;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.BasicAuthenticator;
import com.sun.net.httpserver.HttpServer;
import io.ottla.client.admin.OttlaAdmin;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AddressTest {
  private HttpServer server;
  private String authority;

  @BeforeEach
  void startServerWithBasicAuth() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server
        .createContext(
            "/",
            exchange -> {
              try (exchange) {
                byte[] response = "{\"clusters\":[]}".getBytes(US_ASCII);
                exchange.sendResponseHeaders(200, response.length);
                exchange.getResponseBody().write(response);
              }
            })
        .setAuthenticator(
            new BasicAuthenticator("ottla", StandardCharsets.UTF_8) {
              @Override
              public boolean checkCredentials(String user, String password) {
                return user.equals("zo\u00eb") && password.equals("s:e@cret");
              }
            });
    server.start();
    authority = "127.0.0.1:" + server.getAddress().getPort();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @Test
  void sendsCredentialsFromUrl() {
    try (OttlaAdmin admin = new OttlaAdmin("http://zo%C3%AB:s%3Ae%40cret@" + authority)) {
      assertThat(admin.listClusters()).isEmpty();
    }
  }

  @Test
  void missingCredentialsFailWith401() {
    try (OttlaAdmin admin = new OttlaAdmin("http://" + authority)) {
      assertThatThrownBy(admin::listClusters)
          .isInstanceOf(OttlaException.class)
          .hasFieldOrPropertyWithValue("status", 401);
    }
  }

  @Test
  void errorMessageOmitsPasswordAndEndsWithSinglePeriod() {
    server.stop(0);

    try (OttlaAdmin admin = new OttlaAdmin("http://ada:secret@" + authority)) {
      assertThatThrownBy(admin::listClusters)
          .hasMessageStartingWith("No response from http://" + authority + " (")
          .hasMessageMatching(".*[^.?!]\\.");
    }
    assertThatThrownBy(() -> new OttlaAdmin("ftp://ada:secret@host").close())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("invalid server URL: ftp://host; expected a URL such as http://127.0.0.1:8080");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "http://ada:se@cret@host",
        "http://ada:se cret@host",
        "http://ada:se/cret@host",
        "http://ada:se,cret@host",
        "ada:secret@host"
      })
  void invalidUrlIsReportedWithoutItsPassword(String url) {
    assertThatThrownBy(() -> ServerAddress.of(url))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageMatching("invalid server URL: (http://)?host; expected .*")
        .hasNoCause();
  }

  @Test
  void tlsToPlaintextPortErrorEndsWithSinglePeriod() throws IOException {
    try (ServerSocket plaintextSocket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        OttlaAdmin admin = new OttlaAdmin("https://127.0.0.1:" + plaintextSocket.getLocalPort())) {
      Thread.startVirtualThread(() -> respondWithBadRequest(plaintextSocket));
      assertThatThrownBy(admin::listClusters).hasMessageMatching(".*[^.?!]\\.");
    }
  }

  /**
   * Responds to every connection with HTTP 400, as Ottla's plaintext listener does for non-HTTP
   * input.
   */
  private static void respondWithBadRequest(ServerSocket plaintextSocket) {
    while (!plaintextSocket.isClosed()) {
      try (Socket socket = plaintextSocket.accept()) {
        socket.getInputStream().read(new byte[16_384]);
        socket.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(US_ASCII));
      } catch (IOException e) {
        // The client disconnected or the test has finished.
      }
    }
  }

  @Test
  void distinguishesUnknownHostFromClosedPort() {
    try (OttlaAdmin admin = new OttlaAdmin("http://no-such-host.invalid")) {
      assertThatThrownBy(admin::listClusters).hasMessageContaining("unknown host");
    }
  }
}
