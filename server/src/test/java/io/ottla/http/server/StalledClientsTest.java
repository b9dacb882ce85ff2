package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.SlowClientMonitor;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests clients that request a large or endless response and do not read it. */
@Isolated("a reader that is not scheduled for 250 ms counts as stalled")
@Tag("merge")
class StalledClientsTest {
  private static final byte[] LINE = ("x".repeat(16 * 1024 - 1) + "\n").getBytes(US_ASCII);

  /**
   * Larger than the kernel's socket buffers, so that the write blocks if the client does not read.
   */
  private static final int LARGE_BYTES = 12 << 20;

  /**
   * Every JSON response ends with a line feed. Without capacity for it, the buffer would double in
   * size.
   */
  private static final int LINE_BREAK_BYTES = 1;

  private final AtomicInteger largeResponses = new AtomicInteger();

  /** Writes lines until it is ended. */
  private static final class EndlessStream implements StreamBody {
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

  private static JsonBuffer bodyOfSize(int bytes) {
    return new JsonBuffer(bytes + LINE_BREAK_BYTES).raw(new byte[bytes], 0, bytes);
  }

  private HttpServer start(Duration writeTimeout, long maxBufferedBytes) {
    Route endless =
        Route.of("GET", "/endless", _ -> Reply.lineStream(new EndlessStream(), Map.of()));
    RequestHandler listing =
        _ -> {
          largeResponses.incrementAndGet();
          return Reply.json(200, bodyOfSize(LARGE_BYTES));
        };
    Route large = Route.listing("/large", listing);
    return TestHttpServers.start(
        TestHttpConfigs.loopback(),
        new RouteTable(List.of(endless, large)),
        SlowClientMonitor.start(
            new SlowClientMonitor.HttpTimeouts(
                Duration.ofSeconds(60), writeTimeout, Duration.ofMinutes(5), maxBufferedBytes)));
  }

  private static Socket sendGet(HttpServer server) throws IOException {
    return sendGet(server, "/endless");
  }

  private static Socket sendGet(HttpServer server, String path) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
    socket
        .getOutputStream()
        .write(("GET " + path + " HTTP/1.1\r\nHost: localhost\r\n\r\n").getBytes(US_ASCII));
    return socket;
  }

  @Test
  void closesStalledClientAfterWriteTimeout() throws IOException {
    HttpServer server = start(Duration.ofMillis(200), Long.MAX_VALUE);
    try (Socket stalled = sendGet(server)) {
      assertThat(stalled.getInputStream().read()).isEqualTo('H');

      await().until(() -> TestHttpServers.requestsInFlight(server) == 0);

      assertThat(stalled.isConnected()).isTrue();
    } finally {
      server.stop();
    }
  }

  @Test
  void evictsStalledStreamsToFreeMemoryForActiveReaders() throws IOException {
    HttpServer server = start(Duration.ofMinutes(10), 4L * LINE.length);
    List<Socket> stalled = new ArrayList<>();
    try (Socket reader = sendGet(server)) {
      for (int i = 0; i < 12; i++) {
        stalled.add(sendGet(server));
      }
      InputStream in = reader.getInputStream();
      byte[] buffer = new byte[LINE.length];

      await()
          .pollInterval(Duration.ofMillis(1))
          .until(() -> in.read(buffer) > 0 && TestHttpServers.requestsInFlight(server) <= 6);

      assertThat(in.readNBytes(10 * LINE.length)).hasSize(10 * LINE.length);
    } finally {
      for (Socket socket : stalled) {
        socket.close();
      }
      server.stop();
    }
  }

  @Test
  void evictsStalledClientsToFreeMemoryForBufferedResponses() throws IOException {
    HttpServer server = start(Duration.ofMinutes(10), 2L * (LARGE_BYTES + LINE_BREAK_BYTES));
    List<Socket> stalled = new ArrayList<>();
    try {
      for (int i = 0; i < 6; i++) {
        stalled.add(sendGet(server, "/large"));
      }
      // Requests that wait for memory evict stalled clients until the remaining responses fit.
      await()
          .until(() -> largeResponses.get() == 6 && TestHttpServers.requestsInFlight(server) <= 2);

      try (Socket reader = sendGet(server, "/large")) {
        byte[] statusLine = reader.getInputStream().readNBytes(15);
        assertThat(new String(statusLine, US_ASCII)).isEqualTo("HTTP/1.1 200 OK");
        assertThat(reader.getInputStream().readNBytes(LARGE_BYTES)).hasSize(LARGE_BYTES);
      }
    } finally {
      for (Socket socket : stalled) {
        socket.close();
      }
      server.stop();
    }
  }
}
