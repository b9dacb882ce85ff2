package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.codec.EventLine;
import io.ottla.http.codec.LineParser;
import io.ottla.http.codec.ValueLine;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.KeyPointer;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.Handling;
import io.ottla.http.wire.head.RequestHeaders;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * What bodies cost that are made to cost much: a body sixteen times as long may take sixteen times
 * as much of the processor. Quadratic work would take 256 times as much. The thread's own processor
 * time is compared, so that other load does not matter.
 */
class BodyCostTest {
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
  private static final int SMALL_BYTES = 8 * 1024;
  private static final int LARGE_BYTES = 16 * SMALL_BYTES;
  private static final int MOST_TIMES_AS_MUCH = 64;

  /** Less than this is no trouble, whatever it grows like. */
  private static final long NOTHING_NANOS = Duration.ofMillis(30).toNanos();

  private static final int TRIES = 5;

  @TempDir static Path directory;

  private static final List<Body> BODIES =
      bodies().entrySet().stream()
          .map(
              body ->
                  new Body(
                      body.getKey(),
                      body.getValue().apply(SMALL_BYTES).getBytes(UTF_8),
                      body.getValue().apply(LARGE_BYTES).getBytes(UTF_8)))
          .toList();

  private static EmptyDeployment server;

  /** A body of either size. */
  @SuppressWarnings("ArrayRecordComponent")
  private record Body(String name, byte[] small, byte[] large) {}

  /** Something that reads bytes, and may refuse them. */
  private interface Reading {
    void read(byte[] body) throws Exception;
  }

  @BeforeAll
  static void open() throws IOException {
    server = new EmptyDeployment(directory);
  }

  @AfterAll
  static void close() throws IOException {
    server.close();
  }

  /** Bodies of about a size; each is the worst that one part of reading can meet. */
  private static Map<String, IntFunction<String>> bodies() {
    Map<String, IntFunction<String>> bodies = new LinkedHashMap<>();
    bodies.put("a long name", n -> "{\"" + "n".repeat(n) + "\":1}");
    bodies.put("a long name with escapes", n -> "{\"" + "\\u00e9".repeat(n / 6) + "\":1}");
    bodies.put("many names", n -> "{" + numbered(n, 10, i -> "\"n" + i + "\":1") + "}");
    bodies.put("one name many times", n -> "{" + numbered(n, 10, _ -> "\"name\":1") + "}");
    for (String field : new String[] {"offsets", "topics", "events", "value", "headers", "name"}) {
      String begin = "{\"" + field + "\":";
      bodies.put(field + ": many numbers", n -> begin + "[" + "1,".repeat(n / 2) + "1]}");
      bodies.put(field + ": a long number", n -> begin + "1".repeat(n) + "}");
      bodies.put(field + ": escapes", n -> begin + "\"" + "\\n".repeat(n / 2) + "\"}");
      bodies.put(field + ": deep", n -> begin + "[".repeat(n));
      bodies.put(field + ": deep again and again", n -> begin + "[" + deep(n) + "]}");
      bodies.put(
          field + ": many objects", n -> begin + "[" + numbered(n, 10, _ -> "{\"key\":1}") + "]}");
      bodies.put(
          field + ": a long name around many values",
          n -> begin + "[{\"" + "n".repeat(n / 2) + "\":[" + "1,".repeat(n / 4) + "1]}]}");
      bodies.put(
          field + ": many names",
          n -> begin + "{" + numbered(n, 10, i -> "\"n" + i + "\":\"\"") + "}}");
    }
    bodies.put("space", n -> "{" + " ".repeat(n) + "}");
    return bodies;
  }

  private static String numbered(int bytes, int bytesOfEach, IntFunction<String> each) {
    return String.join(
        ",", IntStream.range(0, bytes / bytesOfEach).mapToObj(each).toArray(String[]::new));
  }

  private static String deep(int bytes) {
    return numbered(bytes, 801, _ -> "[".repeat(400) + "]".repeat(400));
  }

  private static Stream<Route> routes() {
    return server.routes().stream();
  }

  @ParameterizedTest
  @MethodSource("routes")
  void aRoutesWorkGrowsNoFasterThanItsBody(Route route) {
    List<String> parameters = List.of("7", "7");
    RequestHeaders headers = RequestHeaders.of(Map.of());
    for (Handling handling : route.handlings().values()) {
      if (handling instanceof Handling.OfWhole(RequestHandler handler, int _)) {
        BODIES.forEach(
            body ->
                assertLinear(
                    route.method() + " " + route.segments() + ": " + body.name(),
                    body,
                    bytes ->
                        handler.handle(
                            new Request(parameters, Map.of(), headers, bytes, bytes.length))));
      }
    }
  }

  @Test
  void aLinesWorkGrowsNoFasterThanTheLine() throws InvalidJsonException {
    Map<String, LineParser> parsers =
        Map.of(
            "event", new EventLine(),
            "value", new ValueLine(null, null),
            "key", new ValueLine(KeyPointer.parse("key", "/value/nowhere"), null),
            "element", new ValueLine(KeyPointer.parse("key", "/value/999999999/7"), null));

    parsers.forEach(
        (kind, parser) ->
            BODIES.forEach(
                body ->
                    assertLinear(
                        kind + ": " + body.name(),
                        body,
                        bytes -> parser.parse(bytes, 0, bytes.length))));
  }

  /** Several tries, as one may meet the compiler or a pause; quadratic work fails them all. */
  private static void assertLinear(String what, Body body, Reading reading) {
    long smallNanos = 0;
    long largeNanos = 0;
    for (int i = 0; i < TRIES; i++) {
      smallNanos = nanos(body.small(), reading);
      largeNanos = nanos(body.large(), reading);
      if (largeNanos < NOTHING_NANOS + MOST_TIMES_AS_MUCH * smallNanos) {
        return;
      }
    }
    throw new AssertionError(
        "%s: %d ns, and %d ns for a sixteenth of it".formatted(what, largeNanos, smallNanos));
  }

  private static long nanos(byte[] body, Reading reading) {
    long before = THREADS.getCurrentThreadCpuTime();
    try {
      reading.read(body);
    } catch (InvalidJsonException | ProblemException e) {
      assertThat(e.getMessage()).hasSizeLessThan(1_000);
    } catch (Exception e) {
      throw new AssertionError(e);
    }
    return THREADS.getCurrentThreadCpuTime() - before;
  }
}
