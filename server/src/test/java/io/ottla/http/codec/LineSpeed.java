package io.ottla.http.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.http.json.KeyPointer;
import java.util.Random;

/**
 * Manual benchmark of NDJSON line parsing, without network or storage. {@code main} prints the
 * single-threaded throughput for each line format.
 */
final class LineSpeed {
  private static final int LINES = 10_000;
  private static final int ITERATIONS = 400;

  private LineSpeed() {}

  public static void main(String[] args) {
    String[] values = new String[LINES];
    String[] events = new String[LINES];
    String[] keysLast = new String[LINES];
    Random random = new Random(1);
    for (int i = 0; i < LINES; i++) {
      String value =
          "{\"user\":\"u%06d\",\"post\":%d,\"at\":\"2026-01-%02dT10:00:00Z\",\"score\":%d.%d,\"tags\":[\"a\",\"b\"]}"
              .formatted(
                  random.nextInt(1_000_000),
                  random.nextInt(100_000),
                  1 + random.nextInt(28),
                  random.nextInt(100),
                  random.nextInt(100));
      values[i] = value;
      events[i] = "{\"key\":\"u%06d\",\"value\":%s}".formatted(random.nextInt(1_000_000), value);
      keysLast[i] = "{\"value\":%s,\"key\":\"u%06d\"}".formatted(value, random.nextInt(1_000_000));
    }
    for (int pass = 0; pass < 2; pass++) {
      measure("values", new ValueLine(null, /* keyOptional= */ false, null), values);
      measure(
          "values, key=/user",
          new ValueLine(KeyPointer.parse("key", "/user"), /* keyOptional= */ false, null),
          values);
      measure(
          "values, key=/score",
          new ValueLine(KeyPointer.parse("key", "/score"), /* keyOptional= */ false, null),
          values);
      measure("events", new EventLine(), events);
      measure("events, full parser", new EventLine()::parseFull, events);
      measure("events, key last", new EventLine(), keysLast);
    }
  }

  private static void measure(String name, LineParser parser, String[] lines) {
    byte[] bytes = String.join("\n", lines).concat("\n").getBytes(UTF_8);
    long valueBytes = 0;
    long startNanos = System.nanoTime();
    for (int iteration = 0; iteration < ITERATIONS; iteration++) {
      int from = 0;
      while (from < bytes.length) {
        int to = from;
        while (bytes[to] != '\n') {
          to++;
        }
        valueBytes += parser.parse(bytes, from, to).value().remaining();
        from = to + 1;
      }
    }
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    System.out.printf(
        "%-24s %,12.0f lines/s  %,6.0f MB/s  %.3f us/line  (%d bytes each, %d)%n",
        name,
        LINES * ITERATIONS / seconds,
        (double) bytes.length * ITERATIONS / seconds / 1e6,
        seconds * 1e6 / LINES / ITERATIONS,
        bytes.length / LINES,
        valueBytes % 10);
  }
}
