package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.state.metadata.Topic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * End-to-end tests of deduplication by event id. JSON literals use single quotes in place of double
 * quotes.
 */
class EventIdsTest {
  private static final String IDEMPOTENCY_KEY = "Idempotency-Key";
  private static final String[] NDJSON = {"Content-Type", "application/x-ndjson"};

  @RegisterExtension static final SharedDeployment server = new SharedDeployment();

  private Api api = server.api();
  private String topic = "t-" + UUID.randomUUID();

  @BeforeAll
  static void createCluster() {
    server.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
  }

  @ParameterizedTest
  @ValueSource(strings = {"create_time", "log_append_time"})
  void duplicateReturnsOriginalResultInEveryRequestFormat(String timestampType) {
    createTopic("'partitions':7,'timestamp_type':'" + timestampType + "'");

    String first = publish("{'id':'o-1','value':5,'timestamp':9}").ok(201).toString();

    assertThat(first).endsWith(json("'committed':true,'id_window_ms':604800000}"));
    assertThat(
            List.of(
                publish("{'value':5,'id':'o-1','headers':{'try':'2'}}"),
                publish("{'value':5}", IDEMPOTENCY_KEY, "o-1"),
                publish("{'value':5}", IDEMPOTENCY_KEY, "\"o-1\""),
                publish("5", IDEMPOTENCY_KEY, "o-1", "Content-Type", "application/octet-stream")))
        .extracting(response -> response.ok(201).toString())
        .containsOnly(first.replace("true", json("true,'repeated':true")));
    JsonNode events = readEvents();
    assertThat(events).hasSize(1);
    assertThat(events.at("/0/headers")).hasToString(json("{'ottla-id':'o-1'}"));
    assertThat(first).contains(json("'timestamp':" + events.at("/0/timestamp") + ","));
  }

  @Test
  void batchAppendsOnlyNewEventsInOrder() {
    createTopic("'partitions':1");
    publish("{'id':'b','value':2}").ok(201);

    JsonNode response =
        publish(
                "{'events':[{'id':'a','value':1},{'id':'b','value':2},{'value':3},{'id':'a','value':1},{'value':3}]}")
            .ok(201);

    assertThat(response.get("events"))
        .extracting(event -> event.get("offset") + (event.has("repeated") ? " again" : ""))
        .containsExactly("1", "0 again", "2", "1 again", "3");
    assertThat(readValues()).containsExactly(2, 1, 3, 3);
  }

  @Test
  void retriedNdjsonAndArrayUploadsSkipAppendedEvents() {
    createTopic("'partitions':1");
    publish("{'id':'a','value':1}\nbroken", NDJSON).problem(400, "invalid_request");
    String twoEvents = "{'id':'b','value':2},{'id':'a','value':1}";
    String expected =
        json(
            "'count':2,'repeated_count':%d,'id_window_ms':604800000,'partitions':{'0':{'first_offset':0,'last_offset':1,'count':2}}}");

    assertThat(publish(twoEvents.replace("},", "}\n"), NDJSON).ok(201).toString())
        .endsWith(expected.formatted(1));
    assertThat(publish("[" + twoEvents + "]").ok(201).toString()).endsWith(expected.formatted(2));
    assertThat(publish("{'results':'partitions','events':[" + twoEvents + "]}").ok(201).toString())
        .endsWith(expected.formatted(2));
    assertThat(readValues()).containsExactly(1, 2);
  }

  @Test
  void idempotencyKeyDerivesIdForEachEventOfBatch() {
    createTopic("'partitions':3");
    publish("{'events':[{'value':1},{'value':1}]}", IDEMPOTENCY_KEY, "k").ok(201);

    assertThat(
            publish("[{'value':1},{'value':1},{'value':1}]", IDEMPOTENCY_KEY, "k")
                .ok(201)
                .get("repeated_count")
                .asInt())
        .isEqualTo(2);
    assertThat(readEvents().findValuesAsString("ottla-id"))
        .containsExactlyInAnyOrder("k#0", "k#1", "k#2");
  }

  @Test
  void reusedIdWithDifferentContentFailsOnlyEventsOfItsPartition() {
    createTopic("'partitions':2");
    publish("{'id':'a','partition':0,'value':1}").ok(201);

    assertThat(publish("{'id':'a','partition':0,'value':2}").problem(422, "id_reused").toString())
        .endsWith(json("'retriable':false,'id':'a','may_be_appended':false}"));
    publish("{'id':'a','partition':0,'key':'','value':1}", NDJSON).problem(422, "id_reused");
    publish("{'events':[{'id':'z','value':1},{'id':'z','value':2}]}").problem(422, "id_reused");
    JsonNode mixed =
        publish(
                "{'events':[{'id':'b','partition':0},{'id':'a','partition':0},{'id':'c','partition':1,'value':3}]}")
            .problem(422, "id_reused");

    assertThat(mixed.get("may_be_appended").asBoolean()).isTrue();
    assertThat(mixed.get("events"))
        .extracting(event -> event.at("/error/id").asString(""))
        .containsExactly("a", "a", "");
    assertThat(readValues()).containsExactlyInAnyOrder(1, 3);
  }

  @Test
  void rejectsInvalidIds() {
    createTopic("'partitions':2");

    for (String id :
        List.of(
            "''",
            "7",
            "{}",
            "'\\ud800'",
            "'" + "ä".repeat(129) + "'",
            "'a','id':'a'",
            "'a','events':[{}]",
            "'a','producer_id':1,'sequence':0")) {
      publish("{'id':" + id + "}").invalid("id");
    }
    publish("{'id':'a'}", IDEMPOTENCY_KEY, "b").invalid(IDEMPOTENCY_KEY);
    publish("{}", IDEMPOTENCY_KEY, "\"\"").invalid(IDEMPOTENCY_KEY);
    publish("{}", IDEMPOTENCY_KEY, "a".repeat(257)).invalid(IDEMPOTENCY_KEY);
    publish("{}", IDEMPOTENCY_KEY, "a", IDEMPOTENCY_KEY, "a").invalid(IDEMPOTENCY_KEY);
    publish("[{}]", IDEMPOTENCY_KEY, "a".repeat(65)).invalid(IDEMPOTENCY_KEY);
    publish("{'events':[{}" + ",{}".repeat(20_000) + "]}", IDEMPOTENCY_KEY, "a")
        .problem(413, "batch_too_large");

    assertThat(readEvents()).isEmpty();
  }

  @Test
  void restoredTopicDeduplicatesOnlyIdsInBackup(@TempDir Path backups) throws Exception {
    createTopic("'partitions':2");
    String largeBatch = "[{'value':0}" + ",{'value':0}".repeat(9_999) + "]";
    JsonNode first = publish(largeBatch, IDEMPOTENCY_KEY, "k").ok(201);
    TestBackup backup = TestBackup.create(api, "c1", backups);
    publish("{'id':'later'}").ok(201);
    backup.restore(api, "topics=" + topic + "&as=" + topic + "-restored").ok(201);
    topic += "-restored";

    JsonNode retry = publish(largeBatch, IDEMPOTENCY_KEY, "k").ok(201);

    assertThat(retry.get("repeated_count").asInt()).isEqualTo(10_000);
    assertThat(retry.get("partitions")).isEqualTo(first.get("partitions"));
    assertThat(publish("{'id':'later'}").ok(201).has("repeated")).isFalse();
    // The hash and checksum are persisted, so they must not change. The expected bytes for k#0
    // were computed outside Java. The time is between them.
    assertThat(contentsAsHex(backup))
        .containsPattern("e15538e7db96db66a73b3f50.{8}59086ecf6b34f721");
  }

  @Test
  @Tag("merge")
  void concurrentPublishersAppendEachEventOnceAcrossFailoverAndRestart(@TempDir Path directory)
      throws Exception {
    Map<Integer, Long> offsets = new ConcurrentHashMap<>();
    try (EmbeddedDeployment deployment = EmbeddedDeployment.open(directory);
        ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      api = deployment.api();
      api.post("/cluster", "{\"name\":\"c1\"}").ok(201);
      int leader = createTopic("'partitions':1").findValue("leader").asInt();
      publishUpTo(20, 1, offsets);
      List<Future<?>> publishers = new ArrayList<>();
      for (int batchSize : new int[] {1, 2, 3, 5}) {
        publishers.add(executor.submit(() -> publishUpTo(120, batchSize, offsets)));
      }
      api.post("/cluster/c1/brokers/" + leader + "/stop?force=true", "{\"mode\":\"crash\"}")
          .ok(200);
      for (Future<?> publisher : publishers) {
        publisher.get();
      }
    }

    try (EmbeddedDeployment deployment = EmbeddedDeployment.open(directory)) {
      api = deployment.api();
      publishUpTo(120, 60, offsets);

      assertThat(api.get("/events?partition=0&offset=0&topic=" + topic).ok(200).get("events"))
          .extracting(event -> event.get("value").asInt())
          .isEqualTo(IntStream.range(0, 120).boxed().toList());
    }
  }

  @Test
  @Tag("merge")
  void deduplicationSurvivesLossOfController(@TempDir Path directory) throws Exception {
    Map<Integer, Long> offsets = new HashMap<>();
    InstantSource clock = InstantSource.system();
    try (EmbeddedNodes nodes = EmbeddedNodes.bootstrap(directory, clock, clock, clock)) {
      nodes.createCluster("c1");
      int controller = nodes.controllerId();
      api = nodes.api(controller % 3 + 1);
      assertThat(api.get("/cluster/c1").ok(200).get("durability").asString())
          .isEqualTo("survives the loss of one node and its disk");
      createTopic("'partitions':1");
      publishUpTo(20, 5, offsets);
      api.post("/topic", json("{'name':'results','partitions':1}")).ok(201);
      byte[] transaction = json("{'events':[{'topic':'results','value':1}]}").getBytes(UTF_8);
      api.post("/transaction", transaction, IDEMPOTENCY_KEY, "k").ok(201);

      nodes.stop(controller);
      publishUpTo(40, 8, offsets);

      assertThat(offsets)
          .hasSize(40)
          .allSatisfy((number, offset) -> assertThat(offset).isEqualTo((long) number));

      setPartitions(3);

      for (int node : List.of(controller % 3 + 1, (controller + 1) % 3 + 1)) {
        api = nodes.api(node);
        publishUpTo(40, 8, offsets);
        assertThat(
                api.post("/transaction", transaction, IDEMPOTENCY_KEY, "k").ok(201).has("repeated"))
            .isTrue();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"{'id':'o-#','value':#}", "{'id':'o-#','key':'k#','value':#}"})
  void idsSurviveAddedPartitions(String template) {
    createTopic("'partitions':3");
    List<String> events = new ArrayList<>();

    for (int partitions = 4; partitions <= 6; partitions++) {
      for (int i = 0; i < 20; i++) {
        events.add(template.replace("#", Integer.toString(events.size())));
      }
      String batch = "{'events':" + events + "}";
      JsonNode original = publish(batch).ok(201);
      setPartitions(partitions);
      JsonNode retry = publish(batch).ok(201);

      assertThat(retry.findValues("repeated")).hasSameSizeAs(events);
      assertThat(retry.findValues("partition")).isEqualTo(original.findValues("partition"));
      assertThat(retry.findValues("offset")).isEqualTo(original.findValues("offset"));
      assertThat(retry.get("id_window_ms").asLong()).isEqualTo(604_800_000);
    }
    publish(String.join("\n", events), NDJSON).ok(201);
    for (String event : events.subList(0, 10)) {
      publish(event.replace("'value':", "'value':1")).problem(422, "id_reused");
    }
    assertThat(readValues()).hasSameSizeAs(events);
  }

  @Test
  void windowIsUnchangedByManyExpansions() {
    createTopic("'partitions':1");
    String batch =
        IntStream.range(0, 50)
            .mapToObj(i -> "{'id':'" + i + "','value':1}")
            .collect(Collectors.joining(",", "[", "]"));
    publish(batch).ok(201);

    for (int added = 1; added <= Topic.MAX_EXPANSIONS + 1; added++) {
      setPartitions(1 + added);
    }

    JsonNode retry = publish(batch).ok(201);
    assertThat(retry.get("repeated_count").asInt()).isEqualTo(50);
    assertThat(retry.get("id_window_ms").asLong()).isEqualTo(604_800_000);
  }

  @Test
  void retryDoesNotBringBackADeletedEvent() {
    createTopic("'partitions':1");
    publish("{'id':'a','value':1}").ok(201);
    api.delete("/topic/" + topic + "/events?force=true&all=true").ok(200);

    assertThat(publish("{'id':'a','value':1}").ok(201).has("repeated")).isTrue();
    assertThat(readValues()).isEmpty();
  }

  @Test
  void uidIsTheSameInEveryKindOfRead() {
    createTopic("'partitions':1");
    publish("{'events':[{'value':1},{'value':1}]}").ok(201);
    api.post("/queue", json("{'name':'#','topics':['#'],'from':'earliest'}".replace("#", topic)))
        .ok(201);
    String fetch = "/events?partition=0&topic=" + topic;

    List<String> uids = readUids();

    assertThat(uids).hasSize(2).doesNotHaveDuplicates();
    assertThat(
            List.of(
                api.get(fetch),
                api.getAs("application/x-ndjson", fetch),
                api.post("/queue/" + topic + "/take?max_events=2&wait_ms=50000", "{}")))
        .allSatisfy(response -> assertThat(response.text()).contains(uids));
    assertThat(Api.searchAll(path -> api.get(path).ok(200), "/search?topic=" + topic).toString())
        .contains(uids);
  }

  @ParameterizedTest
  @ValueSource(strings = {"create_time", "log_append_time"})
  void uidSurvivesRestoresAndIsNotReusedWithItsOffset(String timestampType, @TempDir Path backups)
      throws IOException {
    createTopic("'partitions':1,'timestamp_type':'" + timestampType + "'");
    String event = "{'value':1,'timestamp':9}";
    publish(event).ok(201);

    for (int restores = 0; restores < 2; restores++) {
      List<String> backedUp = readUids();
      TestBackup backup = TestBackup.create(api, "c1", backups);
      publish(event).ok(201);
      String lost = readUids().getLast();
      api.delete("/topic/" + topic);
      backup.restore(api, "topics=" + topic).ok(201);
      publish(event).ok(201);

      assertThat(readUids())
          .hasSize(backedUp.size() + 1)
          .containsAll(backedUp)
          .doesNotContain(lost);
    }
  }

  private static String contentsAsHex(TestBackup backup) throws IOException {
    StringBuilder hex = new StringBuilder();
    try (Stream<Path> paths = Files.walk(backup.directory())) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        HexFormat.of().formatHex(hex, Files.readAllBytes(file));
      }
    }
    return hex.toString();
  }

  private List<String> readUids() {
    return readEvents().findValuesAsString("uid");
  }

  @Test
  void producerSequenceIsRecognizedAfterPartitionsAreAdded() {
    createTopic("'partitions':1");
    JsonNode producerId = api.post("/producer", json("{'name':'p'}")).ok(201).get("producer_id");
    Map<String, JsonNode> responses = new HashMap<>();

    for (int partitions = 1; partitions <= 3; partitions++) {
      String body =
          "{'producer_id':%s,'sequence':%d,'events':[{'value':1},{'value':2},{'value':3},{'key':'k','value':4}]}"
              .formatted(producerId, partitions);
      JsonNode response = publish(body).ok(201);
      assertThat(response.findValuesAsString("partition").stream().distinct()).hasSize(partitions);
      responses.put(body, response);

      setPartitions(partitions + 1);

      responses.forEach(
          (retry, original) -> assertThat(publish(retry).ok(201)).isEqualTo(original));
    }
  }

  private void setPartitions(int partitions) {
    api.send("PATCH", "/topic/" + topic, json("{'partitions':" + partitions + "}")).ok(200);
  }

  /**
   * Publishes the events {@code [0, end)} in batches, retrying on 503, and asserts that all
   * publishers get the same offset for an event.
   */
  private void publishUpTo(int end, int batchSize, Map<Integer, Long> offsets) {
    for (int from = 0; from < end; from += batchSize) {
      String body =
          "{'events':"
              + IntStream.range(from, from + batchSize)
                  .mapToObj(n -> "{'id':'o-%d','value':%d}".formatted(n, n))
                  .toList()
              + "}";
      JsonNode events =
          await()
              .until(() -> publish(body), response -> response.status() != 503)
              .ok(201)
              .get("events");
      for (int i = 0; i < batchSize; i++) {
        long offset = events.get(i).get("offset").asLong();
        assertThat(offsets.computeIfAbsent(from + i, _ -> offset)).isEqualTo(offset);
      }
    }
  }

  private JsonNode createTopic(String settings) {
    return api.post("/topic", json("{'name':'" + topic + "'," + settings + "}")).ok(201);
  }

  private Api.Response publish(String body, String... headers) {
    return api.post("/events?topic=" + topic, json(body).getBytes(UTF_8), headers);
  }

  private JsonNode readEvents() {
    return api.get("/events?topic=" + topic).ok(200).get("events");
  }

  private List<Integer> readValues() {
    return readEvents().findValues("value").stream().map(JsonNode::asInt).toList();
  }

  private static String json(String text) {
    return text.replace('\'', '"');
  }
}
