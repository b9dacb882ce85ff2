package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.helidon.webserver.WebServer;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.memory.MemoryBudget;
import io.ottla.testkit.FreePorts;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/** Tests the connection limit of the listener, and its monitor thread. */
class ListenerTest {

  @Test
  void excessConnectionsWaitWhileOthersAreServed() throws IOException {
    HttpServer server = start(4);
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
  void closeDoesNotWaitForBlockedMonitorAndLateServerIsStopped() throws Exception {
    var blockedThread = new CompletableFuture<Thread>();
    var lateServer = new CompletableFuture<WebServer>();
    Listener listener =
        failedListener(
            Duration.ofHours(1),
            () -> {},
            _ -> {
              blockedThread.complete(Thread.currentThread());
              return lateServer.join();
            });
    Thread monitor = blockedThread.get();

    try {
      assertThat(Thread.ofVirtual().start(listener::close).join(HangTimeout.DURATION)).isTrue();
    } finally {
      lateServer.complete(webServer(0));
    }

    monitor.join();
    assertThat(lateServer.get().isRunning()).isFalse();
  }

  @Test
  void failureCallbackRunsOnMonitorThreadAndIsRetriedIfItThrows() throws IOException {
    var monitor = new CompletableFuture<Thread>();
    List<Thread> callbackThreads = new CopyOnWriteArrayList<>();
    Runnable onFailure =
        () -> {
          callbackThreads.add(Thread.currentThread());
          if (callbackThreads.size() == 1) {
            throw new OutOfMemoryError("Java heap space");
          }
        };
    IntFunction<WebServer> failingFactory =
        _ -> {
          monitor.complete(Thread.currentThread());
          throw new OutOfMemoryError("unable to create native thread");
        };

    try (Listener _ = failedListener(Duration.ZERO, onFailure, failingFactory)) {
      await().until(() -> callbackThreads.size() == 2);
    }

    assertThat(callbackThreads).containsOnly(monitor.resultNow());
  }

  /**
   * Returns a listener whose first web server has stopped, and which creates replacements with the
   * given factory.
   */
  private static Listener failedListener(
      Duration timeout, Runnable onFailure, IntFunction<WebServer> serverFactory)
      throws IOException {
    // No other test may take the port after the server has stopped.
    WebServer first = webServer(FreePorts.find(1).getFirst());
    Listener listener =
        Listener.start(
            "127.0.0.1",
            0,
            port -> port == 0 ? first : serverFactory.apply(port),
            timeout,
            onFailure,
            () -> true);
    first.stop();
    return listener;
  }

  private static WebServer webServer(int port) {
    return WebServer.builder().host("127.0.0.1").port(port).shutdownHook(false).build();
  }

  static HttpServer start(int maxConnections) {
    Route route = Route.of("GET", "/", _ -> Reply.json(200, new JsonBuffer(8).raw("{}")));
    return HttpServer.start(
        new HttpServer.Config(
            "127.0.0.1",
            0,
            maxConnections,
            MemoryBudget.ofThisProcess(),
            () -> {},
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
