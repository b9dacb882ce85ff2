package io.ottla.http.api;

import io.ottla.platform.disk.SystemDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Manual benchmark of {@code GET /metrics} and the topic and group summaries, on a server with
 * 1,000 partitions and 1,000 consumer groups. {@code main} prints latencies and response sizes.
 */
final class ScrapeSpeed {
  private static final int TOPICS = 100;
  private static final int PARTITIONS = 10;
  private static final int GROUPS = 1_000;
  private static final int SCRAPES = 200;

  private ScrapeSpeed() {}

  public static void main(String[] args) throws IOException {
    Path directory = Files.createTempDirectory("ottla-scrape-");
    try (EmbeddedDeployment deployment = EmbeddedDeployment.open(directory)) {
      Api api = deployment.api();
      api.post("/cluster", "{\"name\":\"c1\"}").ok(201);
      for (int i = 0; i < TOPICS; i++) {
        api.post("/topic", "{\"name\":\"topic-%d\",\"partitions\":%d}".formatted(i, PARTITIONS))
            .ok(201);
        api.post("/events", "{\"topic\":\"topic-%d\",\"value\":1}".formatted(i)).ok(201);
      }
      for (int i = 0; i < GROUPS; i++) {
        api.get("/events?topic=topic-%d&group=group-%d".formatted(i % TOPICS, i)).ok(200);
      }
      for (int pass = 0; pass < 3; pass++) {
        measure(api, "/metrics");
        measure(api, "/topic?view=summary");
        measure(api, "/group?view=summary");
      }
    } finally {
      new SystemDisk().deleteTree(directory);
    }
  }

  private static void measure(Api api, String path) {
    long[] nanos = new long[SCRAPES];
    int bytes = 0;
    for (int i = 0; i < SCRAPES; i++) {
      long startNanos = System.nanoTime();
      bytes = api.get(path).text().length();
      nanos[i] = System.nanoTime() - startNanos;
    }
    Arrays.sort(nanos);
    System.out.printf(
        "%s: %d bytes, p50 %.1f ms, p99 %.1f ms%n",
        path, bytes, nanos[SCRAPES / 2] / 1e6, nanos[SCRAPES * 99 / 100] / 1e6);
  }
}
