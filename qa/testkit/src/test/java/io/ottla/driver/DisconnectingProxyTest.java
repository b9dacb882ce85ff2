package io.ottla.driver;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DisconnectingProxyTest {

  @AutoClose private ServerSocket server;

  private record DisconnectAfter(long requestBytes, long responseBytes, boolean shouldReset)
      implements DisconnectingProxy.DisconnectPolicy {}

  @BeforeEach
  void listen() throws IOException {
    server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    server.setSoTimeout(HangTimeout.MILLIS);
  }

  @Test
  void forwardsAndCountsBytesInBothDirections() throws IOException {
    try (DisconnectingProxy proxy = proxy(DisconnectingProxy.DisconnectPolicy.none());
        Socket client = connect(proxy);
        Socket serverSide = server.accept()) {
      client.getOutputStream().write(new byte[] {1, 2, 3});
      client.shutdownOutput();
      byte[] request = serverSide.getInputStream().readAllBytes();
      serverSide.getOutputStream().write(new byte[] {4, 5});
      serverSide.shutdownOutput();

      assertThat(request).containsExactly(1, 2, 3);
      assertThat(client.getInputStream().readAllBytes()).containsExactly(4, 5);
      assertThat(proxy.requestBytes()).isEqualTo(3);
      assertThat(proxy.responseBytes()).isEqualTo(2);
      assertThat(proxy.connections()).isEqualTo(1);
      assertThat(proxy.requestDisconnects() + proxy.responseDisconnects()).isZero();
    }
  }

  @Test
  void countsResponsesThatArriveByteByByte() throws IOException {
    byte[] bytes = "HTTP/1.1 201 Created\r\n\r\nHHTTP/1.1 503\r\n".getBytes(US_ASCII);
    try (DisconnectingProxy proxy = proxy(DisconnectingProxy.DisconnectPolicy.none());
        Socket client = connect(proxy);
        Socket serverSide = server.accept()) {
      for (byte b : bytes) {
        serverSide.getOutputStream().write(b);
        assertThat(client.getInputStream().read()).isEqualTo(b);
      }
      serverSide.shutdownOutput();

      assertThat(client.getInputStream().read()).isNegative();
      assertThat(proxy.responses()).isEqualTo(2);
    }
  }

  @Test
  void disconnectsAfterExactNumberOfRequestBytes() throws IOException {
    try (DisconnectingProxy proxy =
            proxy(new DisconnectAfter(2, DisconnectingProxy.DisconnectPolicy.NEVER, false));
        Socket client = connect(proxy);
        Socket serverSide = server.accept()) {
      serverSide.setSoTimeout(HangTimeout.MILLIS);
      client.getOutputStream().write(new byte[] {1, 2, 3});

      assertThat(serverSide.getInputStream().readAllBytes()).containsExactly(1, 2);
      assertThat(proxy.requestDisconnects()).isEqualTo(1);
    }
  }

  @Test
  void abruptDisconnectDuringResponseResetsConnection() throws IOException {
    try (DisconnectingProxy proxy =
            proxy(new DisconnectAfter(DisconnectingProxy.DisconnectPolicy.NEVER, 1, true));
        Socket client = connect(proxy);
        Socket serverSide = server.accept()) {
      serverSide.getOutputStream().write(1);

      assertThatThrownBy(
              () -> {
                while (client.getInputStream().read() >= 0) {}
                throw new AssertionError(
                    "expected a connection reset, but reached the end of the stream");
              })
          .isInstanceOf(SocketException.class);
      assertThat(proxy.responseDisconnects()).isEqualTo(1);
    }
  }

  /**
   * A disconnect before the first byte races with the start of forwarding in the other direction.
   */
  @Test
  void resetsConnectionWhicheverDirectionClosesSocket() throws IOException {
    try (DisconnectingProxy proxy =
        proxy(new DisconnectAfter(DisconnectingProxy.DisconnectPolicy.NEVER, 0, true))) {
      for (int attempt = 0; attempt < 1_000; attempt++) {
        assertThatThrownBy(
                () -> {
                  try (Socket client = connect(proxy);
                      Socket _ = server.accept()) {
                    client.getInputStream().read();
                  }
                })
            .isInstanceOf(SocketException.class);
      }
    }
  }

  @Test
  void closesClientConnectionIfServerIsDown() throws Exception {
    server.close();
    try (DisconnectingProxy proxy = proxy(DisconnectingProxy.DisconnectPolicy.none());
        Socket client = connect(proxy)) {
      CompletableFuture<Integer> read =
          CompletableFuture.supplyAsync(() -> {
            try {
              return client.getInputStream().read();
            } catch (IOException e) {
              return -1;
            }
          });

      assertThat(read.get()).isEqualTo(-1);
    }
  }

  private DisconnectingProxy proxy(DisconnectingProxy.DisconnectPolicy policy) throws IOException {
    return DisconnectingProxy.open(URI.create("http://127.0.0.1:" + server.getLocalPort()), policy);
  }

  private static Socket connect(DisconnectingProxy proxy) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), proxy.url().getPort());
    socket.setSoTimeout(HangTimeout.MILLIS);
    return socket;
  }
}
