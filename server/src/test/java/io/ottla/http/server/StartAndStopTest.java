package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.http.routing.Route;
import io.ottla.http.server.RawHttp.Exchange;
import io.ottla.http.server.RawHttp.Response;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.SlowClientMonitor;
import io.ottla.http.wire.response.StreamBody;
import io.ottla.http.wire.response.StreamOutput;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** Tests the HTTP server's responses during startup and shutdown. */
class StartAndStopTest {
  private static final String VERSION_AND_HOST = " HTTP/1.1\r\nHost: localhost\r\n";
  private static final HttpServer.Config ANY_PORT = TestHttpConfigs.loopback();

  /** Writes nothing and blocks until it is ended. */
  private static final class IdleStream implements StreamBody {
    private final CountDownLatch ended = new CountDownLatch(1);

    @Override
    public void writeTo(StreamOutput out) throws InterruptedException {
      ended.await();
    }

    @Override
    public void end() {
      ended.countDown();
    }

    @Override
    public void close() {}
  }

  @Test
  void emptyStartupStatusIsLeftOutOfTheReason() throws IOException {
    HttpServer server = HttpServer.start(ANY_PORT);
    try {
      server.setStartupStatus("");

      Response ready =
          RawHttp.exchange(server.port(), "GET /health/ready" + VERSION_AND_HOST + "\r\n").only();

      assertThat(ready.body()).contains("[\"the server is starting\"]");
    } finally {
      server.stop();
    }
  }

  @Test
  void reportsNotReadyDuringStartup() throws IOException {
    HttpServer server = HttpServer.start(ANY_PORT);
    try {
      Response live =
          RawHttp.exchange(server.port(), "GET /health/live" + VERSION_AND_HOST + "\r\n").only();
      Response ready =
          RawHttp.exchange(server.port(), "GET /health/ready" + VERSION_AND_HOST + "\r\n").only();
      Response publish =
          RawHttp.exchange(server.port(), "POST /events" + VERSION_AND_HOST + "\r\n").only();
      Response page =
          RawHttp.exchange(server.port(), "GET /" + VERSION_AND_HOST + "Accept: text/html\r\n\r\n")
              .only();
      Exchange browser =
          RawHttp.exchangeUntilClosed(
              server.port(),
              "GET /events" + VERSION_AND_HOST + "Accept: text/event-stream\r\n\r\n");

      assertThat(live.status()).isEqualTo(200);
      assertThat(ready.status()).isEqualTo(503);
      assertThat(ready.body()).contains("\"reasons\":[\"the server is starting");
      assertThat(publish.status()).isEqualTo(503);
      assertThat(publish.header("Retry-After")).isEqualTo("1");
      assertThat(publish.body())
          .contains("\"code\":\"not_ready\"", "\"retriable\":true", "\"may_be_appended\":false");
      assertThat(page.status()).isEqualTo(503);
      assertThat(page.body()).isEqualTo("The server is starting.");
      assertThat(page.header("Refresh")).isEqualTo("1");
      // A browser's EventSource stops permanently on an error status, but reconnects after a closed
      // connection.
      assertThat(browser.responses()).isEmpty();
      assertThat(browser.closed()).isTrue();
    } finally {
      server.stop();
    }
  }

  @Test
  void stopEndsStreamsAndRejectsIncompleteRequests() throws Exception {
    IdleStream idleStream = new IdleStream();
    HttpServer server =
        TestHttpServers.start(
            ANY_PORT,
            new RouteTable(
                List.of(
                    Route.of("GET", "/events", _ -> Reply.lineStream(idleStream, Map.of())),
                    Route.of("POST", "/events", _ -> Reply.noContent()))));
    try (RawHttp stream = new RawHttp(server.port());
        RawHttp slow = new RawHttp(server.port())) {
      stream.send("GET /events" + VERSION_AND_HOST + "\r\n");
      slow.send("POST /events" + VERSION_AND_HOST + "Content-Length: 9\r\n\r\nab");
      await().until(() -> TestHttpServers.requestsInFlight(server) == 2);

      server.stop();

      assertThat(TestHttpServers.requestsInFlight(server)).isZero();
      assertThat(idleStream.ended.getCount()).isZero();
      assertThat(stream.readUntilClosed().only().status()).isEqualTo(200);
      Response response = slow.readUntilClosed().only();
      assertThat(response.status()).isEqualTo(503);
      assertThat(response.body())
          .contains("stopping", "\"retriable\":true", "\"may_be_appended\":false");
    }
  }

  @Test
  void stopRejectsUnfinishedHeadWhileNoRequestIsInFlight() throws Exception {
    SlowClientMonitor slowClients =
        SlowClientMonitor.start(
            new SlowClientMonitor.HttpTimeouts(
                Duration.ofHours(1), Duration.ofHours(1), Duration.ofHours(1), 1 << 20));
    HttpServer server = TestHttpServers.start(ANY_PORT, new RouteTable(List.of()), slowClients);
    try (RawHttp slow = new RawHttp(server.port())) {
      slow.send("POST /events" + VERSION_AND_HOST + "Content-Le");
      await().until(slowClients::hasUnansweredHeads);

      server.stop();

      Response response = slow.readUntilClosed().only();
      assertThat(response.status()).isEqualTo(503);
      assertThat(response.body()).contains("stopping", "\"retriable\":true");
    }
  }
}
