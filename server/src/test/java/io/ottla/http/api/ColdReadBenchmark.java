package io.ottla.http.api;

import static io.ottla.http.api.TieredTopic.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.TestDeployment;
import io.ottla.storage.bucket.DirectoryStore;
import io.ottla.storage.bucket.FaultyStore;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures a sequential read of offloaded events over HTTP, from a bucket that takes 30 ms per
 * request. Runs only if selected by name.
 *
 * <p>The client shares the JVM with the server, and does not decode the events. The JVM is new, so
 * the JIT compiler also competes for the processors.
 */
class ColdReadBenchmark {
  private static final Duration REQUEST_LATENCY = Duration.ofMillis(30);
  private static final int EVENT_BYTES = 8192;
  private static final int EVENTS_PER_REQUEST = 64;
  private static final int EVENT_COUNT = 16_384;
  private static final int WARM_UP_READS = 200;
  private static final Pattern NEXT_OFFSET = Pattern.compile("next_offset\": ?(\\d+)");

  /** Covers the fields that follow the events in a response. */
  private static final int TAIL_BYTES = 512;

  private final byte[] response = new byte[2 << 20];

  @Test
  void readSequentially(@TempDir Path directory) throws IOException {
    var bucket = new FaultyStore(new DirectoryStore(directory.resolve("bucket")));
    var settings =
        TestDeployment.productionSettings().withBucket(TieredTopic.eagerSettings(bucket));
    try (var server = EmbeddedDeployment.open(directory.resolve("data"), settings)) {
      TieredTopic topic = fill(server.api());
      for (int i = 0; i < WARM_UP_READS; i++) {
        // The last batch is in the active segment, so the cache stays empty.
        assertThat(read(server, EVENT_COUNT - EVENTS_PER_REQUEST)).isEqualTo(EVENT_COUNT);
      }
      assertThat(downloadedBytes(server)).isZero();
      bucket.addLatency(REQUEST_LATENCY);

      long startNanos = System.nanoTime();
      topic.read("offset=0&max_events=1").ok(200);
      double firstEventMs = (System.nanoTime() - startNanos) / 1e6;
      String cold = measureRead(server);
      double downloadedPerByte = downloadedBytes(server) / topic.sizes("remote_bytes").getFirst();
      String cached = measureRead(server);

      System.out.printf(
          Locale.ROOT,
          "first event: %.0f ms; cold: %s; cached: %s; downloaded per byte: %.3f%n",
          firstEventMs,
          cold,
          cached,
          downloadedPerByte);
      assertThat(downloadedPerByte).isBetween(1.0, 1.2);
    }
  }

  private static TieredTopic fill(Api api) {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
    api.post("/topic", "{\"name\":\"t\",\"partitions\":1,\"compression\":\"none\"}").ok(201);
    String event = "{\"value\":\"" + "x".repeat(EVENT_BYTES) + "\"}";
    String body =
        "{\"topic\":\"t\",\"events\":["
            + String.join(",", Collections.nCopies(EVENTS_PER_REQUEST, event))
            + "]}";
    for (int count = 0; count < EVENT_COUNT; count += EVENTS_PER_REQUEST) {
      api.post("/events", body).ok(201);
    }
    var topic = new TieredTopic(api, "t");
    eventually(() -> assertThat(topic.sizes("remote_bytes")).doesNotContain(0L));
    return topic;
  }

  private static double downloadedBytes(EmbeddedDeployment server) {
    return MetricsPage.read(server.api()).value("ottla_tiering_downloaded_bytes_total");
  }

  /** Reads all events, and describes the rate and the CPU time of the entire process. */
  private String measureRead(EmbeddedDeployment server) throws IOException {
    Duration cpuTimeBefore = cpuTime();
    long startNanos = System.nanoTime();
    long offset = 0;
    while (offset < EVENT_COUNT) {
      offset = read(server, offset);
    }
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    double mebibytes = (double) EVENT_COUNT * EVENT_BYTES / (1 << 20);
    return String.format(
        Locale.ROOT,
        "%.0f MiB/s (%s ms of CPU time)",
        mebibytes / seconds,
        cpuTime().minus(cpuTimeBefore).toMillis());
  }

  private static Duration cpuTime() {
    return ProcessHandle.current().info().totalCpuDuration().orElseThrow();
  }

  /**
   * Receives one response, and returns the next offset. Avoids {@link Api}, whose asynchronous
   * client needs about as much CPU time as the server.
   */
  private long read(EmbeddedDeployment server, long offset) throws IOException {
    URI uri =
        URI.create(
            "http://127.0.0.1:%s/events?topic=t&partition=0&offset=%s"
                .formatted(server.port(), offset));
    try (InputStream in = uri.toURL().openStream()) {
      int sizeBytes = in.readNBytes(response, 0, response.length);
      Matcher field =
          NEXT_OFFSET.matcher(new String(response, sizeBytes - TAIL_BYTES, TAIL_BYTES, UTF_8));
      assertThat(field.find()).isTrue();
      return Long.parseLong(field.group(1));
    }
  }
}
