package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.RawConnection;
import io.ottla.driver.RawConnection.RawResponse;
import io.ottla.http.wire.body.BodyReader;
import io.ottla.testkit.HangTimeout;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Sends malformed and resource-exhausting bodies over raw sockets to the JSON routes. Each must get
 * a single error response, and another client's connection must remain usable.
 */
class MaliciousBodiesTest {
  @RegisterExtension static final SharedDeployment SERVER = new SharedDeployment();

  private static final List<String> PATHS = List.of("/topic", "/events", "/offset", "/consumer");
  private static final long TEN_GIGABYTES = 10L << 30;

  /** Twice the limit of a body. */
  private static final int OVERSIZED_BYTES = 2 * BodyReader.MAX_BODY_BYTES;

  private static final int MAX_CHUNKS = OVERSIZED_BYTES / 65_536;
  private static final String CHUNK = "10000\r\n" + " ".repeat(65_536) + "\r\n";

  /** A request body with its headers and the expected response status. */
  @SuppressWarnings("ArrayRecordComponent")
  record Payload(String name, int status, String headers, byte[] body) {
    @Override
    public String toString() {
      return name;
    }
  }

  private static Payload text(String name, int status, String body) {
    return new Payload(name, status, contentLengthHeader(body.length()), body.getBytes(ISO_8859_1));
  }

  private static String contentLengthHeader(long bytes) {
    return "Content-Length: " + bytes + "\r\n";
  }

  private static Stream<Payload> bodies() {
    byte[] bomb = gzipSpaces(OVERSIZED_BYTES);
    return Stream.of(
        new Payload("10 GB", 413, contentLengthHeader(TEN_GIGABYTES), new byte[0]),
        new Payload("endless chunks", 413, "Transfer-Encoding: chunked\r\n", new byte[0]),
        new Payload(
            "gzip bomb",
            413,
            "Content-Encoding: gzip\r\n" + contentLengthHeader(bomb.length),
            bomb),
        text("deeply nested arrays", 400, "{\"topic\":" + "[".repeat(1_000_000)),
        text("deeply nested objects", 400, "{\"topic\":".repeat(100_000)),
        text("invalid UTF-8", 400, "{\"topic\":\"\u00c3(\"}"),
        text("overlong UTF-8", 400, "{\"topic\":\"\u00c0\u00af\"}"),
        text("duplicate field", 400, "{\"topic\":\"a\",\"topic\":\"b\"}"),
        text("million-digit number", 400, "{\"partition\":" + "9".repeat(1_000_000) + "}"),
        text("huge exponent", 400, "{\"partition\":1e999999999}"),
        text("NUL byte", 400, "{\"topic\":\"a\u0000b\"}"),
        text("two documents", 400, "{}{}"),
        text("not an object", 400, "[1]"));
  }

  private static byte[] gzipSpaces(int sizeBytes) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(out)) {
      byte[] chunk = " ".repeat(1 << 20).getBytes(ISO_8859_1);
      for (int written = 0; written < sizeBytes; written += chunk.length) {
        gzip.write(chunk);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteArray();
  }

  @BeforeAll
  static void createCluster() throws IOException {
    SERVER.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  private static RawConnection connect() throws IOException {
    return RawConnection.open(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), SERVER.port()),
        HangTimeout.DURATION);
  }

  @ParameterizedTest
  @MethodSource("bodies")
  void rejectsBodyWithoutAffectingOtherConnections(Payload payload) throws IOException {
    try (RawConnection otherClient = connect()) {
      assertUsable(otherClient);
      for (String path : PATHS) {
        try (RawConnection connection = connect()) {
          String head = "POST " + path + " HTTP/1.1\r\nHost: localhost\r\n";
          connection.send((head + payload.headers + "\r\n").getBytes(ISO_8859_1));
          send(connection, payload);

          RawResponse response = connection.read().orElseThrow();

          assertThat(response.status()).as(path + " " + response).isEqualTo(payload.status);
          assertThat(response.mediaType()).isEqualTo("application/problem+json");
          if (response.closesConnection()) {
            // The server discards the rest of the body until the client stops sending.
            connection.shutdownOutput();
            assertThat(connection.read()).isEqualTo(Optional.empty());
          }
        }
        assertUsable(otherClient);
      }
    }
  }

  private static void send(RawConnection connection, Payload payload) {
    try {
      connection.send(payload.body);
      for (int i = 0; payload.headers.contains("chunked") && i < MAX_CHUNKS; i++) {
        connection.send(CHUNK.getBytes(ISO_8859_1));
      }
    } catch (IOException e) {
      // Expected: the server has responded and stopped reading the body.
    }
  }

  private static void assertUsable(RawConnection otherClient) throws IOException {
    otherClient.send("GET /health/live HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(ISO_8859_1));
    assertThat(otherClient.read().orElseThrow().status()).isEqualTo(200);
  }
}
