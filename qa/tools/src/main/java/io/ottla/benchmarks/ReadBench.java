package io.ottla.benchmarks;

import io.ottla.benchmarks.BenchTarget.BenchCluster;
import io.ottla.benchmarks.load.EventReader;
import io.ottla.benchmarks.load.EventScanner;
import io.ottla.benchmarks.load.EventSource;
import io.ottla.benchmarks.load.LoadLoop;
import io.ottla.benchmarks.load.LoadResult;
import io.ottla.benchmarks.load.RequestRing;
import io.ottla.benchmarks.load.ResponseDecoder;
import io.ottla.benchmarks.load.Scenario;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ./ottla bench read}: measures how fast one client reads an entire topic. */
@Command(
    name = "read",
    description = {
      "Measures how fast one client reads an entire topic: as an NDJSON stream, with NDJSON"
          + " polls, with JSON polls, and as one stream per partition without a consumer.",
      "Stability: internal."
    })
final class ReadBench implements Callable<Integer> {
  private static final Scenario LOAD = new Scenario("load", 8, 500);
  private static final String NDJSON = "application/x-ndjson";
  private static final String JSON = "application/json";

  /** Per-response limits, chosen so that the byte limit is reached before the event limit. */
  private static final String LIMITS = "&max_events=100000&max_bytes=1048576";

  @Mixin private BenchTarget target;

  /** The number of rounds. The server is cold in the first one. */
  private static final int ROUNDS = 2;

  @Option(
      names = "--events",
      defaultValue = "2000000",
      description = "Minimum number of events to read. Default: ${DEFAULT-VALUE}.")
  private long events;

  @Option(
      names = "--value-size",
      defaultValue = "125",
      description = "Value size in bytes (random letters). Default: ${DEFAULT-VALUE}.")
  private int valueBytes;

  @Override
  public Integer call() throws IOException, InterruptedException {
    return target.run(this::measure);
  }

  private boolean measure(BenchCluster site) throws IOException, InterruptedException {
    BenchTopic topic = site.createTopic("read");
    long[] endOffsets = fillTopic(site, topic);
    long total = 0;
    for (long endOffset : endOffsets) {
      total += endOffset;
    }
    System.out.printf(
        Locale.ROOT,
        "%s: %,d events with values of %d bytes in %d partitions%n",
        site.api().url(),
        total,
        valueBytes,
        site.partitions());
    System.out.printf("%-18s %12s %9s  %s%n", "reader", "events/s", "MB/s", "");
    String path = "/events?topic=" + topic.name() + "&cluster=" + topic.cluster();
    long totalEvents = total;
    boolean passed = true;
    for (int round = 1; round <= ROUNDS; round++) {
      System.out.println("round " + round);
      passed &=
          run(site, topic, "lines, streaming", totalEvents, r -> follow(r, path, totalEvents));
      passed &= run(site, topic, "lines", totalEvents, r -> poll(r, path, NDJSON, totalEvents));
      passed &= run(site, topic, "json", totalEvents, r -> poll(r, path, JSON, totalEvents));
      passed &= runStateless(site, topic, path, endOffsets, totalEvents);
    }
    return passed;
  }

  /** Fills the topic and returns its end offsets. */
  private long[] fillTopic(BenchCluster site, BenchTopic topic)
      throws IOException, InterruptedException {
    EventSource source = EventSource.random(valueBytes, System.nanoTime(), false);
    RequestRing requests =
        RequestRing.of(site.api().url(), topic.name(), LOAD.eventsPerRequest(), source);
    long stored = 0;
    while (stored < events) {
      LoadResult result =
          new LoadLoop(site.address(), requests, LOAD).run(Duration.ZERO, Duration.ofSeconds(1));
      if (!result.errorCounts().isEmpty()) {
        throw new IOException("responses other than 201: " + result.errorCounts());
      }
      stored += result.ackedEvents();
    }
    return topic.endOffsets();
  }

  /** The connection and event scanner used for one pass over the topic. */
  private record ReadSession(EventReader reader, EventScanner scanner) {}

  /** A way of reading the topic to its end. */
  @FunctionalInterface
  private interface ReadStrategy {
    void read(ReadSession session) throws IOException;
  }

  private static boolean run(
      BenchCluster site, BenchTopic topic, String name, long total, ReadStrategy strategy) {
    EventScanner scanner = EventScanner.of(topic.name(), site.partitions());
    long startNanos = System.nanoTime();
    try (EventReader reader = EventReader.open(site.address(), site.api().url().getAuthority())) {
      strategy.read(new ReadSession(reader, scanner));
      return printResult(name, scanner.events(), total, reader.bodyBytes(), startNanos, "");
    } catch (IOException e) {
      return printResult(name, scanner.events(), total, 0, startNanos, e.getMessage());
    }
  }

  private static void follow(ReadSession session, String path, long total) throws IOException {
    EventScanner scanner = session.scanner();
    session
        .reader()
        .get(path + "&follow=true", NDJSON, scanner::scan, () -> scanner.events() >= total);
  }

  private static void poll(ReadSession session, String path, String accept, long total)
      throws IOException {
    EventScanner scanner = session.scanner();
    CursorTail tail = new CursorTail();
    String nextPath = path + LIMITS;
    while (scanner.events() < total) {
      long eventsBefore = scanner.events();
      ResponseDecoder response =
          session
              .reader()
              .get(
                  nextPath,
                  accept,
                  (bytes, from, to) -> {
                    scanner.scan(bytes, from, to);
                    tail.append(bytes, from, to);
                  },
                  () -> false);
      if (scanner.events() == eventsBefore) {
        throw new IOException(
            "empty response with " + (total - eventsBefore) + " events left to read");
      }
      String cursor = accept.equals(JSON) ? tail.cursor() : response.header("ottla-cursor");
      nextPath = path + LIMITS + "&cursor=" + cursor;
    }
  }

  /** Reads the partitions sequentially without a consumer, using a new connection for each. */
  private static boolean runStateless(
      BenchCluster site, BenchTopic topic, String path, long[] endOffsets, long total) {
    EventScanner scanner = EventScanner.of(topic.name(), site.partitions());
    long startNanos = System.nanoTime();
    long bodyBytes = 0;
    String error = "";
    for (int p = 0; p < endOffsets.length; p++) {
      int partition = p;
      String query = path + "&partition=" + partition + "&offset=0&follow=true";
      try (EventReader reader = EventReader.open(site.address(), site.api().url().getAuthority())) {
        reader.get(
            query,
            NDJSON,
            scanner::scan,
            () -> scanner.nextOffset(partition) >= endOffsets[partition]);
        bodyBytes += reader.bodyBytes();
      } catch (IOException e) {
        error = e.getMessage();
      }
    }
    return printResult("no consumer", scanner.events(), total, bodyBytes, startNanos, error);
  }

  private static boolean printResult(
      String name, long events, long total, long bodyBytes, long startNanos, String error) {
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    String message =
        error.isEmpty() && events != total
            ? "read " + events + " events, expected " + total
            : error;
    System.out.printf(
        Locale.ROOT,
        "%-18s %,12.0f %9.1f  %s%n",
        name,
        events / seconds,
        bodyBytes / seconds / 1e6,
        message);
    return message.isEmpty();
  }

  /** Retains the last bytes of a JSON poll response, which contain the cursor. */
  private static final class CursorTail {
    private static final int TAIL_BYTES = 8_192;
    private static final String CURSOR_PREFIX = "\"cursor\":\"";

    private final byte[] buffer = new byte[TAIL_BYTES];
    private int count;

    void append(byte[] bytes, int from, int to) {
      int added = Math.min(to - from, TAIL_BYTES);
      int retained = Math.min(count, TAIL_BYTES - added);
      System.arraycopy(buffer, count - retained, buffer, 0, retained);
      System.arraycopy(bytes, to - added, buffer, retained, added);
      count = retained + added;
    }

    String cursor() throws IOException {
      String text = new String(buffer, 0, count, StandardCharsets.US_ASCII);
      int prefixIndex = text.lastIndexOf(CURSOR_PREFIX);
      if (prefixIndex < 0) {
        throw new IOException("poll response has no cursor: …" + text);
      }
      int start = prefixIndex + CURSOR_PREFIX.length();
      return text.substring(start, text.indexOf('"', start));
    }
  }
}
