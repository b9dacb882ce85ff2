package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ottla.driver.FreePorts;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the port for incoming webhooks, with every route of the server behind a stub handler. */
class IngestPortTest {
  private static List<Route> routes;
  private static HttpServer server;
  private static int ingestPort;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    try (EmptyDeployment deployment = new EmptyDeployment(directory)) {
      routes =
          deployment.routes().stream()
              .map(route -> Route.of(route.method(), pathOf(route), _ -> Reply.noContent()))
              .toList();
    }
    ingestPort = FreePorts.find(1).getFirst();
    server =
        TestHttpServers.start(
            TestHttpConfigs.loopback().withIngestPort(OptionalInt.of(ingestPort)),
            new RouteTable(routes));
  }

  @AfterAll
  static void stop() {
    server.stop();
  }

  @Test
  void servesNoOtherRoute() throws IOException {
    for (Route route : routes) {
      String request = route.method() + " " + pathOf(route).replaceAll("[{}]", "");

      assertThat(status(ingestPort, request))
          .as(request)
          .isEqualTo(request.matches("(POST|OPTIONS) /ingest/name") ? 204 : 404);
    }
    assertThat(status(server.port(), "POST /ingest/name")).isEqualTo(204);
    assertThat(status(server.port(), "POST /topic")).isEqualTo(204);
  }

  @Test
  void servesNoOtherRouteOverIpv6() throws IOException {
    InetAddress ipv6 = InetAddress.ofLiteral("::1");
    assumeTrue(NetworkInterface.getByInetAddress(ipv6) != null);
    String head = "POST /topic HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";

    try (Socket socket = new Socket(ipv6, ingestPort)) {
      socket.getOutputStream().write(head.getBytes(US_ASCII));

      assertThat(socket.getInputStream().readAllBytes())
          .asString(US_ASCII)
          .startsWith("HTTP/1.1 404");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/ingest/../topic",
        "/ingest/%2e%2e/topic",
        "/registry/main/subjects/..%2F..%2F..%2Fingest%2Fx/versions",
        "http://localhost/topic?/ingest/"
      })
  void pathThatAProxyMayTakeForAnIncomingWebhookIsRejected(String target) throws IOException {
    assertThat(status(ingestPort, "POST " + target)).isIn(400, 404);
  }

  private static String pathOf(Route route) {
    return "/" + String.join("/", route.segments());
  }

  private static int status(int port, String request) throws IOException {
    String head = request + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
    return RawHttp.exchangeUntilClosed(port, head).only().status();
  }
}
