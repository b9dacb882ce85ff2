package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.SlowClients;
import io.ottla.http.wire.response.StreamBody;
import io.ottla.http.wire.response.StreamOutput;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/** Clients that ask for an endless answer and do not take it. */
@Timeout(60)
@Isolated("a reader that gets no processor for 250 ms counts as stalled")
class StalledClientsTest {
  private static final byte[] LINE = ("x".repeat(16 * 1024 - 1) + "\n").getBytes(US_ASCII);

  /** More than the system's buffers take of an answer that nobody reads. */
  private static final int LARGE_BYTES = 12 << 20;

  /** Ends every JSON answer; without room for it a buffer would grow to twice its size. */
  private static final int LINE_BREAK_BYTES = 1;

  private final AtomicInteger largeAnswers = new AtomicInteger();

  /** Writes without an end. */
  private static final class Endless implements StreamBody {
    private volatile boolean ended;

    @Override
    public void writeTo(StreamOutput out) throws IOException {
      while (!ended) {
        out.write(LINE, 0, LINE.length);
        out.flush();
      }
    }

    @Override
    public void end() {
      ended = true;
    }

    @Override
    public void close() {}
  }

  private static JsonBuffer spaces(int bytes) {
    return new JsonBuffer(bytes + LINE_BREAK_BYTES).raw(new byte[bytes], 0, bytes);
  }

  private HttpServer start(Duration piece, long heldBytes) {
    Route endless = Route.of("GET", "/endless", _ -> Reply.lineStream(new Endless(), Map.of()));
    RequestHandler listing =
        _ -> {
          largeAnswers.incrementAndGet();
          return Reply.json(200, spaces(LARGE_BYTES));
        };
    Route large = Route.listing("/large", listing);
    return HttpServer.start(
        new HttpServer.Config("127.0.0.1", 0),
        new RouteTable(List.of(endless, large)),
        new SlowClients.HttpTimeouts(
            Duration.ofSeconds(60), piece, Duration.ofMinutes(5), heldBytes));
  }

  private static Socket ask(HttpServer server) throws IOException {
    return ask(server, "/endless");
  }

  private static Socket ask(HttpServer server, String path) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
    socket
        .getOutputStream()
        .write(("GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n").getBytes(US_ASCII));
    return socket;
  }

  @Test
  void areClosedWhenTheirTimeIsOver() throws IOException {
    HttpServer server = start(Duration.ofMillis(200), Long.MAX_VALUE);
    try (Socket stalled = ask(server)) {
      await().until(() -> server.requestsUnderWay() == 1);

      await().atMost(Duration.ofSeconds(20)).until(() -> server.requestsUnderWay() == 0);

      assertThat(stalled.isConnected()).isTrue();
    } finally {
      server.stop();
    }
  }

  @Test
  void makeRoomForThoseWhoRead() throws IOException {
    HttpServer server = start(Duration.ofMinutes(10), 4L * LINE.length);
    List<Socket> stalled = new ArrayList<>();
    try (Socket reading = ask(server)) {
      for (int i = 0; i < 12; i++) {
        stalled.add(ask(server));
      }
      InputStream in = reading.getInputStream();
      byte[] buffer = new byte[LINE.length];

      await()
          .atMost(Duration.ofSeconds(30))
          .pollInterval(Duration.ofMillis(1))
          .until(() -> in.read(buffer) > 0 && server.requestsUnderWay() <= 6);

      assertThat(in.readNBytes(10 * LINE.length)).hasSize(10 * LINE.length);
    } finally {
      for (Socket socket : stalled) {
        socket.close();
      }
      server.stop();
    }
  }

  @Test
  void makeRoomForWhoeverWantsAnAnswerAsAWhole() throws IOException {
    HttpServer server = start(Duration.ofMinutes(10), 2L * (LARGE_BYTES + LINE_BREAK_BYTES));
    List<Socket> stalled = new ArrayList<>();
    try {
      for (int i = 0; i < 6; i++) {
        stalled.add(ask(server, "/large"));
      }
      // Those that wait have others closed, until there is room for all that are left.
      await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> largeAnswers.get() == 6 && server.requestsUnderWay() <= 2);

      try (Socket reading = ask(server, "/large")) {
        byte[] head = reading.getInputStream().readNBytes(15);
        assertThat(new String(head, US_ASCII)).isEqualTo("HTTP/1.1 200 OK");
        assertThat(reading.getInputStream().readNBytes(LARGE_BYTES)).hasSize(LARGE_BYTES);
      }
    } finally {
      for (Socket socket : stalled) {
        socket.close();
      }
      server.stop();
    }
  }
}
