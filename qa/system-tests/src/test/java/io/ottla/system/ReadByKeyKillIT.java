package io.ottla.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.driver.Api;
import io.ottla.driver.ServerProcess;
import io.ottla.testkit.LoadPause;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Kills a server with SIGKILL while it publishes, builds its key index and erases a key. After each
 * restart, reads by key must equal a full scan.
 *
 * <p>{@code -Dottla.rounds} sets the number of kills, and {@code -Dottla.seed} their timing.
 */
@Timeout(value = 1, unit = TimeUnit.HOURS)
@Tag("soak")
class ReadByKeyKillIT {
  private static final int ROUNDS = Integer.getInteger("ottla.rounds", 4);
  private static final int KEYS = 400;
  private static final int EVENTS_PER_PUBLISH = 2000;
  private static final int MAX_PUBLISHES_PER_ROUND = 10;
  private static final int MAX_KILL_DELAY_MS = 800;

  private final Random random = new Random(Seeds.current());

  @TempDir private Path directory;
  @AutoClose private ServerProcess server;
  @AutoClose private Api api;

  /** The value of the next event. Only one thread publishes at a time. */
  private int nextValue;

  private record Event(String key, long offset, int value) {}

  @Test
  void readsByKeyEqualAScanAfterEachKill() throws Exception {
    System.out.println("seed " + Seeds.current());
    start();
    api.post(
            "/topic", Api.object().put("name", "t").put("partitions", 2).put("compression", "gzip"))
        .expect(201);
    for (int round = 0; round < ROUNDS; round++) {
      publish(new Random(random.nextLong()));
      if (round % 2 == 0) {
        killDuringLoad();
        assertReadsEqual(scan(), randomKey());
      } else {
        killDuringErasure();
      }
    }
  }

  private void start() throws IOException, InterruptedException {
    server = new TestServer(directory).start();
    api = new Api(server.url());
    TestServer.awaitReady(server, api);
  }

  private void killDuringErasure() throws Exception {
    String key = randomKey();
    int firstLaterValue = nextValue;
    JsonNode keys = Api.parse("{\"keys\":[\"" + key + "\"]}");
    String id = api.post("/topic/t/erasures", keys).expect(202).required("id").asString();

    killDuringLoad();
    read("key=" + key); // This keeps the index in use while the erasure resumes.
    await()
        .until(
            () -> api.get("/topic/t/erasures/" + id).body().path("state").asString(""),
            "completed"::equals);

    List<Event> all = scan();
    assertThat(all).noneMatch(event -> event.key().equals(key) && event.value() < firstLaterValue);
    assertReadsEqual(all, key);
  }

  /** Kills the server at a random time of a load, and starts it again. */
  private void killDuringLoad() throws Exception {
    var keys = new Random(random.nextLong());
    FutureTask<Void> load =
        new FutureTask<>(() -> {
          try {
            for (int i = 0; i < MAX_PUBLISHES_PER_ROUND; i++) {
              api.get("/events?topic=t&key=absent"); // This has the new events indexed.
              publish(keys);
            }
          } catch (IOException e) {
            if (server.awaitExit(Duration.ofSeconds(10)).isEmpty()) {
              throw e;
            }
          }
          return null;
        });
    Thread.startVirtualThread(load);
    LoadPause.pause(Duration.ofMillis(random.nextInt(MAX_KILL_DELAY_MS)));
    assertThat(server.kill()).isEqualTo(137);
    load.get();
    api.close();
    start();
  }

  private void publish(Random keys) throws IOException, InterruptedException {
    var lines = new StringBuilder();
    for (int i = 0; i < EVENTS_PER_PUBLISH; i++) {
      lines.append("{\"key\":\"k" + keys.nextInt(KEYS) + "\",\"value\":" + nextValue++ + "}\n");
    }
    api.post("/events?topic=t", "application/x-ndjson", lines.toString().getBytes(UTF_8))
        .expect(201);
  }

  /** Compares once with the index as it is, and once after it has been completed. */
  private void assertReadsEqual(List<Event> all, String key) throws Exception {
    List<String> keys = List.of(key, randomKey(), randomKey(), randomKey(), randomKey());
    assertReadsEqual(all, keys);
    await().until(() -> offsetsSkippedByTheIndex() > all.size() * 0.9);
    assertReadsEqual(all, keys);
  }

  private void assertReadsEqual(List<Event> all, List<String> keys)
      throws IOException, InterruptedException {
    for (String key : keys) {
      List<Event> expected = all.stream().filter(event -> event.key().equals(key)).toList();
      assertThat(read("max_events=20&key=" + key)).isEqualTo(expected);
      assertThat(read("max_events=20&order=newest&key=" + key)).isEqualTo(expected.reversed());
    }
  }

  private double offsetsSkippedByTheIndex() throws IOException, InterruptedException {
    double before = skippedOffsets();
    read("key=absent");
    return skippedOffsets() - before;
  }

  private double skippedOffsets() throws IOException, InterruptedException {
    return api.text("/metrics")
        .lines()
        .filter(line -> line.startsWith("ottla_key_index_skipped_offsets_total"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  private List<Event> scan() throws IOException, InterruptedException {
    List<Event> all = read("partition=all&max_events=10000");
    assertThat(all).hasSizeGreaterThanOrEqualTo(EVENTS_PER_PUBLISH);
    return all;
  }

  /** Returns the events of all pages. */
  private List<Event> read(String query) throws IOException, InterruptedException {
    List<Event> events = new ArrayList<>();
    JsonNode page = readPage(query);
    while (!page.required("events").isEmpty() || page.has("scan_limit_reached")) {
      for (JsonNode event : page.required("events")) {
        events.add(
            new Event(
                event.required("key").asString(),
                event.required("offset").asLong(),
                event.required("value").asInt()));
      }
      page = readPage(query + "&cursor=" + page.required("cursor").asString());
    }
    return events;
  }

  private JsonNode readPage(String query) throws IOException, InterruptedException {
    return api.get("/events?topic=t&" + query).expect(200);
  }

  private String randomKey() {
    return "k" + random.nextInt(KEYS);
  }
}
