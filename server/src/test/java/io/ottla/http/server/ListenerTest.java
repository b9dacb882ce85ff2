package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.ottla.driver.FreePorts;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the addresses and the connection limit of the listener. */
class ListenerTest {

  @Test
  void excessConnectionsWaitWhileOthersAreServed() throws IOException {
    HttpServer server = start(4, () -> {});
    List<Socket> sockets = new ArrayList<>();
    try {
      for (int i = 0; i < 4; i++) {
        Socket socket = connect(server.port());
        assertThat(responds(socket)).isTrue();
        sockets.add(socket);
      }
      Socket excess = connect(server.port());
      sockets.add(excess);

      for (Socket socket : sockets.subList(0, 4)) {
        assertThat(responds(socket)).isTrue();
      }
      excess.setSoTimeout(200);
      assertThat(responds(excess)).isFalse();

      sockets.getFirst().close();
      excess.setSoTimeout(HangTimeout.MILLIS);
      assertThat(excess.getInputStream().read()).isEqualTo('H');
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
      server.stop();
    }
  }

  @Test
  void listensOnBothLoopbackAddresses() throws IOException {
    InetAddress ipv6 = InetAddress.ofLiteral("::1");
    assumeTrue(NetworkInterface.getByInetAddress(ipv6) != null);
    HttpServer server = start(4, () -> {});

    try (Socket socket = new Socket(ipv6, server.port())) {
      assertThat(responds(socket)).isTrue();
      assertThat(responds(server.port())).isTrue();
    } finally {
      server.stop();
    }
  }

  @Test
  void startsIfTheIpv6LoopbackAddressIsMissingOrItsPortIsInUse() throws IOException {
    InetAddress ipv6 = InetAddress.ofLiteral("::1");
    int port = FreePorts.find(1).getFirst();
    boolean hasIpv6 = NetworkInterface.getByInetAddress(ipv6) != null;
    try (var _ = hasIpv6 ? new ServerSocket(port, 1, ipv6) : null) {
      HttpServer server = start(port, 4, () -> {});
      try {
        assertThat(responds(port)).isTrue();
      } finally {
        server.stop();
      }
    }
  }

  static HttpServer start(int maxConnections, Runnable onFailure) {
    return start(0, maxConnections, onFailure);
  }

  private static HttpServer start(int port, int maxConnections, Runnable onFailure) {
    Route route = Route.of("GET", "/", _ -> Reply.json(200, new JsonBuffer(8).raw("{}")));
    return TestHttpServers.start(
        new HttpServer.Config(
            "127.0.0.1",
            port,
            maxConnections,
            MemoryBudget.ofThisProcess(),
            onFailure,
            HttpServer.ClientLimits.DEFAULT,
            HttpServer.Security.none("127.0.0.1")),
        new RouteTable(List.of(route)));
  }

  private static Socket connect(int port) throws IOException {
    return new Socket(InetAddress.getLoopbackAddress(), port);
  }

  static boolean responds(int port) {
    try (Socket socket = connect(port)) {
      return responds(socket);
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean responds(Socket socket) {
    try {
      socket
          .getOutputStream()
          .write("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(US_ASCII));
      byte[] response = new byte[1024];
      int length = socket.getInputStream().read(response);
      return length > 0 && new String(response, 0, length, US_ASCII).startsWith("HTTP/1.1 200");
    } catch (IOException e) {
      return false;
    }
  }
}
