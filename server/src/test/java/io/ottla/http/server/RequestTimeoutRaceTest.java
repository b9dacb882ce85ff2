package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.http.json.JsonBuffer;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.SlowClientMonitor;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the race between the last byte of a request and its timeout, as after a process pause. */
class RequestTimeoutRaceTest {
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);
  private static final long PAUSE_NANOS = Duration.ofSeconds(61).toNanos();
  private static final int BODY_BYTES = 12;

  private final AtomicLong nanoTime = new AtomicLong(Long.MAX_VALUE - PAUSE_NANOS / 2);
  private final Set<String> handled = ConcurrentHashMap.newKeySet();
  private final HttpServer server = start(Duration.ofMillis(1));

  private HttpServer start(Duration checkInterval) {
    Route publish =
        Route.of(
            "POST",
            "/events",
            request -> {
              handled.add(new String(request.body(), 0, BODY_BYTES, StandardCharsets.US_ASCII));
              return Reply.json(201, new JsonBuffer(8).raw("1"));
            });
    var timeouts =
        new SlowClientMonitor.HttpTimeouts(
            REQUEST_TIMEOUT, Duration.ofSeconds(30), Duration.ofMinutes(5), 1 << 20);
    return TestHttpServers.start(
        TestHttpConfigs.loopback(),
        new RouteTable(List.of(publish)),
        SlowClientMonitor.start(timeouts, nanoTime::get, checkInterval));
  }

  @AfterEach
  void stop() {
    server.stop();
  }

  /**
   * Starts a publish request, waits until the server is reading its body, and sends all but the
   * last byte.
   */
  private Socket sendAllButLastByte(String id) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
    socket.setSoTimeout(HangTimeout.MILLIS);
    socket.setTcpNoDelay(true);
    String headers =
        "POST /events HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
            + "Connection: close\r\nExpect: 100-continue\r\nContent-Length: "
            + BODY_BYTES
            + "\r\n\r\n";
    socket.getOutputStream().write(headers.getBytes(ISO_8859_1));
    String interimResponse = new String(socket.getInputStream().readNBytes(25), ISO_8859_1);
    assertThat(interimResponse).startsWith("HTTP/1.1 100");
    socket.getOutputStream().write(id.substring(0, BODY_BYTES - 1).getBytes(ISO_8859_1));
    return socket;
  }

  private static void sendLastByte(Socket socket, String id) {
    try {
      socket.getOutputStream().write(id.charAt(BODY_BYTES - 1));
    } catch (IOException e) {
      // The request has already timed out. The caller still reads the response.
    }
  }

  /** Reads until the server closes the connection. */
  private static String readAll(Socket socket) {
    ByteArrayOutputStream received = new ByteArrayOutputStream();
    try {
      InputStream in = socket.getInputStream();
      for (int next = in.read(); next >= 0; next = in.read()) {
        received.write(next);
      }
    } catch (IOException e) {
      // The server closed the connection with the last byte unread. Keep the bytes received so far.
    }
    return received.toString(ISO_8859_1);
  }

  @Test
  @Tag("merge")
  void requestReportedAsNotAppendedIsNeverHandled() throws IOException {
    long seed = Seeds.current();
    Random random = new Random(seed);
    Set<String> reportedNotAppended = new HashSet<>();
    for (int iteration = 0; iteration < 400; iteration++) {
      String id = "event-%06d".formatted(iteration);
      long delayNanos = random.nextInt(2_500_000);
      try (Socket socket = sendAllButLastByte(id)) {
        nanoTime.addAndGet(PAUSE_NANOS);
        for (long startNanos = System.nanoTime(); System.nanoTime() - startNanos < delayNanos; ) {
          Thread.onSpinWait();
        }

        if (iteration == 0) {
          // The timeout wins at least once, however the threads are scheduled.
          await().until(() -> socket.getInputStream().available() > 0);
        }
        sendLastByte(socket, id);
        String response = readAll(socket);
        assertThat(response.split("HTTP/1.1 ", -1).length - 1)
            .as("seed=%d iteration=%d response=%s", seed, iteration, response)
            .isLessThanOrEqualTo(1);
        if (response.contains("\"may_be_appended\":false")) {
          reportedNotAppended.add(id);
        }
      }
    }
    assertThat(reportedNotAppended)
        .as("seed=%d", seed)
        .isNotEmpty()
        .doesNotContainAnyElementsOf(handled);
  }

  @Test
  void fullyReceivedRequestDoesNotTimeOutDuringHandling() throws IOException {
    String id = "event-000000";
    try (Socket socket = sendAllButLastByte(id)) {
      sendLastByte(socket, id);
      await().until(() -> handled.contains(id));
      nanoTime.addAndGet(PAUSE_NANOS);

      assertThat(readAll(socket)).startsWith("HTTP/1.1 201");
    }
  }
}
