package io.ottla.replication.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.driver.FreePorts;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests the peer RPC server and client in one JVM, without TLS. */
@Isolated("a process forked by another test briefly inherits all sockets of this JVM")
class PeerServerTest {
  private static final Duration LONG_TIMEOUT = HangTimeout.DURATION;
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(200);
  private static final int MAX_REQUEST_BYTES = 100_000;

  private final AtomicInteger requestCount = new AtomicInteger();
  private final AtomicInteger closedConnections = new AtomicInteger();
  private final CountDownLatch resume = new CountDownLatch(1);
  private PeerServer server;

  /**
   * Echoes the request body. Rejects a body that starts with '!', and blocks on one that starts
   * with '?'.
   */
  private final class EchoService implements PeerService {
    private final Queue<String> requests = new ConcurrentLinkedQueue<>();

    @Override
    public int maxRequestBytes() {
      return MAX_REQUEST_BYTES;
    }

    @Override
    public ConnectionHandler newHandler() {
      return new ConnectionHandler() {
        @Override
        public Frame handle(Frame request) throws IOException {
          requestCount.incrementAndGet();
          String text = request.text();
          requests.add(text);
          if (text.startsWith("!")) {
            throw new IOException("no: " + text);
          }
          if (text.startsWith("?")) {
            try {
              resume.await();
            } catch (InterruptedException e) {
              throw new IOException(e);
            }
          }
          return request;
        }

        @Override
        public void close() {
          closedConnections.incrementAndGet();
        }
      };
    }
  }

  @BeforeEach
  void startServer() throws Exception {
    server =
        PeerServer.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), Optional.empty());
    server.register("echo", new EchoService());
  }

  @AfterEach
  void stopServer() throws Exception {
    resume.countDown();
    server.close();
  }

  private PeerConnection connect(String service) throws IOException {
    return PeerConnection.open(server.address(), Optional.empty(), service, LONG_TIMEOUT);
  }

  private static Frame textFrame(String text) {
    return Frame.of(7, text.getBytes(UTF_8));
  }

  @Test
  void eachCallReceivesMatchingResponse() throws Exception {
    try (PeerConnection connection = connect("echo")) {
      for (int i = 0; i < 100; i++) {
        String payload = "x".repeat(i * 17) + i;

        assertThat(connection.call(textFrame(payload), LONG_TIMEOUT).text()).isEqualTo(payload);
      }
    }
    Awaitility.await().until(() -> closedConnections.get() == 1);
  }

  @Test
  void countsRequestAndResponseBytes() throws Exception {
    try (PeerConnection connection = connect("echo")) {
      connection.call(textFrame("12345"), LONG_TIMEOUT);
      assertThatThrownBy(() -> connection.call(textFrame("!"), LONG_TIMEOUT)).hasMessage("no: !");
    }

    assertThat(server.receivedBytes()).isEqualTo(6);
    assertThat(server.sentBytes()).isEqualTo(5 + "no: !".length());
  }

  @Test
  void rejectedCallReportsReasonAndKeepsConnectionOpen() throws Exception {
    try (PeerConnection connection = connect("echo")) {
      assertThatThrownBy(() -> connection.call(textFrame("!this"), LONG_TIMEOUT))
          .isInstanceOf(CallRejectedException.class)
          .hasMessage("no: !this");

      assertThat(connection.call(textFrame("that"), LONG_TIMEOUT).text()).isEqualTo("that");
    }
  }

  @Test
  void serviceCanUseCustomProtocolOnRawSocket() throws Exception {
    server.registerSocketService(
        "upper",
        socket -> {
          String request = new String(socket.getInputStream().readNBytes(3), UTF_8);
          socket.getOutputStream().write(request.toUpperCase(Locale.ROOT).getBytes(UTF_8));
        });

    try (PeerConnection connection = connect("upper")) {
      connection.socket().getOutputStream().write("abc".getBytes(UTF_8));

      assertThat(connection.socket().getInputStream().readAllBytes())
          .isEqualTo("ABC".getBytes(UTF_8));
    }
  }

  @Test
  void removedServiceRejectsExistingAndNewConnections() throws Exception {
    try (PeerConnection connection = connect("echo")) {
      connection.call(textFrame("before"), LONG_TIMEOUT);

      server.unregisterAndDisconnect("echo");

      assertThatThrownBy(() -> connection.call(textFrame("after"), LONG_TIMEOUT))
          .isInstanceOf(IOException.class);
      assertThatThrownBy(() -> connect("echo"))
          .hasMessage("service echo is not available on this node");
    }
  }

  @Test
  void closeReleasesPort() throws Exception {
    InetSocketAddress address =
        new InetSocketAddress(InetAddress.getLoopbackAddress(), FreePorts.find(1).getFirst());
    for (int i = 0; i <= 200; i++) {
      connect("echo").close();
      server.close();

      server = PeerServer.start(address, Optional.empty());
      server.register("echo", new EchoService());
    }
  }

  @Test
  void errorNamesUnknownService() {
    assertThatThrownBy(() -> connect("other"))
        .hasMessage("service other is not available on this node");
  }

  @Test
  void callWithoutResponseTimesOutAndIsNotRetried() throws Exception {
    PeerClient client = new PeerClient(server::address, Optional.empty(), "echo");

    assertThatThrownBy(() -> client.call(textFrame("?"), SHORT_TIMEOUT))
        .isInstanceOf(SocketTimeoutException.class);

    assertThat(requestCount).hasValue(1);
    assertThat(client.call(textFrame("next"), LONG_TIMEOUT).text()).isEqualTo("next");
    client.close();
  }

  /** The socket buffers fill up, so the client blocks while writing rather than while reading. */
  @Test
  void callTimesOutIfPeerStopsReading() throws Exception {
    // Keep the socket reachable, or garbage collection would close it.
    AtomicReference<Socket> acceptedSocket = new AtomicReference<>();
    try (ServerSocket stalledServer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Thread.ofVirtual()
          .start(() -> {
            try {
              Socket accepted = stalledServer.accept();
              acceptedSocket.set(accepted);
              Frame.read(new DataInputStream(accepted.getInputStream()), Hello.MAX_BODY_BYTES);
              Hello.response(Hello.MAX_VERSION).write(accepted.getOutputStream());
            } catch (IOException e) {
              throw new AssertionError(e);
            }
          });
      try (PeerConnection connection =
          PeerConnection.open(
              (InetSocketAddress) stalledServer.getLocalSocketAddress(),
              Optional.empty(),
              "s",
              LONG_TIMEOUT)) {

        assertThatThrownBy(
                () -> connection.call(Frame.allocate(7, 64 * 1024 * 1024), SHORT_TIMEOUT))
            .isInstanceOf(SocketTimeoutException.class);
        assertThat(connection.isOpen()).isFalse();
        acceptedSocket.get().close();
      }
    }
  }

  @Test
  void rejectsOversizedRequest() throws Exception {
    try (PeerConnection connection = connect("echo")) {
      assertThat(
              connection
                  .call(Frame.allocate(7, MAX_REQUEST_BYTES), LONG_TIMEOUT)
                  .body()
                  .remaining())
          .isEqualTo(MAX_REQUEST_BYTES);

      assertThatThrownBy(
              () -> connection.call(Frame.allocate(7, MAX_REQUEST_BYTES + 1), LONG_TIMEOUT))
          .isInstanceOf(CallRejectedException.class)
          .hasMessageContaining("100001 bytes exceeds");
    }
    assertThat(requestCount).hasValue(1);
  }

  @Test
  void rejectsPeerThatSupportsOnlyNewerProtocolVersions() throws Exception {
    try (Socket socket = new Socket(server.address().getAddress(), server.address().getPort())) {
      new Hello(Hello.MAX_VERSION + 1, Hello.MAX_VERSION + 2, "echo")
          .toFrame()
          .write(socket.getOutputStream());

      Frame response = Frame.read(new DataInputStream(socket.getInputStream()), 1_000);

      assertThat(response.kind()).isEqualTo(Frame.ERROR_KIND);
      assertThat(response.text()).contains("upgrade the older node");
    }
    assertThat(new Hello(1, Hello.MAX_VERSION + 1, "").negotiateVersion())
        .isEqualTo(Hello.MAX_VERSION);
  }

  /** Sends random bytes, with or without a valid handshake and a plausible length prefix. */
  @Test
  void malformedFramesNeverReachService() throws Exception {
    long seed = Seeds.current();
    Random random = new Random(seed);
    for (int i = 0; i < 300; i++) {
      byte[] bytes = new byte[random.nextInt(60)];
      random.nextBytes(bytes);
      boolean sendHello = random.nextBoolean();
      try (Socket socket = new Socket(server.address().getAddress(), server.address().getPort())) {
        if (sendHello) {
          Hello.forService("echo").toFrame().write(socket.getOutputStream());
        }
        if (random.nextBoolean()) {
          ByteBuffer.wrap(bytes).putInt(0, random.nextInt(40));
        }
        socket.getOutputStream().write(bytes);
        socket.shutdownOutput();
        socket.getInputStream().readAllBytes();
      } catch (IOException | IndexOutOfBoundsException e) {
        // The server may close the connection before all bytes are written.
      }
      assertThat(requestCount).as("seed=%d i=%d", seed, i).hasValue(0);
    }
    try (PeerConnection connection = connect("echo")) {
      assertThatCode(() -> connection.call(textFrame("still here"), LONG_TIMEOUT))
          .doesNotThrowAnyException();
    }
  }

  @Test
  void pooledConnectionsAreDiscardedOnFailureAndOnClose() throws Exception {
    PeerClient client = new PeerClient(() -> server.address(), Optional.empty(), "echo");
    client.call(textFrame("one"), LONG_TIMEOUT);
    server.close();
    server =
        PeerServer.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), Optional.empty());
    EchoService restartedService = new EchoService();
    server.register("echo", restartedService);

    // The pooled connection is broken. The call is not retried, but the next call reconnects.
    assertThatThrownBy(() -> client.call(textFrame("two"), LONG_TIMEOUT))
        .isInstanceOf(IOException.class);
    assertThat(client.call(textFrame("three"), LONG_TIMEOUT).text()).isEqualTo("three");
    assertThat(restartedService.requests).containsExactly("three");

    client.close();
    Awaitility.await().until(() -> closedConnections.get() == 2);
  }
}
