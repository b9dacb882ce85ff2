package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.RawConnection;
import io.ottla.testkit.RawConnection.Answer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Bodies that are made to cost a server much, sent over plain sockets to the routes that read JSON.
 * Each gets one clear refusal. A neighbour's connection goes on.
 */
class HostileBodiesTest {
  @RegisterExtension static final SharedDeployment SERVED = new SharedDeployment();

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final List<String> PATHS = List.of("/topic", "/events", "/offset", "/consumer");
  private static final long TEN_GIGABYTES = 10L << 30;
  private static final int MOST_CHUNKS = 1_000;
  private static final String CHUNK = "10000\r\n" + " ".repeat(65_536) + "\r\n";

  /** A body with the headers that belong to it. */
  @SuppressWarnings("ArrayRecordComponent")
  record Hostile(String name, int status, String headers, byte[] body) {
    @Override
    public String toString() {
      return name;
    }
  }

  private static Hostile text(String name, int status, String body) {
    return new Hostile(name, status, length(body.length()), body.getBytes(ISO_8859_1));
  }

  private static String length(long bytes) {
    return "Content-Length: " + bytes + "\r\n";
  }

  private static Stream<Hostile> bodies() {
    byte[] bomb = gzipped(64 << 20);
    return Stream.of(
        new Hostile("10 GB", 413, length(TEN_GIGABYTES), new byte[0]),
        new Hostile("endless chunks", 413, "Transfer-Encoding: chunked\r\n", new byte[0]),
        new Hostile("gzip bomb", 413, "Content-Encoding: gzip\r\n" + length(bomb.length), bomb),
        text("a million arrays", 400, "{\"topic\":" + "[".repeat(1_000_000)),
        text("a million objects", 400, "{\"topic\":".repeat(100_000)),
        text("invalid UTF-8", 400, "{\"topic\":\"\u00c3(\"}"),
        text("UTF-8 that is too long", 400, "{\"topic\":\"\u00c0\u00af\"}"),
        text("a name twice", 400, "{\"topic\":\"a\",\"topic\":\"b\"}"),
        text("a number of a million digits", 400, "{\"partition\":" + "9".repeat(1_000_000) + "}"),
        text("a huge exponent", 400, "{\"partition\":1e999999999}"),
        text("a zero byte", 400, "{\"topic\":\"a\u0000b\"}"),
        text("two documents", 400, "{}{}"),
        text("no object", 400, "[1]"));
  }

  private static byte[] gzipped(int blanks) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(out)) {
      byte[] piece = " ".repeat(1 << 20).getBytes(ISO_8859_1);
      for (int written = 0; written < blanks; written += piece.length) {
        gzip.write(piece);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return out.toByteArray();
  }

  @BeforeAll
  static void createCluster() throws IOException {
    SERVED.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  private static RawConnection connect() throws IOException {
    return RawConnection.open(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), SERVED.port()), PATIENCE);
  }

  @ParameterizedTest
  @MethodSource("bodies")
  void areRefusedOnceAndClearly(Hostile hostile) throws IOException {
    try (RawConnection neighbour = connect()) {
      assertGoesOn(neighbour);
      for (String path : PATHS) {
        try (RawConnection connection = connect()) {
          String head = "POST " + path + " HTTP/1.1\r\nHost: localhost\r\n";
          connection.send((head + hostile.headers + "\r\n").getBytes(ISO_8859_1));
          send(connection, hostile);

          Answer answer = connection.read().orElseThrow();

          assertThat(answer.status()).as(path + " " + answer).isEqualTo(hostile.status);
          assertThat(answer.mediaType()).isEqualTo("application/problem+json");
          if (answer.isLast()) {
            assertThat(connection.read()).isEqualTo(Optional.empty());
          }
        }
        assertGoesOn(neighbour);
      }
    }
  }

  private static void send(RawConnection connection, Hostile hostile) {
    try {
      connection.send(hostile.body);
      for (int i = 0; hostile.headers.contains("chunked") && i < MOST_CHUNKS; i++) {
        connection.send(CHUNK.getBytes(ISO_8859_1));
      }
    } catch (IOException e) {
      // The server has answered, and does not take in the rest for ever.
    }
  }

  private static void assertGoesOn(RawConnection neighbour) throws IOException {
    neighbour.send("GET /health/live HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(ISO_8859_1));
    assertThat(neighbour.read().orElseThrow().status()).isEqualTo(200);
  }
}
