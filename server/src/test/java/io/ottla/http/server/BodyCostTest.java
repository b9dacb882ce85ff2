package io.ottla.http.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.codec.EventLine;
import io.ottla.http.codec.LineParser;
import io.ottla.http.codec.ValueLine;
import io.ottla.http.json.KeyPointer;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.BodyHandler;
import io.ottla.http.routing.TestRequests;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.http.wire.head.TestHeaders;
import io.ottla.platform.result.ServiceException;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that parsing time is linear in the size of adversarial request bodies. A body 16 times as
 * large should take about 16 times the CPU time, whereas quadratic work would take 256 times as
 * much. Thread CPU time is measured, so other load on the machine has no effect.
 */
class BodyCostTest {
  private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
  private static final int SMALL_BYTES = 8 * 1024;
  private static final int LARGE_BYTES = 16 * SMALL_BYTES;
  private static final int MAX_CPU_RATIO = 64;

  /** CPU time below this threshold is acceptable, regardless of how it grows. */
  private static final long NEGLIGIBLE_NANOS = Duration.ofMillis(30).toNanos();

  private static final int MAX_ATTEMPTS = 5;

  @TempDir static Path directory;

  private static final List<Body> BODIES =
      bodies().entrySet().stream()
          .map(body ->
              new Body(
                  body.getKey(),
                  body.getValue().apply(SMALL_BYTES).getBytes(UTF_8),
                  body.getValue().apply(LARGE_BYTES).getBytes(UTF_8)))
          .toList();

  private static EmptyDeployment deployment;

  /** The small and the large variant of an adversarial body. */
  @SuppressWarnings("ArrayRecordComponent")
  private record Body(String name, byte[] small, byte[] large) {}

  /** Parses a body, and throws if it is rejected. */
  private interface BodyParser {
    void read(byte[] body) throws Exception;
  }

  @BeforeAll
  static void open() throws IOException {
    deployment = new EmptyDeployment(directory);
  }

  @AfterAll
  static void close() throws IOException {
    deployment.close();
  }

  /**
   * Returns named generators that take an approximate size in bytes. Each produces the worst case
   * for one part of the parser.
   */
  private static Map<String, IntFunction<String>> bodies() {
    Map<String, IntFunction<String>> bodies = new LinkedHashMap<>();
    bodies.put("a long name", n -> "{\"" + "n".repeat(n) + "\":1}");
    bodies.put("a long name with escapes", n -> "{\"" + "\\u00e9".repeat(n / 6) + "\":1}");
    bodies.put("many names", n -> "{" + joinItems(n, 10, i -> "\"n" + i + "\":1") + "}");
    bodies.put("one name many times", n -> "{" + joinItems(n, 10, _ -> "\"name\":1") + "}");
    for (String field : new String[] {"offsets", "topics", "events", "value", "headers", "name"}) {
      String prefix = "{\"" + field + "\":";
      bodies.put(field + ": many numbers", n -> prefix + "[" + "1,".repeat(n / 2) + "1]}");
      bodies.put(field + ": a long number", n -> prefix + "1".repeat(n) + "}");
      bodies.put(field + ": escapes", n -> prefix + "\"" + "\\n".repeat(n / 2) + "\"}");
      bodies.put(field + ": deep nesting", n -> prefix + "[".repeat(n));
      bodies.put(field + ": repeated deep nesting", n -> prefix + "[" + nestedArrays(n) + "]}");
      bodies.put(
          field + ": many objects",
          n -> prefix + "[" + joinItems(n, 10, _ -> "{\"key\":1}") + "]}");
      bodies.put(
          field + ": a long name around many values",
          n -> prefix + "[{\"" + "n".repeat(n / 2) + "\":[" + "1,".repeat(n / 4) + "1]}]}");
      bodies.put(
          field + ": many names",
          n -> prefix + "{" + joinItems(n, 10, i -> "\"n" + i + "\":\"\"") + "}}");
    }
    bodies.put("space", n -> "{" + " ".repeat(n) + "}");
    return bodies;
  }

  private static String joinItems(int bytes, int itemBytes, IntFunction<String> item) {
    return String.join(
        ",", IntStream.range(0, bytes / itemBytes).mapToObj(item).toArray(String[]::new));
  }

  private static String nestedArrays(int bytes) {
    return joinItems(bytes, 801, _ -> "[".repeat(400) + "]".repeat(400));
  }

  private static Stream<Route> routes() {
    return deployment.routes().stream();
  }

  @ParameterizedTest
  @MethodSource("routes")
  @Tag("merge")
  void routeCpuTimeIsLinearInBodySize(Route route) {
    List<String> parameters = List.of("7", "7", "7");
    RequestHeaders headers = TestHeaders.of(Map.of());
    for (BodyHandler handling : route.handlers().values()) {
      if (handling instanceof BodyHandler.Buffered(RequestHandler handler, int _)) {
        BODIES.forEach(body ->
            assertLinear(
                route.method() + " " + route.segments() + ": " + body.name(),
                body,
                bytes ->
                    handler.handle(
                        TestRequests.anonymous(
                            parameters, Map.of(), headers, bytes, bytes.length))));
      }
    }
  }

  @Test
  void lineParserCpuTimeIsLinearInLineSize() {
    Map<String, LineParser> parsers =
        Map.of(
            "event", new EventLine(),
            "value", new ValueLine(null, /* keyOptional= */ false, null),
            "key",
                new ValueLine(
                    KeyPointer.parse("key", "/value/nowhere"), /* keyOptional= */ false, null),
            "element",
                new ValueLine(
                    KeyPointer.parse("key", "/value/999999999/7"), /* keyOptional= */ false, null));

    parsers.forEach((kind, parser) ->
        BODIES.forEach(body ->
            assertLinear(
                kind + ": " + body.name(), body, bytes -> parser.parse(bytes, 0, bytes.length))));
  }

  /**
   * Asserts roughly linear CPU time. Retries because JIT compilation or a pause can distort one
   * attempt; quadratic work fails every attempt.
   */
  private static void assertLinear(String description, Body body, BodyParser parser) {
    long smallNanos = 0;
    long largeNanos = 0;
    for (int i = 0; i < MAX_ATTEMPTS; i++) {
      smallNanos = cpuNanos(body.small(), parser);
      largeNanos = cpuNanos(body.large(), parser);
      if (largeNanos < NEGLIGIBLE_NANOS + MAX_CPU_RATIO * smallNanos) {
        return;
      }
    }
    throw new AssertionError(
        "%s: %d ns for the large body, %d ns for the small body"
            .formatted(description, largeNanos, smallNanos));
  }

  private static long cpuNanos(byte[] body, BodyParser parser) {
    long startNanos = THREADS.getCurrentThreadCpuTime();
    try {
      parser.read(body);
    } catch (ServiceException e) {
      assertThat(e.getMessage()).hasSizeLessThan(1_000);
    } catch (Exception e) {
      throw new AssertionError(e);
    }
    return THREADS.getCurrentThreadCpuTime() - startNanos;
  }
}
