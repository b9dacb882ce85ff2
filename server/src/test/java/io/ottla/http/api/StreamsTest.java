package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.driver.EventSource;
import io.ottla.driver.EventSource.Event;
import io.ottla.driver.LineStream;
import io.ottla.testkit.HangTimeout;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Tests {@code GET /events} as NDJSON and as server-sent events (SSE) against a real deployment.
 */
class StreamsTest {
  private static final ObjectMapper MAPPER = new ObjectMapper();

  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private static final Api api = deployment.api();
  private String topic;

  @BeforeAll
  static void createCluster() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @BeforeEach
  void createTopic(TestInfo test) {
    topic = test.getTestMethod().orElseThrow().getName() + "-" + UUID.randomUUID();
    api.post("/topic", "{\"name\":\"" + topic + "\",\"cluster\":\"c1\"}").ok(201);
  }

  private void publish(int partition, Object... values) {
    List<String> events = new ArrayList<>();
    for (Object value : values) {
      events.add("{\"partition\":" + partition + ",\"value\":" + value + "}");
    }
    api.post("/events", "{\"topic\":\"" + topic + "\",\"events\":" + events + "}").ok(201);
  }

  private static List<Integer> values(List<JsonNode> events) {
    return events.stream().map(event -> event.get("value").asInt()).toList();
  }

  private static LineStream openNdjson(String path) throws IOException {
    return LineStream.open(deployment.url(), path, Map.of("Accept", "application/x-ndjson"));
  }

  private static JsonNode readJsonLine(LineStream lines) throws IOException {
    return MAPPER.readTree(lines.readLine(HangTimeout.DURATION).orElseThrow());
  }

  private static EventSource openSse(String path, String lastId) throws IOException {
    return EventSource.open(deployment.url(), path, lastId);
  }

  private static List<JsonNode> readEvents(EventSource source, int count) throws IOException {
    List<JsonNode> events = new ArrayList<>();
    while (events.size() < count) {
      events.add(source.readEvent(HangTimeout.DURATION).orElseThrow().json());
    }
    return events;
  }

  @Test
  void ndjsonResponseHasConsumerIdAndCursorHeaders() throws IOException {
    publish(0, 1, 2);
    publish(1, "{\"a\":\n [1,\r\n 2]}");

    try (LineStream lines = openNdjson("/events?topic=" + topic)) {
      assertThat(lines.status()).isEqualTo(200);
      assertThat(lines.header("Content-Type")).contains("application/x-ndjson; charset=utf-8");
      long consumer = Long.parseLong(lines.header("Ottla-Consumer-Id").orElseThrow());
      List<JsonNode> events = new ArrayList<>();
      Optional<String> line = lines.readLine(HangTimeout.DURATION);
      while (line.isPresent()) {
        events.add(MAPPER.readTree(line.get()));
        line = lines.readLine(HangTimeout.DURATION);
      }
      assertThat(events).hasSize(3);
      assertThat(events.getFirst().propertyNames())
          .containsExactly(
              "topic", "partition", "offset", "timestamp", "key", "value", "headers", "uid");
      assertThat(events).anyMatch(e -> e.get("value").equals(MAPPER.readTree("{\"a\":[1,2]}")));
      String cursor = lines.header("Ottla-Cursor").orElseThrow();
      JsonNode next = api.get("/events?consumer_id=" + consumer + "&cursor=" + cursor).ok(200);
      assertThat(next.get("events")).isEmpty();
    }
  }

  @Test
  void ndjsonPartitionReadReportsNextOffset() throws IOException {
    publish(1, 1, 2, 3);
    String path = "/events?topic=" + topic + "&partition=1&offset=1&cursors=true";

    try (LineStream lines = openNdjson(path)) {
      assertThat(lines.header("Ottla-Next-Offset")).contains("3");
      assertThat(lines.header("Ottla-Consumer-Id")).isEmpty();
      assertThat(readJsonLine(lines).get("value").asInt()).isEqualTo(2);
      assertThat(readJsonLine(lines).get("value").asInt()).isEqualTo(3);
      String cursor = readJsonLine(lines).get("cursor").asString();
      String resumed = "/events?topic=" + topic + "&cursor=" + cursor + "&partition=";
      assertThat(api.get(resumed + 1).ok(200).get("events")).isEmpty();
      api.get(resumed + 2).invalid("cursor");
      assertThat(lines.readLine(HangTimeout.DURATION)).isEmpty();
    }
  }

  @Test
  void followStreamsEventsAsTheyArePublished() throws IOException {
    publish(0, 1);
    String path = "/events?topic=" + topic + "&follow=true&cursors=true";

    try (LineStream lines = openNdjson(path)) {
      assertThat(lines.header("Ottla-Consumer-Id")).isNotEmpty();
      assertThat(lines.header("Ottla-Cursor")).isEmpty();
      assertThat(nextValue(lines)).isEqualTo(1);
      for (int i = 2; i < 20; i++) {
        publish(i % 3, i);
        assertThat(nextValue(lines)).isEqualTo(i);
      }
      String cursor = "";
      while (cursor.isEmpty()) {
        cursor = readJsonLine(lines).path("cursor").asString("");
      }
      assertThat(cursor).matches("[A-Za-z0-9_-]+");
    }
  }

  private static int nextValue(LineStream lines) throws IOException {
    JsonNode line = readJsonLine(lines);
    while (line.has("cursor")) {
      line = readJsonLine(lines);
    }
    return line.get("value").asInt();
  }

  @Test
  void sseEventIdIsCursorAfterThatEvent() throws IOException {
    publish(0, 1, 2, 3);
    Event first;
    String consumer;

    try (EventSource source = openSse("/events?topic=" + topic, "")) {
      assertThat(source.header("Content-Type")).contains("text/event-stream; charset=utf-8");
      assertThat(source.header("Cache-Control")).contains("no-store");
      Event preamble = source.readBlock(HangTimeout.DURATION).orElseThrow();
      assertThat(preamble.data()).isEmpty();
      assertThat(preamble.id()).isNotEmpty();
      first = source.readEvent(HangTimeout.DURATION).orElseThrow();
      Event second = source.readEvent(HangTimeout.DURATION).orElseThrow();
      assertThat(first.json().get("value").asInt()).isEqualTo(1);
      assertThat(second.json().get("value").asInt()).isEqualTo(2);
      consumer = source.header("Ottla-Consumer-Id").orElseThrow();
    }
    JsonNode resumed = api.get("/events?consumer_id=" + consumer + "&cursor=" + first.id()).ok(200);
    assertThat(values(resumed.get("events").valueStream().toList())).containsExactly(2, 3);
  }

  @Test
  void resumesSameConsumerAfterLastEventId() throws IOException {
    publish(0, 1, 2, 3);
    String path = "/events?topic=" + topic;
    String id;
    String consumer;
    try (EventSource source = openSse(path, "")) {
      readEvents(source, 2);
      id = source.lastId();
      consumer = source.header("Ottla-Consumer-Id").orElseThrow();
    }
    publish(0, 4);

    try (EventSource resumed = openSse(path, id)) {
      assertThat(resumed.header("Ottla-Consumer-Id")).contains(consumer);
      assertThat(values(readEvents(resumed, 2))).containsExactly(3, 4);
    }
  }

  /** Some clients cannot set the Last-Event-ID header and use a query parameter instead. */
  @Test
  void acceptsLastEventIdAsQueryParameter() throws IOException {
    publish(0, 1, 2, 3);
    String path = "/events?topic=" + topic;
    String id;
    try (EventSource source = openSse(path, "")) {
      readEvents(source, 2);
      id = source.lastId();
    }

    try (EventSource resumed = openSse(path + "&lastEventId=" + id, "")) {
      assertThat(values(readEvents(resumed, 1))).containsExactly(3);
    }
    api.get(path + "&lastEventId=" + id).invalid("lastEventId");
  }

  @Test
  void headerNamesTheClusterOfAPageAndOfAStream() throws IOException {
    publish(0, 1);
    String path = "/events?topic=" + topic;
    String cluster = api.get(path).ok(200).get("cluster").asString();

    for (String query : List.of("", "&partition=0", "&follow=true", "&partition=0&follow=true")) {
      try (LineStream lines = openNdjson(path + query)) {
        assertThat(lines.header("Ottla-Cluster")).as(query).contains(cluster);
      }
    }
  }

  @Test
  void offsetBeyondEndIsAnErrorInEveryFormat() throws IOException {
    publish(0, 1, 2);
    String path = "/events?topic=" + topic + "&partition=0&offset=3";

    JsonNode problem = api.get(path).problem(422, "offset_beyond_end");
    assertThat(problem.get("end_offset").asInt()).isEqualTo(2);
    assertThat(api.get(path.replace("offset=3", "offset=2")).ok(200).get("events")).isEmpty();
    try (LineStream lines = openNdjson(path + "&follow=true")) {
      assertThat(readJsonLine(lines).at("/error/code").asString()).isEqualTo("offset_beyond_end");
    }
    try (EventSource source = openSse(path, "")) {
      Event event = source.readEvent(HangTimeout.DURATION).orElseThrow();
      assertThat(event.type()).isEqualTo("problem");
      assertThat(event.json().get("code").asString()).isEqualTo("offset_beyond_end");
    }
  }

  @Test
  void partitionStreamReportsDeletedEventsAndContinues() throws IOException {
    publish(0, 1, 2, 3);
    String path = "/events?topic=" + topic + "&partition=0";
    List<Event> events;
    try (EventSource source = openSse(path, "")) {
      events =
          List.of(
              source.readEvent(HangTimeout.DURATION).orElseThrow(),
              source.readEvent(HangTimeout.DURATION).orElseThrow());
    }
    api.delete("/topic/" + topic + "/events?partition=0&before=2").ok(200);

    try (EventSource source = openSse(path, events.getFirst().id())) {
      assertSkipped(source, 1, 2);
      assertThat(source.lastId()).isEqualTo(events.getLast().id());
      assertThat(values(readEvents(source, 1))).containsExactly(3);
    }
    try (LineStream lines = openNdjson(path + "&offset=0&follow=true")) {
      assertThat(readJsonLine(lines).at("/skipped/0/to").asInt()).isEqualTo(2);
      assertThat(readJsonLine(lines).get("value").asInt()).isEqualTo(3);
    }
    api.get(path + "&offset=0").problem(410, "offset_out_of_range");
  }

  @ParameterizedTest
  @ValueSource(strings = {"&partition=0", "&partition=all", "", "&group=recreated"})
  void resumedStreamOfARecreatedTopicReportsItsLostPositionAndContinues(String query)
      throws IOException {
    publish(0, 1, 2, 3);
    String path = "/events?topic=" + topic + query;
    String lastId;
    try (EventSource source = openSse(path, "")) {
      readEvents(source, 3);
      lastId = source.lastId();
    }
    api.delete("/topic/" + topic).ok(204);
    api.post("/topic", "{\"name\":\"" + topic + "\"}").ok(201);
    publish(0, 0);

    try (EventSource source = openSse(path, lastId)) {
      assertSkipped(source, 3, 0);
      publish(0, 1);
      assertThat(values(readEvents(source, 2))).containsExactly(0, 1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"&partition=0", "&partition=0&offset=0", "&partition=all"})
  void resumedStreamSkipsNothingOfARecreatedTopicThatHasPassedItsOffset(String query)
      throws IOException {
    publish(0, 1, 2);
    String path = "/events?topic=" + topic + query;
    String lastId;
    try (EventSource source = openSse(path, "")) {
      readEvents(source, 2);
      lastId = source.lastId();
    }
    api.delete("/topic/" + topic).ok(204);
    api.post("/topic", "{\"name\":\"" + topic + "\"}").ok(201);
    publish(0, 7, 8, 9);

    try (EventSource source = openSse(path, lastId)) {
      assertSkipped(source, 2, 0);
      assertThat(values(readEvents(source, 3))).containsExactly(7, 8, 9);
    }
  }

  @Test
  void resumedStreamOfADeletedConsumerReportsItsLostPositionAndContinues() throws IOException {
    String path = "/events?topic=" + topic + "&from=latest";
    String lastId;
    String consumer;
    try (EventSource source = openSse(path, "")) {
      lastId = source.readBlock(HangTimeout.DURATION).orElseThrow().id();
      consumer = source.header("Ottla-Consumer-Id").orElseThrow();
    }
    api.delete("/consumer/" + consumer).ok(204);
    publish(1, 1, 2);

    try (EventSource source = openSse(path, lastId)) {
      assertSkipped(source, 0, 2);
      publish(1, 3);
      assertThat(values(readEvents(source, 1))).containsExactly(3);
    }
  }

  private static void assertSkipped(EventSource source, int from, int to) throws IOException {
    Event event = source.readEvent(HangTimeout.DURATION).orElseThrow();
    assertThat(event.type()).isEqualTo("skipped");
    assertThat(event.json().at("/skipped/0/from").asInt()).isEqualTo(from);
    assertThat(event.json().at("/skipped/0/to").asInt()).isEqualTo(to);
  }

  @Test
  void rejectsMismatchedTopicId() {
    String path = "/events?topic=" + topic + "&partition=0&topic_id=";
    String id = api.get("/topic/" + topic).ok(200).get("topic_id").asString();

    api.get(path + id).ok(200);
    assertThat(api.get(path + UUID.randomUUID()).problem(404, "topic_not_found").get("field"))
        .hasToString("\"topic_id\"");
    api.get(path + "7").invalid("topic_id");
    api.get("/events?topic=" + topic + "&topic_id=" + id).invalid("topic_id");
  }

  @Test
  void resumesFromInitialIdIfNoEventWasReceived() throws IOException {
    String path = "/events?topic=" + topic + "&from=latest";
    String id;
    String consumer;
    try (EventSource source = openSse(path, "")) {
      id = source.readBlock(HangTimeout.DURATION).orElseThrow().id();
      consumer = source.header("Ottla-Consumer-Id").orElseThrow();
    }
    publish(1, 7);

    try (EventSource resumed = openSse(path, id)) {
      assertThat(resumed.header("Ottla-Consumer-Id")).contains(consumer);
      assertThat(values(readEvents(resumed, 1))).containsExactly(7);
    }
  }

  @Test
  void idsOfAPartitionStreamAreCursorsOfItsTopic() throws IOException {
    publish(2, 1, 2, 3);
    String path = "/events?topic=" + topic + "&partition=2&offset=1";
    String startId;
    String id;
    try (EventSource source = openSse(path, "")) {
      startId = source.readBlock(HangTimeout.DURATION).orElseThrow().id();
      id = source.readEvent(HangTimeout.DURATION).orElseThrow().id();
    }

    try (EventSource resumed = openSse(path, id)) {
      assertThat(values(readEvents(resumed, 1))).containsExactly(3);
    }
    assertThat(api.get(path + "&cursor=" + startId).ok(200).findValuesAsString("value"))
        .containsExactly("2", "3");
    api.getAs("text/event-stream", path + "&lastEventId=2").invalid("Last-Event-ID");
    api.delete("/topic/" + topic).ok(204);
    api.post("/topic", "{\"name\":\"" + topic + "\"}").ok(201);
    api.get(path + "&cursor=" + id).problem(404, "topic_not_found");
  }

  @Test
  void newerRequestOfSameConsumerEndsStream() throws IOException {
    publish(0, 1);
    try (EventSource source = openSse("/events?topic=" + topic, "")) {
      readEvents(source, 1);
      api.get("/events?consumer_id=" + source.header("Ottla-Consumer-Id").orElseThrow()).ok(200);

      Event last = source.readEvent(HangTimeout.DURATION).orElseThrow();
      assertThat(last.type()).isEqualTo("problem");
      assertThat(last.json().get("code").asString()).isEqualTo("poll_superseded");
      assertThatThrownBy(() -> source.readEvent(HangTimeout.DURATION))
          .isInstanceOf(EOFException.class);
    }
  }

  @Test
  void twoStreamsInOneGroupSplitThePartitions() throws IOException {
    String path = "/events?topic=" + topic + "&auto_commit=true&group=g-" + topic;
    try (EventSource first = openSse(path, "");
        EventSource second = openSse(path, "")) {
      EventCollector collector = new EventCollector();
      Thread.startVirtualThread(() -> collector.collect("one", first));
      Thread.startVirtualThread(() -> collector.collect("other", second));
      for (int i = 0; i < 60; i++) {
        publish(i % 3, i);
      }
      publish(0, -1);
      publish(1, -1);
      publish(2, -1);

      assertThat(collector.done).succeedsWithin(HangTimeout.DURATION);
      assertThat(collector.values).doesNotHaveDuplicates().hasSize(60);
      assertThat(collector.readers).hasSize(2);
    }
  }

  /**
   * Collects values from several streams until the end marker (a negative value) of all three
   * partitions has arrived.
   */
  private static final class EventCollector {
    private final List<Integer> values = new ArrayList<>();
    private final Set<String> readers = new HashSet<>();
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private int endMarkers;

    void collect(String reader, EventSource source) {
      try {
        while (!done.isDone()) {
          JsonNode event = source.readEvent(HangTimeout.DURATION).orElseThrow().json();
          add(reader, event.get("value").asInt());
        }
      } catch (IOException e) {
        // No effect if the future is already complete, as when the test closes the stream.
        done.completeExceptionally(e);
      }
    }

    private synchronized void add(String reader, int value) {
      readers.add(reader);
      if (value >= 0) {
        values.add(value);
      } else if (++endMarkers == 3) {
        done.complete(null);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "application/json,follow=true,follow",
    "text/event-stream,follow=false,follow",
    "application/json,cursors=true,cursors",
    "text/event-stream,cursors=true,cursors",
    "application/x-ndjson,follow=perhaps,follow",
    "application/x-ndjson,session_timeout_ms=999,session_timeout_ms",
    "application/x-ndjson,partition=0&session_timeout_ms=5000,session_timeout_ms"
  })
  void rejectsParametersThatAreInvalidForFormat(String accept, String query, String field) {
    Api.Response response = api.getAs(accept, "/events?topic=" + topic + "&" + query);

    response.invalid(field);
  }

  @Test
  void rejectsInvalidRequestBeforeStreamStarts() {
    api.getAs("text/event-stream", "/events?topic=nope").problem(404, "topic_not_found");
    api.getAs("text/event-stream", "/events?topic=" + topic + "&partition=9")
        .problem(422, "partition_out_of_range");
    api.getAs("text/html", "/events?topic=" + topic).problem(406, "not_acceptable");
    assertThat(api.getAs("text/html, */*;q=0.1", "/events?topic=" + topic).status()).isEqualTo(200);
  }

  /** The client closes only its output, so that no failed keepalive can end the stream. */
  @Test
  void endsStreamWhenClientDisconnects() throws Exception {
    String path = "/events?topic=" + topic + "&group=gone-" + topic;
    Awaitility.await().until(() -> deployment.inFlightRequests() == 0); // drain the previous test
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), deployment.port())) {
      String head =
          "GET " + path + " HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n";
      socket.getOutputStream().write(head.getBytes(UTF_8));
      assertThat(socket.getInputStream().readNBytes(12)).asString(UTF_8).isEqualTo("HTTP/1.1 200");
      assertThat(deployment.inFlightRequests()).isEqualTo(1);

      socket.shutdownOutput();

      Awaitility.await().until(() -> deployment.inFlightRequests() == 0);
    }
  }
}
