package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.http.routing.Route;
import io.ottla.http.server.RawHttp.Answer;
import io.ottla.http.server.RawHttp.Exchange;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.StreamBody;
import io.ottla.http.wire.response.StreamOutput;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a server says before it has anything to serve, and when it stops. */
@Timeout(60)
class StartAndStopTest {
  private static final String OK = " HTTP/1.1\r\nHost: localhost\r\n";
  private static final HttpServer.Config ANY_PORT = new HttpServer.Config("127.0.0.1", 0);

  /** Says nothing until it is ended. */
  private static final class Silent implements StreamBody {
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
  void saysThatItIsStartingUntilThereIsSomethingToServe() throws IOException {
    HttpServer server = HttpServer.start(ANY_PORT);
    try {
      Answer live = RawHttp.exchange(server.port(), "GET /health/live" + OK + "\r\n").only();
      Answer ready = RawHttp.exchange(server.port(), "GET /health/ready" + OK + "\r\n").only();
      Answer publish = RawHttp.exchange(server.port(), "POST /events" + OK + "\r\n").only();
      Exchange browser =
          RawHttp.exchangeToTheEnd(
              server.port(), "GET /events" + OK + "Accept: text/event-stream\r\n\r\n");

      assertThat(live.status()).isEqualTo(200);
      assertThat(ready.status()).isEqualTo(503);
      assertThat(ready.body()).contains("\"reasons\":[\"the server is starting");
      assertThat(publish.status()).isEqualTo(503);
      assertThat(publish.header("Retry-After")).isEqualTo("1");
      assertThat(publish.body())
          .contains("\"code\":\"not_ready\"", "\"retriable\":true", "\"appended\":false");
      // An answer would end a browser's EventSource for good; a closed connection does not.
      assertThat(browser.answers()).isEmpty();
      assertThat(browser.closed()).isTrue();
    } finally {
      server.stop();
    }
  }

  @Test
  void endsStreamsAndGivesUpWhatHasNotArrivedWhenItStops() throws Exception {
    Silent silent = new Silent();
    HttpServer server =
        HttpServer.start(
            ANY_PORT,
            new RouteTable(
                List.of(
                    Route.of("GET", "/events", _ -> Reply.lineStream(silent, Map.of())),
                    Route.of("POST", "/events", _ -> Reply.noContent()))));
    try (RawHttp stream = new RawHttp(server.port());
        RawHttp slow = new RawHttp(server.port())) {
      stream.send("GET /events" + OK + "\r\n");
      slow.send("POST /events" + OK + "Content-Length: 9\r\n\r\nab");
      await().until(() -> server.requestsUnderWay() == 2);

      server.stop();

      assertThat(server.requestsUnderWay()).isZero();
      assertThat(silent.ended.getCount()).isZero();
      assertThat(stream.readUntilClosed().only().status()).isEqualTo(200);
      Answer answer = slow.readUntilClosed().only();
      assertThat(answer.status()).isEqualTo(503);
      assertThat(answer.body()).contains("stopping", "\"retriable\":true", "\"appended\":false");
    }
  }
}
