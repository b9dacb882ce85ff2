package io.ottla.http.api;

import static io.ottla.driver.Api.parse;
import static io.ottla.driver.Api.urlEncode;
import static io.ottla.http.api.KeyedTopic.valuesOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.management.ThreadMXBean;
import io.ottla.content.schema.WireFormat;
import io.ottla.driver.LineStream;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.consumer.poll.KeyOrder;
import io.ottla.service.consumer.poll.PollResult.PartitionRecords;
import io.ottla.service.consumer.poll.PollTopic.TopicEvents;
import io.ottla.service.consumer.poll.PollTopic.TopicRequest;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.state.group.model.StartFrom;
import io.ottla.storage.record.StoredRecord;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests reads by key, and the other requests that use the key index. */
class ReadByKeyTest {
  @RegisterExtension static final SharedDeployment deployment = new SharedDeployment();

  private static final String NDJSON = "application/x-ndjson";

  /** Has the values from 0 to 999. Every hundredth has the key "a". */
  private static KeyedTopic indexed;

  private final Api api = deployment.api();
  private final String name = "t" + UUID.randomUUID();

  @BeforeAll
  static void createCluster() {
    deployment.api().post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
    indexed = KeyedTopic.create(deployment.api(), "indexed", "'partitions':1");
    for (int first = 0; first < 1000; first += 200) {
      indexed.publish(first, first + 200, i -> i % 100 == 0 ? "'key':'a'" : "'key':'k" + i + "'");
    }
    indexed.awaitIndexed(1000);
  }

  @ParameterizedTest
  @CsvSource({
    "key=a&group=g, group",
    "key=a&consumer_id=1, consumer_id",
    "key=a&partition=0, partition",
    "key=a&offset=0, offset",
    "key=a&until=soon, until",
    "key=a&key_base64=YQ, key_base64",
    "key_base64=*, key_base64",
    "key=, key",
    "order=oldest, order",
    "partition=all&order=newest, order",
    "partition=0&order=newest, order",
    "key=a&order=backwards, order",
    "key=a&order=newest&from=earliest, from",
    "key=a&order=newest&wait_ms=1, wait_ms"
  })
  void meaninglessCombinationIsRejected(String query, String field) {
    indexed.get(query).invalid(field);
  }

  @Test
  void nullKeyAndCursorOfTheOtherOrderAreRejected() {
    String oldest = indexed.get("key=a").ok(200).get("cursor").asString();
    String newest = indexed.get("key=a&order=newest").ok(200).get("cursor").asString();

    indexed.get("key=a&order=newest&cursor=" + oldest).invalid("cursor");
    indexed.get("key=a&cursor=" + newest).invalid("cursor");
    api.send("GET", "/events?topic=indexed", "{\"key\":null}").invalid("key");
    api.getAs("text/event-stream", "/events?topic=indexed&key=a&order=newest").invalid("order");
  }

  @ParameterizedTest
  @ValueSource(strings = {"key=a", "key_base64=YQ", "partition=all&filter=key%3D%3D'a'"})
  void fixedKeySkipsTheOtherEvents(String query) {
    long skipped =
        indexed.skippedBy(() -> assertThat(indexed.values(query)).isEqualTo(hundreds(0, 10)));

    assertThat(skipped).isEqualTo(990);
    assertThat(indexed.get(query).ok(200).has("consumer_id")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"key=a", "filter=key%3D%3D'a'"})
  void searchSkipsTheOtherEvents(String query) {
    long before = indexed.skippedOffsets();

    JsonNode events =
        Api.searchAll(path -> api.get(path).ok(200), "/search?topic=indexed&" + query);

    assertThat(valuesOf(events)).isEqualTo(hundreds(0, 10).reversed());
    assertThat(indexed.skippedOffsets() - before).isEqualTo(990);
  }

  @Test
  void filterNarrowsTheEventsOfAKey() {
    assertThat(indexed.values("key=a&filter=" + urlEncode("value >= 700")))
        .isEqualTo(hundreds(7, 10));
    assertThat(indexed.values("partition=all&filter=" + urlEncode("key in ['k7', 'k901']")))
        .containsExactly(7, 901);
  }

  @ParameterizedTest
  @ValueSource(strings = {"oldest", "newest"})
  void cursorOfEachEventContinuesAfterIt(String order) {
    KeyedTopic topic = KeyedTopic.create(api, name, "'partitions':3");
    topic.publish(0, 9, i -> "'key':'a','partition':" + i * i % 3 + ",'timestamp':" + (1000 + i));
    String query = "key=a&order=" + order;

    JsonNode events = topic.get(query + "&cursors=true").ok(200).get("events");

    List<Integer> values = valuesOf(events);
    assertThat(order.equals("oldest") ? values : values.reversed()).hasSize(9).isSorted();
    for (int i = 0; i < 9; i++) {
      String cursor = events.get(i).get("cursor").asString();
      assertThat(valuesOf(topic.get(query + "&cursor=" + cursor).ok(200).get("events")))
          .isEqualTo(values.subList(i + 1, 9));
    }
  }

  @Test
  void fromIsWhereBothOrdersStart() {
    KeyedTopic topic = KeyedTopic.create(api, name, "'partitions':1");
    topic.publish(0, 4, i -> "'key':'a','timestamp':" + (1_700_000_000_000L + i));

    assertThat(topic.values("key=a&from=1700000000002")).containsExactly(2, 3);
    assertThat(topic.values("key=a&from=1700000000002&order=newest")).containsExactly(1, 0);
  }

  @Test
  void backdatedEventInAnAddedPartitionFollowsTheEarlierOnes() {
    KeyedTopic topic = KeyedTopic.create(api, name, "'partitions':1");
    topic.publish(0, 1, _ -> "'key':'a','timestamp':2000");
    topic.setPartitions(2);
    topic.publish(1, 2, _ -> "'key':'a','partition':1,'timestamp':1000");

    assertThat(topic.values("key=a&max_events=1")).containsExactly(0, 1);
    assertThat(topic.values("key=a&max_events=1&order=newest")).containsExactly(1, 0);
  }

  @Test
  void streamReplaysAndThenFollowsTheKeyIntoAnAddedPartition() throws IOException {
    KeyedTopic topic = KeyedTopic.create(api, name, "'partitions':1");
    topic.publish(0, 2, i -> "'key':'k" + i + "'");
    String path = "/events?follow=true&key=k1&topic=" + name;

    try (var stream = LineStream.open(deployment.url(), path, Map.of("Accept", NDJSON))) {
      assertThat(nextValue(stream)).isEqualTo(1);
      topic.publish(2, 4, i -> "'key':'k" + i % 2 + "'");
      assertThat(nextValue(stream)).isEqualTo(3);
      topic.setPartitions(2);
      topic.publish(4, 6, i -> "'partition':1,'key':'k" + i % 2 + "'");
      assertThat(nextValue(stream)).isEqualTo(5);
    }
  }

  @Test
  void streamOfTheNewestEventsEndsAfterTheOldest() {
    String path = "/events?topic=indexed&key=a&order=newest&follow=true&max_events=3";

    List<JsonNode> events =
        api.getAs(NDJSON, path)
            .text()
            .lines()
            .filter(line -> !line.isBlank())
            .map(line -> parse(line))
            .toList();

    assertThat(valuesOf(events)).isEqualTo(hundreds(0, 10).reversed());
  }

  @Test
  void filterFindsAKeyThatOnlyDecodesToItsString() {
    int schemaId =
        api.post(
                "/registry/c1/subjects/" + name + "-key/versions",
                "{\"schema\":\"\\\"string\\\"\"}")
            .ok(200)
            .get("id")
            .asInt();
    String framed =
        Base64.getEncoder().encodeToString(WireFormat.frame(schemaId, new byte[] {2, 'a'}));
    KeyedTopic topic = KeyedTopic.create(api, name, "'partitions':1");
    topic.publish(0, 100, i -> i == 50 ? "'key_base64':'" + framed + "'" : "'key':'b'");
    topic.awaitIndexed(100);

    assertThat(topic.values("partition=all&filter=" + urlEncode("key == 'a'"))).containsExactly(50);
    assertThat(topic.values("key_base64=" + urlEncode(framed))).containsExactly(50);
    api.get("/events?key=a&topic=" + name).invalid("key");
  }

  @Test
  void textKeyIsRejectedOnceKeysHaveASchema() {
    for (String suffix : List.of("-key", "-value")) {
      api.post(
              "/registry/c1/subjects/" + name + suffix + "/versions",
              "{\"schemaType\":\"JSON\",\"schema\":\"true\"}")
          .ok(200);
    }
    KeyedTopic topic = KeyedTopic.create(api, name, "'partitions':1,'schema_validation':'framed'");
    topic.publish(0, 1, _ -> "'key':'a'");
    JsonNode raw = topic.get("partition=all&raw=true").ok(200).at("/events/0");

    topic.get("key=a").invalid("key");
    assertThat(topic.values("key_base64=YQ")).containsExactly(0);
    String stored = raw.has("key") ? "key" : "key_base64";
    assertThat(topic.values(stored + "=" + urlEncode(raw.get(stored).asString())))
        .containsExactly(0);
  }

  /** Each decompression of a batch allocates its size, which is 2,000 times that of an event. */
  @ParameterizedTest
  @CsvSource({"OLDEST, 2, 1", "NEWEST, 2, 1", "OLDEST, 1, 10", "NEWEST, 1, 10"})
  void batchIsNotDecompressedAgainForEachEvent(KeyOrder order, int partitions, int distance)
      throws InterruptedException {
    int count = 2000 * partitions;
    KeyedTopic topic =
        KeyedTopic.create(api, name, "'compression':'gzip','partitions':" + partitions);
    topic.publish(
        0,
        count,
        i ->
            (i % distance == 0 ? "'key':'a'" : "'key':'b'")
                + (",'partition':" + i % partitions + ",'timestamp':" + (1000 + i))
                + (",'headers':{'padding':'" + "x".repeat(100) + "'}"));
    topic.awaitIndexed(count);
    List<Integer> expected =
        IntStream.range(0, count).filter(i -> i % distance == 0).boxed().toList();
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    long bytesBefore = threads.getCurrentThreadAllocatedBytes();
    List<Integer> values = readInThisThread(order, expected.size());
    long allocatedBytes = threads.getCurrentThreadAllocatedBytes() - bytesBefore;

    assertThat(order == KeyOrder.OLDEST ? values : values.reversed()).isEqualTo(expected);
    assertThat(allocatedBytes / values.size()).isBetween(1L, 60_000L);
  }

  private List<Integer> readInThisThread(KeyOrder order, int count) throws InterruptedException {
    List<Integer> values = new ArrayList<>();
    Optional<String> cursor = Optional.empty();
    while (values.size() < count) {
      var request =
          new TopicRequest(
              Optional.empty(),
              name,
              order == KeyOrder.OLDEST ? StartFrom.EARLIEST : StartFrom.LATEST,
              Optional.empty(),
              cursor,
              Optional.empty(),
              Optional.of(ByteBuffer.wrap(new byte[] {'a'})),
              false,
              order,
              new ReadLimits(count, 1 << 24, Duration.ZERO));
      TopicEvents page = deployment.services().pollTopic(Permissions.ALL).poll(request);
      for (PartitionRecords partition : page.records()) {
        for (StoredRecord record : partition.records()) {
          values.add(Integer.valueOf(UTF_8.decode(record.value().duplicate()).toString()));
        }
      }
      cursor = Optional.of(page.cursor().encode());
    }
    return values;
  }

  @Test
  void indexExistsOnlyFromTheFirstReadByKeyUntilItsTopicIsDeleted() throws IOException {
    KeyedTopic topic = KeyedTopic.create(api, name, "'partitions':1");
    String id = topic.id();
    topic.publish(0, 100, _ -> "'key':'a'");
    assertThat(topic.values("partition=all&filter=" + urlEncode("key != 'b'"))).hasSize(100);
    assertThat(KeyedTopic.indexFiles(deployment.directory(), id)).isEmpty();
    topic.awaitIndexed(100);
    assertThat(KeyedTopic.indexFiles(deployment.directory(), id)).isNotEmpty();

    api.delete("/topic/" + name).ok(204);
    KeyedTopic recreated = KeyedTopic.create(api, name, "'partitions':1");
    recreated.publish(0, 100, _ -> "'key':'b'");

    assertThat(recreated.values("key=b")).hasSize(100);
    await().until(() -> KeyedTopic.indexFiles(deployment.directory(), id).isEmpty());
  }

  @Test
  void requestByJobIdReadsNeitherTheBacklogNorFinishedJobsWithThatId() {
    KeyedTopic topic = KeyedTopic.create(api, name, "'partitions':1");
    String queue = "/queue/" + name;
    api.post("/queue", "{\"name\":\"%1$s\",\"topics\":[\"%1$s\"]}".formatted(name)).ok(201);
    String withId = "'headers':{'ottla-id':'%s'}";
    topic.publish(0, 1500, _ -> withId.formatted("often"));
    for (int accepted = 0; accepted < 1500; ) {
      JsonNode taken = api.post(queue + "/take", "{\"max_events\":1000,\"wait_ms\":50000}").ok(200);
      api.post(queue + "/ack", "{\"accept\":" + taken.get("lease") + "}").ok(200);
      accepted += taken.get("events").size();
    }
    topic.publish(1500, 2500, i -> withId.formatted(i == 2000 ? "often" : "job-" + i));

    await()
        .until(
            () ->
                topic.skippedBy(() ->
                    assertThat(valuesOf(api.get(queue + "/jobs?id=often").ok(200).get("events")))
                        .containsExactly(2000)),
            skipped -> skipped == 999);
  }

  private static int nextValue(LineStream stream) throws IOException {
    String line = "";
    while (line.isBlank()) {
      line = stream.readLine(HangTimeout.DURATION).orElseThrow();
    }
    return parse(line).get("value").asInt();
  }

  private static List<Integer> hundreds(int from, int to) {
    return IntStream.range(from, to).mapToObj(i -> 100 * i).toList();
  }
}
