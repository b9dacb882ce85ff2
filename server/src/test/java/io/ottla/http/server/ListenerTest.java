package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.helidon.webserver.WebServer;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.memory.MemoryBudget;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Tests that the listener is restarted after a failure and enforces its connection limit. Runs in
 * isolation because it searches all JVM threads for the listener thread.
 */
@Isolated
@Timeout(60)
class ListenerTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  @Test
  void failedListenerRestartsOnSamePort() {
    Set<Thread> existingThreads = Thread.getAllStackTraces().keySet();
    HttpServer server = start(100);
    int port = server.port();
    try {
      assertThat(responds(port)).isTrue();

      // Make accept() fail, as it does when file descriptors are exhausted.
      List<Thread> listeners =
          Thread.getAllStackTraces().keySet().stream()
              .filter(thread -> !existingThreads.contains(thread))
              .filter(thread -> thread.getName().contains("-listener"))
              .toList();
      assertThat(listeners).hasSize(1);
      listeners.getFirst().interrupt();

      await().atMost(TIMEOUT).until(() -> !responds(port));
      await().atMost(TIMEOUT).until(() -> responds(port));
      assertThat(server.port()).isEqualTo(port);
    } finally {
      server.stop();
    }
    assertThat(responds(port)).isFalse();
  }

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
      excess.setSoTimeout(10_000);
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
      assertThat(Thread.ofVirtual().start(listener::close).join(TIMEOUT)).isTrue();
    } finally {
      lateServer.complete(webServer());
    }

    monitor.join();
    assertThat(lateServer.get().isRunning()).isFalse();
  }

  @Test
  void failureCallbackRunsOnMonitorThreadAndIsRetriedIfItThrows() {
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
      await().atMost(TIMEOUT).until(() -> callbackThreads.size() == 2);
    }

    assertThat(callbackThreads).containsOnly(monitor.resultNow());
  }

  /**
   * Returns a listener whose first web server has stopped, and which creates replacements with the
   * given factory.
   */
  private static Listener failedListener(
      Duration timeout, Runnable onFailure, IntFunction<WebServer> serverFactory) {
    WebServer first = webServer();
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

  private static WebServer webServer() {
    return WebServer.builder().host("127.0.0.1").shutdownHook(false).build();
  }

  private static HttpServer start(int maxConnections) {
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

  private static boolean responds(int port) {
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
