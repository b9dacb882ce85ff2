package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.testkit.EventSource;
import io.ottla.testkit.EventSource.Event;
import io.ottla.testkit.LineStream;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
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
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** {@code GET /events} as lines and as server-sent events, over a real deployment. */
class StreamsTest {
  private static final ObjectMapper MAPPER = new ObjectMapper();
  private static final Duration SOON = Duration.ofSeconds(30);

  @RegisterExtension static final SharedDeployment served = new SharedDeployment();

  private static final Api api = served.api();
  private String topic;

  @BeforeAll
  static void createCluster() {
    api.post("/cluster", "{\"name\":\"c1\"}").ok(201);
  }

  @BeforeEach
  void createTopic(TestInfo test) {
    topic = test.getTestMethod().orElseThrow().getName() + "-" + System.nanoTime();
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

  private static LineStream lines(String path) throws IOException {
    return LineStream.open(served.url(), path, Map.of("Accept", "application/x-ndjson"));
  }

  /** The next line's document. */
  private static JsonNode document(LineStream lines) throws IOException {
    return MAPPER.readTree(lines.readLine(SOON).orElseThrow());
  }

  private static EventSource open(String path, String lastId) throws IOException {
    return EventSource.open(served.url(), path, lastId);
  }

  private static List<JsonNode> events(EventSource source, int count) throws IOException {
    List<JsonNode> events = new ArrayList<>();
    while (events.size() < count) {
      events.add(source.readEvent(SOON).orElseThrow().json());
    }
    return events;
  }

  @Test
  void givesLinesWithConsumerAndCursorInTheHeaders() throws IOException {
    publish(0, 1, 2);
    publish(1, "{\"a\":\n [1,\r\n 2]}");

    try (LineStream lines = lines("/events?topic=" + topic)) {
      assertThat(lines.status()).isEqualTo(200);
      assertThat(lines.header("Content-Type")).contains("application/x-ndjson");
      long consumer = Long.parseLong(lines.header("Ottla-Consumer-Id").orElseThrow());
      List<JsonNode> events = new ArrayList<>();
      Optional<String> line = lines.readLine(SOON);
      while (line.isPresent()) {
        events.add(MAPPER.readTree(line.get()));
        line = lines.readLine(SOON);
      }
      assertThat(events).hasSize(3);
      assertThat(events.getFirst().propertyNames())
          .containsExactly("topic", "partition", "offset", "timestamp", "key", "value", "headers");
      assertThat(events).anyMatch(e -> e.get("value").equals(MAPPER.readTree("{\"a\":[1,2]}")));
      String cursor = lines.header("Ottla-Cursor").orElseThrow();
      JsonNode next = api.get("/events?consumer_id=" + consumer + "&cursor=" + cursor).ok(200);
      assertThat(next.get("events")).isEmpty();
    }
  }

  @Test
  void givesLinesOfAPartitionAndWhereToGoOn() throws IOException {
    publish(1, 1, 2, 3);
    String path = "/events?topic=" + topic + "&partition=1&offset=1&cursors=true";

    try (LineStream lines = lines(path)) {
      assertThat(lines.header("Ottla-Next-Offset")).contains("3");
      assertThat(lines.header("Ottla-Consumer-Id")).isEmpty();
      assertThat(document(lines).get("value").asInt()).isEqualTo(2);
      assertThat(document(lines).get("value").asInt()).isEqualTo(3);
      assertThat(lines.readLine(SOON)).contains("{\"cursor\":\"3\"}");
      assertThat(lines.readLine(SOON)).isEmpty();
    }
  }

  @Test
  void followsWithLinesAsTheyCome() throws IOException {
    publish(0, 1);
    String path = "/events?topic=" + topic + "&follow=true&cursors=true";

    try (LineStream lines = lines(path)) {
      assertThat(lines.header("Ottla-Consumer-Id")).isNotEmpty();
      assertThat(lines.header("Ottla-Cursor")).isEmpty();
      assertThat(nextValue(lines)).isEqualTo(1);
      for (int i = 2; i < 20; i++) {
        publish(i % 3, i);
        assertThat(nextValue(lines)).isEqualTo(i);
      }
      String cursor = "";
      while (cursor.isEmpty()) {
        cursor = document(lines).path("cursor").asString("");
      }
      assertThat(cursor).matches("[A-Za-z0-9_-]+");
    }
  }

  private static int nextValue(LineStream lines) throws IOException {
    JsonNode line = document(lines);
    while (line.has("cursor")) {
      line = document(lines);
    }
    return line.get("value").asInt();
  }

  @Test
  void streamsEventsWithTheCursorBehindEach() throws IOException {
    publish(0, 1, 2, 3);
    Event first;
    String consumer;

    try (EventSource source = open("/events?topic=" + topic, "")) {
      assertThat(source.header("Content-Type")).contains("text/event-stream");
      assertThat(source.header("Cache-Control")).contains("no-store");
      Event hello = source.readBlock(SOON).orElseThrow();
      assertThat(hello.data()).isEmpty();
      assertThat(hello.id()).isNotEmpty();
      first = source.readEvent(SOON).orElseThrow();
      Event second = source.readEvent(SOON).orElseThrow();
      assertThat(first.json().get("value").asInt()).isEqualTo(1);
      assertThat(second.json().get("value").asInt()).isEqualTo(2);
      consumer = source.header("Ottla-Consumer-Id").orElseThrow();
    }
    JsonNode goesOn = api.get("/events?consumer_id=" + consumer + "&cursor=" + first.id()).ok(200);
    assertThat(values(goesOn.get("events").valueStream().toList())).containsExactly(2, 3);
  }

  @Test
  void resumesBehindTheLastIdOfTheSameConsumer() throws IOException {
    publish(0, 1, 2, 3);
    String path = "/events?topic=" + topic;
    String id;
    String consumer;
    try (EventSource source = open(path, "")) {
      events(source, 2);
      id = source.lastId();
      consumer = source.header("Ottla-Consumer-Id").orElseThrow();
    }
    publish(0, 4);

    try (EventSource again = open(path, id)) {
      assertThat(again.header("Ottla-Consumer-Id")).contains(consumer);
      assertThat(values(events(again, 2))).containsExactly(3, 4);
    }
  }

  /** Some clients cannot set a header, and say it in the query. */
  @Test
  void takesTheLastIdAsAParameterToo() throws IOException {
    publish(0, 1, 2, 3);
    String path = "/events?topic=" + topic;
    String id;
    try (EventSource source = open(path, "")) {
      events(source, 2);
      id = source.lastId();
    }

    try (EventSource again = open(path + "&lastEventId=" + id, "")) {
      assertThat(values(events(again, 1))).containsExactly(3);
    }
    api.get(path + "&lastEventId=" + id).invalid("lastEventId");
  }

  @Test
  void saysThatAnOffsetLiesBeyondTheEnd() throws IOException {
    publish(0, 1, 2);
    String path = "/events?topic=" + topic + "&partition=0&offset=5";

    JsonNode document = api.get(path).ok(200);
    assertThat(document.get("beyond_end").asBoolean()).isTrue();
    assertThat(api.get(path.replace("=5", "=2")).ok(200).has("beyond_end")).isFalse();
    try (LineStream lines = lines(path)) {
      assertThat(lines.header("Ottla-Beyond-End")).contains("true");
      assertThat(lines.header("Ottla-Topic-Id")).contains(document.get("topic_id").asString());
    }
    try (LineStream lines = lines(path + "&follow=true")) {
      JsonNode beyond = document(lines).get("beyond_end");
      assertThat(beyond.get("offset").asInt()).isEqualTo(5);
      assertThat(beyond.get("end_offset").asInt()).isEqualTo(2);
    }
    try (EventSource source = open(path, "")) {
      Event event = source.readEvent(SOON).orElseThrow();
      assertThat(event.type()).isEqualTo("beyond_end");
      assertThat(event.json().get("partition").asInt()).isZero();
    }
  }

  @Test
  void refusesTheIdOfAnotherTopic() {
    String path = "/events?topic=" + topic + "&partition=0&topic_id=";
    String id = api.get("/topic/" + topic).ok(200).get("topic_id").asString();

    api.get(path + id).ok(200);
    assertThat(api.get(path + UUID.randomUUID()).problem(404, "topic_not_found").get("field"))
        .hasToString("\"topic_id\"");
    api.get(path + "7").invalid("topic_id");
    api.get("/events?topic=" + topic + "&topic_id=" + id).invalid("topic_id");
  }

  @Test
  void knowsAClientThatSawNoEventYetByItsFirstId() throws IOException {
    String path = "/events?topic=" + topic + "&from=latest";
    String id;
    String consumer;
    try (EventSource source = open(path, "")) {
      id = source.readBlock(SOON).orElseThrow().id();
      consumer = source.header("Ottla-Consumer-Id").orElseThrow();
    }
    publish(1, 7);

    try (EventSource again = open(path, id)) {
      assertThat(again.header("Ottla-Consumer-Id")).contains(consumer);
      assertThat(values(events(again, 1))).containsExactly(7);
    }
  }

  @Test
  void streamsAPartitionWithOffsetsAsIds() throws IOException {
    publish(2, 1, 2, 3);
    String path = "/events?topic=" + topic + "&partition=2&offset=1";
    String id;
    try (EventSource source = open(path, "")) {
      assertThat(source.readBlock(SOON).orElseThrow().id()).isEqualTo("1");
      assertThat(source.readEvent(SOON).orElseThrow().id()).isEqualTo("2");
      id = source.lastId();
    }

    try (EventSource again = open(path, id)) {
      Event third = again.readEvent(SOON).orElseThrow();
      assertThat(third.id()).isEqualTo("3");
      assertThat(third.json().get("value").asInt()).isEqualTo(3);
    }
  }

  @Test
  void aNewerRequestOfTheSameConsumerEndsTheStream() throws IOException {
    publish(0, 1);
    try (EventSource source = open("/events?topic=" + topic, "")) {
      events(source, 1);
      api.get("/events?consumer_id=" + source.header("Ottla-Consumer-Id").orElseThrow()).ok(200);

      Event last = source.readEvent(SOON).orElseThrow();
      assertThat(last.type()).isEqualTo("problem");
      assertThat(last.json().get("code").asString()).isEqualTo("poll_superseded");
      assertThatThrownBy(() -> source.readEvent(SOON)).isInstanceOf(EOFException.class);
    }
  }

  @Test
  void twoStreamsOfAGroupShareItsPartitions() throws IOException {
    String path = "/events?topic=" + topic + "&group=g-" + topic;
    try (EventSource one = open(path, "");
        EventSource other = open(path, "")) {
      Seen seen = new Seen();
      Thread.startVirtualThread(() -> seen.collect("one", one));
      Thread.startVirtualThread(() -> seen.collect("other", other));
      for (int i = 0; i < 60; i++) {
        publish(i % 3, i);
      }
      publish(0, -1);
      publish(1, -1);
      publish(2, -1);

      assertThat(seen.ended).succeedsWithin(Duration.ofSeconds(20));
      assertThat(seen.values).doesNotHaveDuplicates().hasSize(60);
      assertThat(seen.readers).hasSize(2);
    }
  }

  /** What two streams gave, until each of three partitions' last value was seen. */
  private static final class Seen {
    private final List<Integer> values = new ArrayList<>();
    private final Set<String> readers = new HashSet<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private int lasts;

    void collect(String reader, EventSource source) {
      try {
        while (!ended.isDone()) {
          JsonNode event = source.readEvent(SOON).orElseThrow().json();
          take(reader, event.get("value").asInt());
        }
      } catch (IOException e) {
        // At its end the test closes the stream, and this changes nothing any more.
        ended.completeExceptionally(e);
      }
    }

    private synchronized void take(String reader, int value) {
      readers.add(reader);
      if (value >= 0) {
        values.add(value);
      } else if (++lasts == 3) {
        ended.complete(null);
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
  void refusesWhatDoesNotFitTheForm(String accept, String query, String field) {
    Api.Answer answer = api.getAs(accept, "/events?topic=" + topic + "&" + query);

    answer.invalid(field);
  }

  @Test
  void refusesBeforeTheStreamBeginsWhatCannotBe() {
    api.getAs("text/event-stream", "/events?topic=nope").problem(404, "topic_not_found");
    api.getAs("text/event-stream", "/events?topic=" + topic + "&partition=9")
        .problem(422, "partition_out_of_range");
    api.getAs("text/html", "/events?topic=" + topic).problem(406, "not_acceptable");
    assertThat(api.getAs("text/html, */*;q=0.1", "/events?topic=" + topic).status()).isEqualTo(200);
  }

  @Test
  void endsTheStreamOfAClientThatIsGone() throws Exception {
    String path = "/events?topic=" + topic + "&group=gone-" + topic;
    Awaitility.await().until(() -> served.requestsUnderWay() == 0); // of the test before
    try (EventSource source = open(path, "")) {
      var _ = source.readBlock(SOON).orElseThrow();
      assertThat(served.requestsUnderWay()).isEqualTo(1);
    }

    Awaitility.await().until(() -> served.requestsUnderWay() == 0);
  }
}
