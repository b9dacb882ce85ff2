package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import io.ottla.driver.Api;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Tests the console with thousands of topics and groups, and prints the load time of each view. */
class ScaleIT {
  private static final int TOPICS = 10_000;
  private static final int GROUPS = 1_000;
  private static final int MAX_HEAP_BYTES = 100 * 1024 * 1024;

  /**
   * The CPU time budget for loading a view. On an idle machine, this also bounds the elapsed time.
   */
  private static final long MAX_CPU_MS = 1_000;

  /** The cheapest attempt counts, because the measured processes also do background work. */
  private static final int MAX_ATTEMPTS = 5;

  @RegisterExtension
  static final ConsoleExtension console =
      ConsoleExtension.of(
          () -> ConsoleServer.start(List.of("-Xmx2g"))); // heap for over 10,000 partitions

  /** A request that is expected to succeed. */
  private interface Request {
    Api.Reply send(int index) throws IOException, InterruptedException;
  }

  @Test
  void viewsStayResponsiveWithThousandsOfTopicsAndGroups() throws Exception {
    console.allowFailedRequests(); // readiness checks may fail during setup
    Api api = console.api();
    api.post("/cluster", Api.object().put("name", "c1").put("num_brokers", 1)).expect(201);
    createTopic("wide", 500);
    sendConcurrently(TOPICS, i -> api.post("/topic", topicRequest("t-%05d".formatted(i), 1)));
    sendConcurrently(GROUPS, i -> api.get("/events?topic=t-%05d&group=g-%04d".formatted(i, i)));

    measureView("topics", console.link("t-00000"));
    assertThat(console.text("%,d total".formatted(TOPICS + 1))).isVisible();
    Locator lastTopic = console.link("t-09999");
    console.page().locator(".rows").evaluate("box => box.scrollTop = box.scrollHeight");
    assertThat(lastTopic).isVisible();
    console.page().getByLabel("Search in Topics").fill("t-0777");
    assertThat(console.rows("Topics")).hasCount(10);
    console.page().getByLabel("Search in Topics").fill("");
    console.click("partitions");
    assertThat(console.rows("Topics").first()).containsText("wide");
    measureView("groups", console.link("g-0000"));
    measureView("topic/c1/wide/partitions", console.rows("Partitions").first());
    measureView("topic/c1/wide", console.text("No events."));
    measureView("cluster/c1", console.text("The replicas of more than 200 topics"));
    measureView("consumers", console.link("g-0999"));
  }

  private static JsonNode topicRequest(String name, int partitions) {
    return Api.object().put("name", name).put("partitions", partitions);
  }

  private static void createTopic(String topic, int partitions)
      throws IOException, InterruptedException {
    console.api().post("/topic", topicRequest(topic, partitions)).expect(201);
  }

  private static void sendConcurrently(int count, Request request) throws Exception {
    try (ExecutorService executor = Executors.newFixedThreadPool(32)) {
      List<Future<?>> futures = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        int index = i;
        futures.add(
            executor.submit(() -> {
              Api.Reply reply = request.send(index);
              assertThat(reply.status()).as("%s", reply).isLessThan(300);
              return null;
            }));
      }
      for (Future<?> future : futures) {
        future.get();
      }
    }
  }

  /**
   * Loads a view from a blank page, prints the measurements, and asserts the CPU time and
   * JavaScript heap budgets.
   */
  private static void measureView(String view, Locator readyElement) {
    long minElapsedMs = Long.MAX_VALUE;
    long minCpuMs = Long.MAX_VALUE;
    for (int i = 0; i < MAX_ATTEMPTS && minCpuMs > MAX_CPU_MS; i++) {
      console.page().navigate("about:blank");
      long startCpuMs = totalCpuMs();
      long startedNanos = System.nanoTime();
      console.open(view);
      readyElement.first().waitFor();
      minElapsedMs =
          Math.min(minElapsedMs, Duration.ofNanos(System.nanoTime() - startedNanos).toMillis());
      minCpuMs = Math.min(minCpuMs, totalCpuMs() - startCpuMs);
    }
    Object heapBytes = console.page().evaluate("performance.memory.usedJSHeapSize");
    System.out.println(
        "%s: elapsedMs=%d cpuMs=%d heapBytes=%s"
            .formatted(view, minElapsedMs, minCpuMs, heapBytes));
    assertThat(((Number) heapBytes).longValue()).isLessThan(MAX_HEAP_BYTES);
    assertThat(minCpuMs).isLessThanOrEqualTo(MAX_CPU_MS);
  }

  /** Returns the total CPU time of the server and browser renderer processes, in milliseconds. */
  private static long totalCpuMs() {
    return ProcessHandle.current()
        .descendants()
        .map(ProcessHandle::info)
        .filter(process ->
            process.command().orElse("").endsWith("/java")
                || List.of(process.arguments().orElse(new String[0])).contains("--type=renderer"))
        .flatMap(process -> process.totalCpuDuration().stream())
        .mapToLong(Duration::toMillis)
        .sum();
  }
}
