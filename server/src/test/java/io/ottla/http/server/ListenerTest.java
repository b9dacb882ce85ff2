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
 * The listener lives as long as the server does, and takes no more connections than it may. No
 * other test runs beside it: it looks for its server's thread among all there are.
 */
@Isolated
@Timeout(60)
class ListenerTest {
  private static final Duration BACK_WITHIN = Duration.ofSeconds(10);

  @Test
  void aListenerThatEndedByItselfListensAgainAtTheSamePort() {
    Set<Thread> before = Thread.getAllStackTraces().keySet();
    HttpServer server = start(100);
    int port = server.port();
    try {
      assertThat(isAnswered(port)).isTrue();

      // Its accept fails, as it does without a descriptor.
      List<Thread> listeners =
          Thread.getAllStackTraces().keySet().stream()
              .filter(thread -> !before.contains(thread))
              .filter(thread -> thread.getName().contains("-listener"))
              .toList();
      assertThat(listeners).hasSize(1);
      listeners.getFirst().interrupt();

      await().atMost(BACK_WITHIN).until(() -> !isAnswered(port));
      await().atMost(BACK_WITHIN).until(() -> isAnswered(port));
      assertThat(server.port()).isEqualTo(port);
    } finally {
      server.stop();
    }
    assertThat(isAnswered(port)).isFalse();
  }

  @Test
  void connectionsBeyondTheLimitWaitAndTheOthersAreServed() throws IOException {
    HttpServer server = start(4);
    List<Socket> sockets = new ArrayList<>();
    try {
      for (int i = 0; i < 4; i++) {
        Socket socket = connect(server.port());
        assertThat(isAnswered(socket)).isTrue();
        sockets.add(socket);
      }
      Socket late = connect(server.port());
      sockets.add(late);

      for (Socket socket : sockets.subList(0, 4)) {
        assertThat(isAnswered(socket)).isTrue();
      }
      late.setSoTimeout(200);
      assertThat(isAnswered(late)).isFalse();

      sockets.getFirst().close();
      late.setSoTimeout(10_000);
      assertThat(late.getInputStream().read()).isEqualTo('H');
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
      server.stop();
    }
  }

  @Test
  void aCloseDoesNotWaitForAWatchThatHangsAndItsLateServerIsStopped() throws Exception {
    var hangs = new CompletableFuture<Thread>();
    var late = new CompletableFuture<WebServer>();
    Listener listener =
        deafListener(
            Duration.ofHours(1),
            () -> {},
            _ -> {
              hangs.complete(Thread.currentThread());
              return late.join();
            });
    Thread watch = hangs.get();

    try {
      assertThat(Thread.ofVirtual().start(listener::close).join(BACK_WITHIN)).isTrue();
    } finally {
      late.complete(webServer());
    }

    watch.join();
    assertThat(late.get().isRunning()).isFalse();
  }

  @Test
  void aDeafListenerSaysSoWithoutANewThreadAndAgainIfThatFails() {
    var watch = new CompletableFuture<Thread>();
    List<Thread> callers = new CopyOnWriteArrayList<>();
    Runnable onDeaf =
        () -> {
          callers.add(Thread.currentThread());
          if (callers.size() == 1) {
            throw new OutOfMemoryError("Java heap space");
          }
        };
    IntFunction<WebServer> withoutThreads =
        _ -> {
          watch.complete(Thread.currentThread());
          throw new OutOfMemoryError("unable to create native thread");
        };

    try (Listener _ = deafListener(Duration.ZERO, onDeaf, withoutThreads)) {
      await().atMost(BACK_WITHIN).until(() -> callers.size() == 2);
    }

    assertThat(callers).containsOnly(watch.resultNow());
  }

  /**
   * Returns a listener whose first web server has ended, and which gets others from {@code next}.
   */
  private static Listener deafListener(
      Duration patience, Runnable onDeaf, IntFunction<WebServer> next) {
    WebServer first = webServer();
    Listener listener =
        Listener.start(
            "127.0.0.1",
            0,
            port -> port == 0 ? first : next.apply(port),
            patience,
            onDeaf,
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
            HttpServer.ClientLimits.USUAL,
            HttpServer.Security.none("127.0.0.1")),
        new RouteTable(List.of(route)));
  }

  private static Socket connect(int port) throws IOException {
    return new Socket(InetAddress.getLoopbackAddress(), port);
  }

  private static boolean isAnswered(int port) {
    try (Socket socket = connect(port)) {
      return isAnswered(socket);
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean isAnswered(Socket socket) {
    try {
      socket
          .getOutputStream()
          .write("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(US_ASCII));
      byte[] answer = new byte[1024];
      int length = socket.getInputStream().read(answer);
      return length > 0 && new String(answer, 0, length, US_ASCII).startsWith("HTTP/1.1 200");
    } catch (IOException e) {
      return false;
    }
  }
}
