package io.ottla.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.api.Api.Response;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/**
 * End-to-end tests of the rules that apply to every produce format: a single event, a batch, NDJSON
 * and raw bytes. Runs on a deployment with two clusters.
 */
class ProducingRulesTest {
  private static final String CONTENT_TYPE = "Content-Type";
  private static final String CONTENT_ENCODING = "Content-Encoding";
  private static final String MAX_RECORD_BYTES = "3145728";
  private static final int MAX_BUFFERED_BODY_BYTES = 16 << 20;

  @RegisterExtension static final SharedDeployment server = new SharedDeployment();

  private static final Api api = server.api();

  /** A request format, with a sample body that contains one event. */
  enum Format {
    SINGLE("application/json", "{\"value\":1}"),
    BATCH("application/json", "{\"events\":[{\"value\":1}]}"),
    EVENT_LINES("application/x-ndjson", "{\"value\":1}\n"),
    VALUE_LINES("application/x-ndjson", "1\n"),
    BYTES("application/octet-stream", "1");

    final String mediaType;
    final String body;

    Format(String mediaType, String body) {
      this.mediaType = mediaType;
      this.body = body;
    }

    /** Returns the additional query parameters that this format requires. */
    String query() {
      return this == VALUE_LINES ? "&lines=value" : "";
    }

    Response post(String topicAndQuery) {
      return post(topicAndQuery, body);
    }

    Response post(String topicAndQuery, String customBody) {
      return api.post(
          "/events?topic=" + topicAndQuery + query(),
          customBody.getBytes(UTF_8),
          CONTENT_TYPE,
          mediaType);
    }
  }

  @BeforeAll
  static void createTopics() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
    api.post("/cluster", "{\"name\":\"c2\",\"num_brokers\":1}").ok(201);
    for (String topic : List.of("rules", "keys", "twice", "numbered", "ordered")) {
      createTopic(topic, "c1", "");
    }
    createTopic("twice", "c2", "");
    createTopic("tables", "c1", ",\"cleanup_policy\":\"compact\"");
    createTopic("wide", "c1", ",\"max_record_bytes\":" + MAX_RECORD_BYTES);
  }

  private static void createTopic(String name, String cluster, String extraFields) {
    api.post(
            "/topic",
            "{\"name\":\"" + name + "\",\"cluster\":\"" + cluster + "\"" + extraFields + "}")
        .ok(201);
  }

  private static long registerProducer(String cluster) {
    return api.post("/producer", "{\"name\":\"p\",\"cluster\":\"" + cluster + "\"}")
        .ok(201)
        .get("producer_id")
        .asLong();
  }

  private static void assertNothingAppended(JsonNode problem) {
    assertThat(problem.get("may_be_appended").isBoolean()).isTrue();
    assertThat(problem.get("may_be_appended").asBoolean()).isFalse();
  }

  private static long eventCount(String topic) {
    long count = 0;
    for (JsonNode partition : api.get("/topic/" + topic).ok(200).get("partition_details")) {
      count += partition.get("end_offset").asLong();
    }
    return count;
  }

  private static List<JsonNode> readEvents(String topic) {
    List<JsonNode> events = new ArrayList<>();
    for (int partition = 0; partition < 3; partition++) {
      api.get("/events?topic=" + topic + "&partition=" + partition + "&max_events=100000")
          .ok(200)
          .get("events")
          .forEach(events::add);
    }
    return events;
  }

  private static byte[] gzip(byte[] bytes) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(out)) {
      gzip.write(bytes);
    }
    return out.toByteArray();
  }

  @ParameterizedTest
  @EnumSource
  void publishDoesNotCreateTopic(Format format) {
    Set<String> before = topics();

    assertNothingAppended(format.post("unheard-of").problem(404, "topic_not_found"));
    assertNothingAppended(format.post("__unheard-of").problem(404, "topic_not_found"));

    assertThat(topics()).isEqualTo(before);
  }

  private static Set<String> topics() {
    Set<String> names = new HashSet<>();
    api.get("/topic")
        .ok(200)
        .get("topics")
        .forEach(topic -> names.add(topic.get("name").asString()));
    return names;
  }

  @ParameterizedTest
  @EnumSource
  void rejectsPublishToInternalTopic(Format format) {
    JsonNode problem = format.post("__consumer_offsets&cluster=c1").problem(403, "internal_topic");

    assertNothingAppended(problem);
    assertThat(problem.get("retriable").asBoolean()).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void responseNamesTheClusterThatHadTheTopicFirstOrWasRequested(Format format) {
    assertThat(format.post("twice").ok(201).get("cluster").asString()).isEqualTo("c1");
    assertThat(format.post("twice&cluster=c2").ok(201).get("cluster").asString()).isEqualTo("c2");
    assertNothingAppended(format.post("twice&cluster=c9").problem(404, "cluster_not_found"));
  }

  @Test
  void producerWithoutClusterNameIsRegisteredInTheDefaultCluster() {
    JsonNode producer = api.post("/producer", "{\"name\":\"p\"}").ok(201);

    assertThat(producer.get("producer_id").asLong() >>> 32).isZero();
    assertThat(registerProducer("c1") >>> 32).isZero();
    assertThat(registerProducer("c2") >>> 32).isEqualTo(1);
  }

  @ParameterizedTest
  @EnumSource
  void rejectsProducerThatIsNotRegisteredInCluster(Format format) {
    long before = eventCount("rules");

    for (long id : new long[] {registerProducer("c2"), registerProducer("c1") + 1, 1L << 40}) {
      assertNothingAppended(
          format.post("rules&sequence=0&producer_id=" + id).problem(409, "unknown_producer"));
    }

    assertThat(eventCount("rules")).isEqualTo(before);
  }

  @ParameterizedTest
  @EnumSource
  void rejectsReusedSequenceWithDifferentEvents(Format format) {
    String target = "numbered&sequence=3&producer_id=" + registerProducer("c1");
    JsonNode first = format.post(target).ok(201);
    long before = eventCount("numbered");

    JsonNode problem =
        format.post(target, format.body.replace("1", "2")).problem(409, "sequence_reused");

    assertNothingAppended(problem);
    assertThat(format.post(target).ok(201)).isEqualTo(first);
    assertThat(eventCount("numbered")).isEqualTo(before);
  }

  @ParameterizedTest
  @EnumSource
  void acceptsProducerSequenceInHeaders(Format format) {
    String id = Long.toString(registerProducer("c1"));
    String path = "/events?topic=numbered" + format.query();
    byte[] body = format.body.getBytes(UTF_8);
    String[] headers = {
      CONTENT_TYPE, format.mediaType, "Producer-Id", id, "Producer-Sequence", "0"
    };

    JsonNode first = api.post(path, body, headers).ok(201);
    long before = eventCount("numbered");

    assertThat(api.post(path, body, headers).ok(201)).isEqualTo(first);
    assertThat(eventCount("numbered")).isEqualTo(before);
    assertNothingAppended(api.post(path + "&sequence=0", body, headers).invalid("sequence"));
  }

  @ParameterizedTest
  @EnumSource
  void deduplicatesRetryWithExplicitPartitionAfterPartitionIncrease(Format format) {
    String topic = "grows-" + format.name();
    createTopic(topic, "c1", ",\"partitions\":1");
    String target = topic + "&sequence=3&producer_id=" + registerProducer("c1");
    boolean inQuery = format == Format.VALUE_LINES || format == Format.BYTES;
    String body =
        inQuery ? format.body : format.body.replace("\"value\"", "\"partition\":0,\"value\"");
    JsonNode first = format.post(inQuery ? target + "&partition=0" : target, body).ok(201);

    api.send("PATCH", "/topic/" + topic, "{\"partitions\":5}").ok(200);

    assertThat(format.post(inQuery ? target + "&partition=0" : target, body).ok(201))
        .isEqualTo(first);
    assertThat(eventCount(topic)).isEqualTo(1);
  }

  @ParameterizedTest
  @EnumSource
  void reportsInvalidQueryParameter(Format format) {
    assertNothingAppended(format.post("rules&colour=red").invalid("colour"));
    assertNothingAppended(format.post("rules&topic=rules").invalid("topic"));
    assertNothingAppended(format.post("rules&timeout_ms=60001").invalid("timeout_ms"));
    assertNothingAppended(format.post("rules&timeout_ms=0").invalid("timeout_ms"));
    assertNothingAppended(format.post("rules&sequence=1").invalid("producer_id"));
    assertNothingAppended(format.post("rules&producer_id=1").invalid("sequence"));
  }

  @ParameterizedTest
  @EnumSource
  void compactedTopicRequiresKeyAndAcceptsEmptyKey(Format format) {
    JsonNode problem = format.post("tables").problem(422, "key_required");

    assertNothingAppended(problem);
    assertThat(problem.get("field").asString()).isEqualTo("key");
    switch (format) {
      case BATCH -> assertThat(problem.get("index").asInt(-1)).isZero();
      case EVENT_LINES, VALUE_LINES -> assertThat(problem.get("line").asInt()).isEqualTo(1);
      case SINGLE, BYTES -> assertThat(problem.has("line")).isFalse();
    }
    switch (format) {
      case SINGLE, EVENT_LINES -> format.post("tables", "{\"key\":\"\",\"value\":1}").ok(201);
      case BATCH ->
          format.post("tables", "{\"events\":[{\"key_base64\":\"\",\"value\":1}]}").ok(201);
      case VALUE_LINES -> format.post("tables&key=/k", "{\"k\":\"\"}").ok(201);
      case BYTES -> format.post("tables&key=", "1").ok(201);
    }
  }

  @Test
  void eventsWithEmptyKeyGoToSamePartition() {
    Set<JsonNode> partitions = new HashSet<>();
    for (int i = 0; i < 4; i++) {
      partitions.add(
          api.post("/events", "{\"topic\":\"keys\",\"key\":\"\",\"value\":1}")
              .ok(201)
              .get("partition"));
      partitions.add(Format.BYTES.post("keys&key=").ok(201).get("partition"));
    }

    assertThat(partitions).hasSize(1);
    assertThat(readEvents("keys")).allMatch(event -> event.get("key").asString("?").isEmpty());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "EVENT_LINES | rules             | {\"value\":1};;{\"partition\":3};{}; | 3 | 1",
        "VALUE_LINES | rules&partition=3 | 1;2;                                | 1 | 0"
      })
  void reportsLineWithOutOfRangePartition(
      Format format, String target, String body, int line, int count) {
    JsonNode problem =
        format.post(target, body.replace(';', '\n')).problem(422, "partition_out_of_range");

    assertThat(problem.get("may_be_appended").asBoolean()).isEqualTo(count > 0);
    assertThat(problem.get("field").asString()).isEqualTo("partition");
    assertThat(problem.get("line").asInt()).isEqualTo(line);
    assertThat(problem.get("count").asInt()).isEqualTo(count);
  }

  @Test
  void preservesHeadersTimestampsAndTombstones() {
    String event =
        "{\"partition\":1,\"key\":\"k\",\"timestamp\":1732,\"header_list\":"
            + "[{\"name\":\"h\",\"value\":\"1\"},{\"name\":\"h\",\"value_base64\":\"/w==\"}]";
    createTopic("shapes", "c1", "");

    api.post("/events?topic=shapes", event + "}").ok(201);
    api.post("/events?topic=shapes", "{\"events\":[" + event + ",\"value\":null}]}").ok(201);
    Format.EVENT_LINES.post("shapes", event + "}\n" + event + ",\"value\":null}\n").ok(201);

    List<JsonNode> events = readEvents("shapes");
    assertThat(events).hasSize(4);
    for (JsonNode stored : events) {
      assertThat(stored.get("partition").asInt()).isEqualTo(1);
      assertThat(stored.get("timestamp").asLong()).isEqualTo(1732);
      assertThat(stored.get("value").isNull()).isTrue();
      assertThat(stored.get("header_list").toString())
          .isEqualTo(
              "[{\"name\":\"h\",\"value\":\"1\"},{\"name\":\"h\",\"value_base64\":\"/w==\"}]");
    }
  }

  @Test
  void timestampDefaultsToRequestTime() {
    createTopic("times", "c1", "");
    long before = System.currentTimeMillis();
    for (Format format : Format.values()) {
      format.post("times").ok(201);
    }

    List<JsonNode> events = readEvents("times");

    assertThat(events)
        .hasSize(Format.values().length)
        .allSatisfy(event ->
            assertThat(event.get("timestamp").asLong())
                .isBetween(before, System.currentTimeMillis()));
  }

  @Test
  void rejectsBatchIfOnePartitionExceedsMaxProposalSize() {
    byte[] randomBytes = new byte[2 << 20];
    new Random(5).nextBytes(randomBytes);
    String large =
        "{\"partition\":0,\"value_base64\":\""
            + Base64.getEncoder().encodeToString(randomBytes)
            + "\"}";
    String otherPartition = large.replace("\"partition\":0", "\"partition\":1");
    String small = "{\"partition\":2,\"value\":1}";

    JsonNode problem =
        Format.BATCH
            .post("wide", "{\"events\":[" + small + "," + large + "," + large + "]}")
            .problem(413, "batch_too_large");

    assertNothingAppended(problem);
    assertThat(eventCount("wide")).isZero();
    Format.BATCH.post("wide", "{\"events\":[" + large + "," + otherPartition + "]}").ok(201);
    String compressible = "{\"partition\":2,\"value\":\"" + "x".repeat(2 << 20) + "\"}";
    Format.BATCH
        .post(
            "wide", "{\"events\":[" + compressible + "," + compressible + "," + compressible + "]}")
        .ok(201);
  }

  @ParameterizedTest
  @CsvSource({"SINGLE", "BATCH", "BYTES"})
  void limitsDecompressedSizeOfGzipBody(Format format) throws IOException {
    byte[] bomb = gzip(new byte[MAX_BUFFERED_BODY_BYTES + 1]);
    String path = "/events?topic=rules";

    JsonNode problem =
        api.post(path, bomb, CONTENT_TYPE, format.mediaType, CONTENT_ENCODING, "gzip")
            .problem(413, "body_too_large");

    assertNothingAppended(problem);
  }

  @Test
  void sequentialRequestsAreAppendedInOrder() {
    long lastOffset = -1;
    for (int i = 0; i < 5; i++) {
      for (Format format : Format.values()) {
        String body =
            switch (format) {
              case SINGLE, EVENT_LINES -> "{\"key\":\"k\",\"value\":1}";
              case BATCH -> "{\"events\":[{\"key\":\"k\",\"value\":1}]}";
              case VALUE_LINES -> "{\"k\":\"k\"}";
              case BYTES -> "1";
            };
        String key =
            format == Format.VALUE_LINES ? "&key=/k" : format == Format.BYTES ? "&key=k" : "";
        long offset = offset(format.post("ordered" + key, body).ok(201));

        assertThat(offset).isEqualTo(lastOffset + 1);
        lastOffset = offset;
      }
    }
  }

  private static long offset(JsonNode response) {
    if (response.has("offset")) {
      return response.get("offset").asLong();
    }
    return response.has("events")
        ? response.get("events").get(0).get("offset").asLong()
        : response.get("partitions").iterator().next().get("first_offset").asLong();
  }
}
