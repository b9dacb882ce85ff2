package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.time.ClockReading;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

/** End-to-end tests of {@code /consumer}, on a deployment with two clusters. */
class ConsumersTest {
  @RegisterExtension static final SharedDeployment server = new SharedDeployment();

  private static final Api api = server.api();

  @BeforeAll
  static void createTopics() {
    for (String cluster : List.of("c1", "c2")) {
      api.post("/cluster", "{\"name\":\"" + cluster + "\",\"num_brokers\":1}").ok(201);
    }
    for (String topic : List.of("likes", "seen", "both")) {
      api.post("/topic", "{\"name\":\"" + topic + "\",\"cluster\":\"c1\"}").ok(201);
    }
    api.post("/topic", "{\"name\":\"both\",\"cluster\":\"c2\"}").ok(201);
    api.post("/topic", "{\"name\":\"elsewhere\",\"cluster\":\"c2\"}").ok(201);
    api.post(
            "/events",
            "{\"topic\":\"likes\",\"events\":[{\"partition\":0,\"value\":1},"
                + "{\"partition\":0,\"value\":2},{\"partition\":1,\"value\":3}]}")
        .ok(201);
  }

  @Test
  void createsConsumerOfMultipleTopics() {
    JsonNode created = createConsumer("{\"topics\":[\"seen\",\"likes\"]}");
    long id = created.get("consumer_id").asLong();

    assertThat(created.propertyNames())
        .containsExactly("consumer_id", "group", "generation", "assignment", "revoking");
    assertThat(created.get("group").asString()).isEqualTo("consumer-" + id);
    assertThat(created.get("generation").asInt()).isEqualTo(1);
    assertThat(created.get("assignment")).hasSize(6);
    assertThat(created.get("assignment").get(0).propertyNames())
        .containsExactly("topic", "partition");
    assertThat(api.get("/events?consumer_id=" + id).ok(200).get("events")).hasSize(3);
  }

  @Test
  void pollSkipsPausedPartitionsAndKeepsTheirPositions() {
    long id =
        createConsumer("{\"topics\":[\"likes\"],\"auto_commit\":false}")
            .get("consumer_id")
            .asLong();
    String poll = "{\"consumer_id\":" + id + ",\"paused\":[{\"topic\":\"likes\",\"partition\":0}]";

    JsonNode paused = api.send("GET", "/events", poll + "}").ok(200);
    JsonNode stillPaused =
        api.send("GET", "/events", poll + ",\"cursor\":" + paused.get("cursor") + "}").ok(200);
    JsonNode resumed =
        api.get("/events?consumer_id=" + id + "&cursor=" + stillPaused.get("cursor").asString())
            .ok(200);

    assertThat(paused.get("events"))
        .singleElement()
        .satisfies(event -> assertThat(event.get("partition").asInt()).isEqualTo(1));
    assertThat(paused.get("assignment")).hasSize(3);
    assertThat(stillPaused.get("events")).isEmpty();
    assertThat(resumed.get("events"))
        .extracting(event -> event.get("value").asInt())
        .containsExactly(1, 2);
    api.send("GET", "/events", "{\"consumer_id\":" + id + ",\"paused\":[{\"topic\":\"likes\"}]}")
        .invalid("paused[0].partition");
  }

  @Test
  void partOfAResponseLowersNoOffsetAndSkipsNothingInARecreatedTopic() {
    Runnable createTopic =
        () -> {
          api.post("/topic", "{\"name\":\"part\",\"cluster\":\"c1\",\"partitions\":1}").ok(201);
          api.post("/events?topic=part&items=value", "[0,1,2,3]").ok(201);
        };
    createTopic.run();
    long id =
        createConsumer("{\"topics\":[\"part\"],\"auto_commit\":false}").get("consumer_id").asLong();
    JsonNode cursor = api.get("/events?max_events=3&consumer_id=" + id).ok(200).get("cursor");
    IntFunction<Api.Response> commit =
        offset ->
            api.post(
                "/offset",
                "{\"cursor\":%s,\"offsets\":[{\"topic\":\"part\",\"partition\":0,\"offset\":%d}]}"
                    .formatted(cursor, offset));

    assertThat(commit.apply(2).ok(200).at("/committed/0/offset").asInt()).isEqualTo(2);
    assertThat(commit.apply(1).ok(200).at("/committed/0/offset").asInt()).isEqualTo(2);
    commit.apply(4).invalid("offsets");
    assertThat(api.get("/events?consumer_id=" + id).ok(200).findValues("value"))
        .hasToString("[2, 3]");

    assertThat(api.delete("/topic/part?force=true").status()).isEqualTo(204);
    commit.apply(3).problem(409, "not_assigned");
    createTopic.run();
    api.post("/consumer/" + id + "/heartbeat", "").ok(200);

    commit.apply(3).problem(409, "not_assigned");
    assertThat(api.get("/events?consumer_id=" + id).ok(200).get("events")).hasSize(4);
  }

  @Test
  void describeReturnsConsumerSettings() {
    long id =
        createConsumer(
                "{\"topics\":[\"both\"],\"cluster\":\"c2\",\"group\":\"shown\",\"from\":\"latest\","
                    + "\"session_timeout_ms\":3600000,\"auto_commit\":false}")
            .get("consumer_id")
            .asLong();

    JsonNode described = api.get("/consumer/" + id).ok(200);

    assertThat(described.propertyNames())
        .containsExactly(
            "consumer_id",
            "group",
            "cluster",
            "topics",
            "from",
            "session_timeout_ms",
            "auto_commit",
            "active",
            "generation",
            "assignment",
            "revoking",
            "created_at",
            "owner");
    assertThat(described.get("consumer_id").asLong()).isEqualTo(id).isGreaterThan(1L << 32);
    assertThat(described.get("cluster").asString()).isEqualTo("c2");
    assertThat(described.get("topics").get(0).asString()).isEqualTo("both");
    assertThat(described.get("from").asString()).isEqualTo("latest");
    assertThat(described.get("session_timeout_ms").asInt()).isEqualTo(3_600_000);
    assertThat(described.get("auto_commit").asBoolean(true)).isFalse();
    assertThat(described.get("assignment")).hasSize(3);
    assertThat(Instant.parse(described.get("created_at").asString()))
        .isBeforeOrEqualTo(Instant.now());
  }

  @Test
  void listsConsumersWithTheirLastActivity() {
    long first =
        createConsumer("{\"topics\":[\"likes\"],\"group\":\"listed\"}").get("consumer_id").asLong();
    long second =
        createConsumer("{\"topics\":[\"likes\"],\"group\":\"listed\"}").get("consumer_id").asLong();
    // Activity is timed by the cluster's clock, whose milliseconds begin later than the system's.
    ClockReading start = server.deployment().cluster(Optional.of("c1")).clock().now();
    long startMs = start.toWallMs(start.guardedMs());
    api.post("/consumer/" + first + "/heartbeat", "").ok(200);
    api.post("/consumer/" + second + "/heartbeat", "").ok(200);

    JsonNode consumers = listConsumers("?cluster=c1&group=listed");

    assertThat(consumers)
        .extracting(consumer -> consumer.get("consumer_id").asLong())
        .containsExactlyInAnyOrder(first, second);
    assertThat(Instant.parse(consumers.get(0).get("last_seen_at").asString()).toEpochMilli())
        .isGreaterThanOrEqualTo(startMs);
    assertThat(consumers).extracting(consumer -> consumer.get("partitions").asInt()).contains(3);
    assertThat(listConsumers("?cluster=c2&group=listed")).isEmpty();
    assertThat(listConsumers("?limit=1000").size()).isGreaterThan(1);
    api.get("/consumer?limit=0").invalid("limit");
    api.get("/consumer?limit=1001").invalid("limit");
    api.get("/consumer?cluster=c9").problem(404, "cluster_not_found");
  }

  private static JsonNode listConsumers(String query) {
    return api.get("/consumer" + query).ok(200).get("consumers");
  }

  @Test
  void appliesDefaultsAndReturnsStartTimeInMilliseconds() {
    long withDefaults = createConsumer("{\"topics\":[\"likes\"]}").get("consumer_id").asLong();
    long withTimestamp =
        createConsumer("{\"topics\":[\"likes\"],\"from\":\"1970-01-01T00:00:01Z\"}")
            .get("consumer_id")
            .asLong();

    JsonNode described = api.get("/consumer/" + withDefaults).ok(200);

    assertThat(described.get("from").asString()).isEqualTo("earliest");
    assertThat(described.get("session_timeout_ms").asInt()).isEqualTo(45_000);
    assertThat(described.get("auto_commit").asBoolean()).isTrue();
    assertThat(described.get("active").asBoolean()).isTrue();
    assertThat(api.get("/consumer/" + withTimestamp).ok(200).get("from").asString())
        .isEqualTo("1970-01-01T00:00:01Z");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "topics             | {}",
        "topics             | {\"topics\":null}",
        "topics             | {\"topics\":[]}",
        "topics             | {\"topics\":\"likes\"}",
        "topics             | {\"topics\":[1]}",
        "topics             | {\"topics\":[\"likes\",null]}",
        "topics             | {\"topics\":[\"likes\",\"likes\"]}",
        "topics             | {\"topics\":[\"likes\"],\"topics\":[\"seen\"]}",
        "topic              | {\"topic\":\"likes\"}",
        "cluster            | {\"topics\":[\"likes\"],\"cluster\":1}",
        "group              | {\"topics\":[\"likes\"],\"group\":\"\"}",
        "group              | {\"topics\":[\"likes\"],\"group\":\"consumer-7\"}",
        "from               | {\"topics\":[\"likes\"],\"from\":\"soon\"}",
        "session_timeout_ms | {\"topics\":[\"likes\"],\"session_timeout_ms\":999}",
        "session_timeout_ms | {\"topics\":[\"likes\"],\"session_timeout_ms\":3600001}",
        "session_timeout_ms | {\"topics\":[\"likes\"],\"session_timeout_ms\":\"1000\"}",
        "auto_commit        | {\"topics\":[\"likes\"],\"auto_commit\":\"yes\"}",
        "''                 | []"
      })
  void reportsInvalidFieldOfCreateRequest(String field, String body) {
    Set<Long> before = consumerIds();

    api.post("/consumer", body).invalid(field);

    // Not an equality check, because consumers of earlier tests may expire.
    assertThat(before).containsAll(consumerIds());
  }

  @Test
  void rejectsMoreThan100Topics() {
    List<String> names = new ArrayList<>();
    for (int i = 0; i < 101; i++) {
      names.add("\"t" + i + "\"");
    }

    api.post("/consumer", "{\"topics\":[" + String.join(",", names) + "]}").invalid("topics");
    api.post("/consumer?topics=likes", "").invalid("topics");
  }

  @Test
  void rejectsTopicsThatDoNotResolveToOneCluster() {
    JsonNode first =
        api.post("/consumer", "{\"topics\":[\"nope\"]}").problem(404, "topic_not_found");
    JsonNode second =
        api.post("/consumer", "{\"topics\":[\"likes\",\"elsewhere\"]}")
            .problem(404, "topic_not_found");
    api.post("/consumer", "{\"topics\":[\"both\"],\"cluster\":\"c9\"}")
        .problem(404, "cluster_not_found");

    assertThat(first.get("field").asString()).isEqualTo("topics");
    assertThat(first.get("index").asInt()).isZero();
    assertThat(second.get("index").asInt()).isEqualTo(1);
  }

  @Test
  void deletingConsumerReassignsItsPartitions() {
    long deletedId =
        createConsumer("{\"topics\":[\"likes\"],\"group\":\"leaving\"}")
            .get("consumer_id")
            .asLong();
    long remainingId =
        createConsumer("{\"topics\":[\"likes\"],\"group\":\"leaving\"}")
            .get("consumer_id")
            .asLong();
    assertThat(api.get("/consumer/" + deletedId).ok(200).get("revoking")).isNotEmpty();

    assertThat(api.delete("/consumer/" + deletedId).status()).isEqualTo(204);

    JsonNode heartbeat = api.post("/consumer/" + remainingId + "/heartbeat", "").ok(200);
    assertThat(heartbeat.get("assignment")).hasSize(3);
    assertThat(heartbeat.get("revoking")).isEmpty();
    String deletedPath = "/consumer/" + deletedId;
    api.delete(deletedPath).problem(404, "consumer_not_found");
    api.get(deletedPath).problem(404, "consumer_not_found");
    api.post(deletedPath + "/heartbeat", "").problem(404, "consumer_not_found");
    api.post(deletedPath + "/seek", "{\"to\":\"latest\"}").problem(404, "consumer_not_found");
    api.get("/events?consumer_id=" + deletedId).problem(404, "consumer_not_found");
  }

  @Test
  void acceptsHeartbeatWithOrWithoutBody() {
    long id = createConsumer("{\"topics\":[\"likes\"]}").get("consumer_id").asLong();

    JsonNode heartbeat = api.post("/consumer/" + id + "/heartbeat", "{}").ok(200);

    assertThat(heartbeat.propertyNames())
        .containsExactly("consumer_id", "group", "generation", "assignment", "revoking");
    assertThat(heartbeat.get("generation").asInt()).isEqualTo(1);
    api.send("POST", "/consumer/" + id + "/heartbeat", null).ok(200);
    api.post("/consumer/" + id + "/heartbeat", "{\"now\":1}").invalid("now");
    api.post("/consumer/" + id + "/heartbeat?now=1", "").invalid("now");
  }

  @Test
  void seeksToOffsetTimestampEarliestAndLatest() {
    long id = createConsumer("{\"topics\":[\"likes\"]}").get("consumer_id").asLong();
    String seekPath = "/consumer/" + id + "/seek";
    String pollPath = "/events?consumer_id=" + id;
    assertThat(api.get(pollPath).ok(200).get("events")).hasSize(3);
    api.post("/offset?consumer_id=" + id, "").ok(200);

    JsonNode seekResult =
        api.post(seekPath, "{\"offsets\":[{\"topic\":\"likes\",\"partition\":0,\"offset\":1}]}")
            .ok(200);
    assertThat(api.get(pollPath).ok(200).get("events")).hasSize(1);
    JsonNode earliest = api.post(seekPath, "{\"to\":\"earliest\"}").ok(200);
    assertThat(api.get(pollPath).ok(200).get("events")).hasSize(3);
    api.post(seekPath, "{\"to\":0}").ok(200);
    assertThat(api.get(pollPath).ok(200).get("events")).hasSize(3);
    api.post(seekPath, "{\"to\":\"1970-01-01T00:00:01Z\"}").ok(200);
    api.post(seekPath, "{\"to\":\"latest\"}").ok(200);
    assertThat(api.get(pollPath).ok(200).get("events")).isEmpty();
    api.post(seekPath, "{\"offsets\":[{\"partition\":1,\"offset\":0}]}").ok(200);
    assertThat(api.get(pollPath).ok(200).get("events")).hasSize(1);

    assertThat(seekResult.propertyNames())
        .containsExactly("consumer_id", "group", "positions", "cursor");
    assertThat(seekResult.get("positions")).hasSize(1);
    assertThat(seekResult.get("positions").get(0).propertyNames())
        .containsExactly("topic", "partition", "offset");
    assertThat(seekResult.get("positions").get(0).get("offset").asInt()).isEqualTo(1);
    assertThat(earliest.get("positions")).hasSize(3);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "to                   | {}",
        "to                   |"
            + " {\"to\":\"latest\",\"offsets\":[{\"partition\":0,\"offset\":0}]}",
        "to                   | {\"to\":\"soon\"}",
        "to                   | {\"to\":true}",
        "offsets              | {\"offsets\":[]}",
        "offsets              | {\"offsets\":{}}",
        "offsets              | {\"offsets\":[7]}",
        "offsets[0].partition | {\"offsets\":[{\"offset\":0}]}",
        "offsets[0].offset    | {\"offsets\":[{\"partition\":0}]}",
        "offsets[0].offset    | {\"offsets\":[{\"partition\":0,\"offset\":-1}]}",
        "offsets[0].offset    | {\"offsets\":[{\"partition\":0,\"offset\":1e3}]}",
        "offsets[0].metadata  | {\"offsets\":[{\"partition\":0,\"offset\":0,\"metadata\":\"x\"}]}",
        "consumer_id          | {\"consumer_id\":1,\"to\":\"latest\"}",
        "partition            |"
            + " {\"offsets\":[{\"partition\":0,\"offset\":0},{\"partition\":0,\"offset\":1}]}"
      })
  void reportsInvalidFieldOfSeekRequest(String field, String body) {
    long id = createConsumer("{\"topics\":[\"likes\"]}").get("consumer_id").asLong();

    api.post("/consumer/" + id + "/seek", body).invalid(field);
  }

  @Test
  void rejectsSeekToInvalidOffsetOrUnassignedPartition() {
    String template = "{\"offsets\":[{%s\"partition\":%d,\"offset\":%d}]}";
    long id =
        createConsumer("{\"topics\":[\"likes\"],\"group\":\"seeking\"}")
            .get("consumer_id")
            .asLong();
    long unassignedId =
        createConsumer("{\"topics\":[\"likes\"],\"group\":\"seeking\"}")
            .get("consumer_id")
            .asLong();
    long multiTopicId =
        createConsumer("{\"topics\":[\"likes\",\"seen\"]}").get("consumer_id").asLong();

    api.post("/consumer/" + id + "/seek", template.formatted("", 0, 99))
        .problem(422, "offset_beyond_end");
    api.post("/consumer/" + id + "/seek", template.formatted("", 3, 0))
        .problem(422, "partition_out_of_range");
    api.post("/consumer/" + unassignedId + "/seek", template.formatted("", 0, 0))
        .problem(409, "not_assigned");
    api.post("/consumer/" + id + "/seek", template.formatted("\"topic\":\"seen\",", 0, 0))
        .problem(409, "not_assigned");
    api.post("/consumer/" + id + "/seek", template.formatted("\"topic\":\"nope\",", 0, 0))
        .problem(404, "topic_not_found");
    api.post("/consumer/" + multiTopicId + "/seek", template.formatted("", 0, 0)).invalid("topic");
  }

  @Test
  void rejectsUnknownIdsFieldsAndMethods() {
    for (String id : List.of("0", "4711", "999999999999999999")) {
      api.get("/consumer/" + id).problem(404, "consumer_not_found");
      api.delete("/consumer/" + id).problem(404, "consumer_not_found");
    }
    for (String id : List.of("seven", "-1", "1.5", "1234567890123456789", "%20")) {
      api.get("/consumer/" + id).invalid("id");
    }
    api.get("/consumer/1?colour=red").invalid("colour");
    api.delete("/consumer/1?colour=red").invalid("colour");
    api.delete("/consumer").problem(405, "method_not_allowed");
    api.post("/consumer/1", "{}").problem(405, "method_not_allowed");
    api.get("/consumer/1/heartbeat").problem(405, "method_not_allowed");
    api.delete("/consumer/1/seek").problem(405, "method_not_allowed");
  }

  private static JsonNode createConsumer(String body) {
    return api.post("/consumer", body).ok(201);
  }

  /** Returns the ids of all consumers, by listing the members of every group. */
  private static Set<Long> consumerIds() {
    Set<Long> ids = new HashSet<>();
    for (JsonNode group : api.get("/group").ok(200).get("groups")) {
      String path =
          "/group/%s?cluster=%s"
              .formatted(group.get("group").asString(), group.get("cluster").asString());
      Api.Response response = api.get(path);
      if (response.status() != 404) { // the group's last member may have expired
        response
            .ok(200)
            .get("members")
            .forEach(consumer -> ids.add(consumer.get("consumer_id").asLong()));
      }
    }
    return ids;
  }
}
