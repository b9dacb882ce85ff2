package io.ottla.http.api;

import static io.ottla.http.api.TieredTopic.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.runtime.BrokerSettings;
import io.ottla.storage.bucket.DirectoryStore;
import io.ottla.storage.bucket.FaultyStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures a sequential read of offloaded events over HTTP, from a bucket that takes 30 ms per
 * request. Runs only if selected by name.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class ColdReadBenchmark {
  private static final Duration REQUEST_LATENCY = Duration.ofMillis(30);
  private static final int EVENT_BYTES = 8192;
  private static final int EVENTS_PER_REQUEST = 64;
  private static final int EVENT_COUNT = 16_384;
  private static final int WARM_UP_READS = 200;
  private static final Pattern NEXT_OFFSET = Pattern.compile("next_offset\": ?(\\d+)");

  @Test
  void readSequentially(@TempDir Path directory) throws IOException {
    var bucket = new FaultyStore(new DirectoryStore(directory.resolve("bucket")));
    var settings = BrokerSettings.production().withBucket(TieredTopic.eagerSettings(bucket));
    try (var server = EmbeddedDeployment.open(directory.resolve("data"), settings)) {
      TieredTopic topic = fill(server.api());
      bucket.addLatency(REQUEST_LATENCY);

      long startNanos = System.nanoTime();
      topic.read("offset=0&max_events=1").ok(200);
      double firstEventMs = (System.nanoTime() - startNanos) / 1e6;
      double coldRate = readMibPerSecond(topic);
      double downloadedBytes =
          MetricsPage.read(server.api()).value("ottla_tiering_downloaded_bytes_total");

      System.out.printf(
          Locale.ROOT,
          "first event: %.0f ms; cold: %.0f MiB/s; cached: %.0f MiB/s; downloaded per byte: %.3f%n",
          firstEventMs,
          coldRate,
          readMibPerSecond(topic),
          downloadedBytes / topic.sizes("remote_bytes").getFirst());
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
    for (int i = 0; i < WARM_UP_READS; i++) {
      // The last batch is in the active segment, so the cache stays empty.
      assertThat(nextOffset(topic.read("offset=" + (EVENT_COUNT - EVENTS_PER_REQUEST))))
          .isEqualTo(EVENT_COUNT);
    }
    return topic;
  }

  /** Avoids parsing the events, which would cost as much as serving them. */
  private static long nextOffset(Api.Response response) {
    assertThat(response.status()).isEqualTo(200);
    Matcher field = NEXT_OFFSET.matcher(response.text());
    assertThat(field.find(response.text().indexOf("next_offset"))).isTrue();
    return Long.parseLong(field.group(1));
  }

  private static double readMibPerSecond(TieredTopic topic) {
    long startNanos = System.nanoTime();
    long offset = 0;
    while (offset < EVENT_COUNT) {
      offset = nextOffset(topic.read("offset=" + offset));
    }
    return (double) EVENT_COUNT
        * EVENT_BYTES
        / (1 << 20)
        / ((System.nanoTime() - startNanos) / 1e9);
  }
}
