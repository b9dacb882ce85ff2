package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import io.ottla.testkit.Api;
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

/** The console with thousands of topics and groups. Prints how long each view takes. */
class ScaleIT {
  private static final int TOPICS = 10_000;
  private static final int GROUPS = 1_000;
  private static final int MOST_HEAP_BYTES = 100 * 1024 * 1024;

  /**
   * The processor time that a view may take, in milliseconds. On a machine without other work, the
   * view is there by then.
   */
  private static final long MOST_WORK_MS = 1_000;

  /** So many attempts show what a view takes, as the programs also do other things. */
  private static final int ATTEMPTS = 5;

  @RegisterExtension
  static final Console console =
      Console.of(() -> Served.start(List.of("-Xmx1g"))); // for so many partitions

  /** One request; its answer has to be a success. */
  private interface Request {
    Api.Reply send(int number) throws IOException, InterruptedException;
  }

  @Test
  void thousandsOfTopicsAndGroupsAreNoBurden() throws Exception {
    console.expectRefusals(); // the first view sees that not everything is ready
    Api api = console.api();
    api.post("/cluster", Api.object().put("name", "c1").put("num_brokers", 1)).expect(201);
    create("wide", 500);
    each(TOPICS, i -> api.post("/topic", topic("t-%05d".formatted(i), 1)));
    each(GROUPS, i -> api.get("/events?topic=t-%05d&group=g-%04d".formatted(i, i)));

    time("topics", console.link("t-00000"));
    assertThat(console.text("%,d total".formatted(TOPICS + 1))).isVisible();
    Locator last = console.link("t-09999");
    console.page().locator(".rows").evaluate("box => box.scrollTop = box.scrollHeight");
    assertThat(last).isVisible();
    console.page().getByLabel("Search in Topics").fill("t-0777");
    assertThat(console.rows("Topics")).hasCount(10);
    console.page().getByLabel("Search in Topics").fill("");
    console.click("partitions");
    assertThat(console.rows("Topics").first()).containsText("wide");
    time("groups", console.link("g-0000"));
    time("topic/c1/wide/partitions", console.rows("Partitions").first());
    time("topic/c1/wide", console.text("No events."));
    time("cluster/c1", console.text("This cluster has %,d topics.".formatted(TOPICS + 1)));
    time("access/consumers", console.link("g-0999"));
  }

  private static JsonNode topic(String name, int partitions) {
    return Api.object().put("name", name).put("partitions", partitions);
  }

  private static void create(String topic, int partitions)
      throws IOException, InterruptedException {
    console.api().post("/topic", topic(topic, partitions)).expect(201);
  }

  private static void each(int count, Request request) throws Exception {
    try (ExecutorService threads = Executors.newFixedThreadPool(32)) {
      List<Future<?>> sent = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        int number = i;
        sent.add(
            threads.submit(
                () -> {
                  Api.Reply reply = request.send(number);
                  assertThat(reply.status()).as("%s", reply).isLessThan(300);
                  return null;
                }));
      }
      for (Future<?> each : sent) {
        each.get();
      }
    }
  }

  /** Opens a view anew, and looks at its time, its work and the browser's memory. */
  private static void time(String view, Locator thing) {
    long leastMs = Long.MAX_VALUE;
    long leastWorkMs = Long.MAX_VALUE;
    for (int i = 0; i < ATTEMPTS && leastWorkMs > MOST_WORK_MS; i++) {
      console.page().navigate("about:blank");
      long workedMs = workedMs();
      long startedNanos = System.nanoTime();
      console.open(view);
      thing.first().waitFor();
      leastMs = Math.min(leastMs, Duration.ofNanos(System.nanoTime() - startedNanos).toMillis());
      leastWorkMs = Math.min(leastWorkMs, workedMs() - workedMs);
    }
    Object heapBytes = console.page().evaluate("performance.memory.usedJSHeapSize");
    System.out.println(
        "%s: there after %d ms, %d ms of work, and with %s bytes"
            .formatted(view, leastMs, leastWorkMs, heapBytes));
    assertThat(((Number) heapBytes).longValue()).isLessThan(MOST_HEAP_BYTES);
    assertThat(leastWorkMs).isLessThanOrEqualTo(MOST_WORK_MS);
  }

  /** Returns the processor time that servers and pages have taken, in milliseconds. */
  private static long workedMs() {
    return ProcessHandle.current()
        .descendants()
        .map(ProcessHandle::info)
        .filter(
            program ->
                program.command().orElse("").endsWith("/java")
                    || List.of(program.arguments().orElse(new String[0]))
                        .contains("--type=renderer"))
        .flatMap(program -> program.totalCpuDuration().stream())
        .mapToLong(Duration::toMillis)
        .sum();
  }
}
