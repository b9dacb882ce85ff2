package io.ottla.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.testkit.HangTimeout;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@link LineStream} against a socket that sends scripted responses. */
class LineStreamTest {

  private final BlockingQueue<String> fragments = new LinkedBlockingQueue<>();
  @AutoClose private ServerSocket server;

  @BeforeEach
  void listen() throws IOException {
    server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }

  @Test
  void readsLinesAcrossChunkBoundaries() throws IOException, InterruptedException {
    String headers =
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nOttla-Consumer-Id: 7\r\n\r\n";
    String body = "3\r\none\r\n6\r\n\ntwo\n\n\r\n4;x=y\r\nlast\r\n0\r\n\r\n";
    try (LineStream lines = openWithResponse(headers + body)) {
      assertThat(lines.status()).isEqualTo(200);
      assertThat(lines.header("ottla-consumer-id")).contains("7");
      assertThat(lines.readLine(HangTimeout.DURATION)).contains("one");
      assertThat(lines.readLine(HangTimeout.DURATION)).contains("two");
      assertThat(lines.readLine(HangTimeout.DURATION)).contains("");
      assertThat(lines.readLine(HangTimeout.DURATION)).contains("last");
      assertThat(lines.readLine(HangTimeout.DURATION)).isEmpty();
    }
  }

  @Test
  void readsBodyWithContentLength() throws IOException, InterruptedException {
    try (LineStream lines = openWithResponse("HTTP/1.1 404 No\r\nContent-Length: 4\r\n\r\na\nbc")) {
      assertThat(lines.status()).isEqualTo(404);
      assertThat(lines.readLine(HangTimeout.DURATION)).contains("a");
      assertThat(lines.readLine(HangTimeout.DURATION)).contains("bc");
      assertThat(lines.readLine(HangTimeout.DURATION)).isEmpty();
    }
  }

  @Test
  void throwsEofOnTruncatedResponse() throws IOException, InterruptedException {
    String response = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nab\n";
    try (LineStream lines = openWithResponse(response)) {
      assertThat(lines.readLine(HangTimeout.DURATION)).contains("ab");
      assertThatThrownBy(() -> lines.readLine(HangTimeout.DURATION))
          .isInstanceOf(EOFException.class);
    }
  }

  @Test
  void keepsPartialInputAcrossReadTimeouts() throws IOException, InterruptedException {
    fragments.put("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nab");
    try (LineStream lines = open()) {
      assertThatThrownBy(() -> lines.readLine(Duration.ofMillis(20)))
          .isInstanceOf(SocketTimeoutException.class);
      fragments.put("c\n\r\n1");
      assertThat(lines.readLine(HangTimeout.DURATION)).contains("abc");
      assertThatThrownBy(() -> lines.readLine(Duration.ofMillis(20)))
          .isInstanceOf(SocketTimeoutException.class);
      fragments.put("0\r\n0123456789abcde\n\r\n");
      assertThat(lines.readLine(HangTimeout.DURATION)).contains("0123456789abcde");
    }
  }

  /** Opens a stream whose server sends the entire response at once and then closes its output. */
  private LineStream openWithResponse(String response) throws IOException, InterruptedException {
    fragments.put(response);
    fragments.put("");
    return open();
  }

  private LineStream open() throws IOException {
    URI url = URI.create("http://127.0.0.1:" + server.getLocalPort());
    Thread.ofVirtual().start(this::serveFragments);
    return LineStream.open(url, "/events", Map.of("Accept", "application/x-ndjson"));
  }

  private void serveFragments() {
    try (Socket client = server.accept()) {
      String fragment = fragments.take();
      while (!fragment.isEmpty()) {
        client.getOutputStream().write(fragment.getBytes(StandardCharsets.US_ASCII));
        fragment = fragments.take();
      }
      client.shutdownOutput();
      client.getInputStream().readAllBytes();
    } catch (IOException e) {
      // Expected: the test closes the connection and the server socket when it is done.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
