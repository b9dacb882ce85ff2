package io.ottla.system.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.EventSource;
import io.ottla.driver.EventSource.Event;
import io.ottla.driver.ServerProcess;
import io.ottla.system.History;
import io.ottla.system.TestServer;
import io.ottla.system.Writers;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Verifies that an interrupted SSE stream resumes from the last event id without gaps or
 * duplicates. Each test uses its own topic and leaves the server running for the next test.
 */
@Tag("soak")
class StreamResumeIT {

  @TempDir private static Path directory;

  private static TestServer fixture;
  @AutoClose private static ServerProcess server;
  @AutoClose private static Api api;
  private static int testCount;

  private final long seed = Seeds.current();
  private final SplittableRandom random = new SplittableRandom(seed);
  private final History produced = new History();
  private final AtomicLong counter = new AtomicLong();
  private final Map<Integer, SortedMap<Long, String>> consumed = new TreeMap<>();
  private final String topic = "orders-" + testCount++;
  private String lastEventId = "";

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    fixture = new TestServer(directory);
    server = fixture.start();
    api = new Api(server.url());
    api.post("/cluster", Api.object().put("name", "c1")).expect(201);
  }

  @BeforeEach
  void createTopic() throws IOException, InterruptedException {
    api.post("/topic", Api.object().put("name", topic)).expect(201);
  }

  @Test
  void resumesWithoutLossAfterDisconnect() throws IOException, InterruptedException {
    Writers writers = startWriters();

    for (int connection = 0; connection < 20; connection++) {
      readAndDisconnect(1 + random.nextInt(200));
    }
    writers.stop();

    readToEnd();
    assertEverythingWasRead();
  }

  @Test
  void resumesWithoutLossAfterServerIsKilled() throws IOException, InterruptedException {
    for (int kill = 0; kill < 2; kill++) {
      Writers writers = startWriters();
      readAndDisconnect(100 + random.nextInt(300));
      server.kill();
      writers.stop();
      api.close();
      server = fixture.start();
      api = new Api(server.url());
      TestServer.awaitReady(server, api);
    }

    readToEnd();
    assertEverythingWasRead();
  }

  @Test
  void statelessStreamResumesFromItsOffset() throws IOException, InterruptedException {
    Writers.produce(api, topic, produced, counter, 900);
    String path = "/events?topic=" + topic + "&partition=0";
    long nextOffset = 0;

    for (int connection = 0; connection < 5; connection++) {
      try (EventSource source = openStream(path)) {
        for (int i = 0; i < 40; i++) {
          JsonNode event = source.readEvent(HangTimeout.DURATION).orElseThrow().json();
          assertThat(event.required("offset").asLong()).isEqualTo(nextOffset++);
        }
        lastEventId = source.lastId();
      }
    }
  }

  private Writers startWriters() {
    return Writers.start(api, topic, produced, counter, new Writers.Rate(3, Duration.ofMillis(3)));
  }

  /** Reads the given number of events, then closes the connection. */
  private void readAndDisconnect(int eventCount) throws IOException {
    int targetCount = readCount() + eventCount;
    readUntil(() -> readCount() >= targetCount);
  }

  private void readToEnd() throws IOException, InterruptedException {
    Map<Integer, Long> endOffsets =
        GroupMember.parseOffsets(
            api.get("/topic/" + topic).expect(200).required("partition_details"), "end_offset");
    readUntil(() -> nextOffsets().equals(endOffsets));
  }

  /**
   * Reads until the condition holds. Reopens the stream if the server ends it, which happens when
   * coordinators move after a restart.
   */
  private void readUntil(BooleanSupplier isDone) throws IOException {
    while (!isDone.getAsBoolean()) {
      try (EventSource source = openStream("/events?topic=" + topic)) {
        Optional<Event> message = source.readEvent(HangTimeout.DURATION);
        while (message.isPresent() && message.get().type().equals("message")) {
          recordEvent(message.get().json());
          lastEventId = source.lastId();
          if (isDone.getAsBoolean()) {
            return;
          }
          message = source.readEvent(HangTimeout.DURATION);
        }
        message.ifPresent(problem ->
            assertThat(problem.json().path("retriable").asBoolean(false))
                .as(problem.data())
                .isTrue());
      }
    }
  }

  private int readCount() {
    return consumed.values().stream().mapToInt(Map::size).sum();
  }

  private Map<Integer, Long> nextOffsets() {
    Map<Integer, Long> offsets = new TreeMap<>();
    consumed.forEach((partition, values) -> offsets.put(partition, values.lastKey() + 1));
    return offsets;
  }

  /** Records an event, and asserts that it has the next offset of its partition. */
  private void recordEvent(JsonNode event) {
    int partition = event.required("partition").asInt();
    long offset = event.required("offset").asLong();
    SortedMap<Long, String> values = consumed.computeIfAbsent(partition, _ -> new TreeMap<>());
    assertThat(offset)
        .as("partition %d, seed %d", partition, seed)
        .isEqualTo(values.isEmpty() ? 0 : values.lastKey() + 1);
    values.put(offset, event.required("value").asString());
  }

  /**
   * Opens a stream with retries, because opening can fail while leadership moves back to the
   * preferred leaders.
   */
  private EventSource openStream(String path) {
    return Awaitility.await()
        .pollInterval(Duration.ofMillis(20))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> EventSource.open(server.url(), path, lastEventId), source -> true);
  }

  private void assertEverythingWasRead() {
    assertThat(produced.findViolations(consumed)).as("seed %d", seed).isEmpty();
    assertThat(produced.ackedCount()).isPositive();
  }
}
