package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** End-to-end tests of {@code /topic/{name}/volume} and {@code /history}. */
class HistoryTest {
  @RegisterExtension static final SharedDeployment server = new SharedDeployment();

  private static final Api api = server.api();

  @BeforeAll
  static void publish() {
    api.post("/cluster", "{\"name\":\"c1\",\"num_brokers\":1}").ok(201);
    api.post("/topic", "{\"name\":\"likes\",\"partitions\":3}").ok(201);
    api.post("/topic", "{\"name\":\"none\",\"partitions\":3}").ok(201);
    for (long timeMs : new long[] {1_000, 1_000, 1_999, 2_000, 3_500, 3_999}) {
      api.post(
              "/events",
              "{\"topic\":\"likes\",\"value\":1,\"partition\":%d,\"timestamp\":%d}"
                  .formatted(timeMs % 3, timeMs))
          .ok(201);
    }
  }

  @Test
  void volumeCountsEventsByTimestamp() {
    assertThat(api.get("/topic/likes/volume?since=1000&until=4000&buckets=3").ok(200))
        .hasToString(
            "{\"topic\":\"likes\",\"since\":\"1970-01-01T00:00:01Z\",\"until\":\"1970-01-01T00:00:04Z\","
                + "\"bucket_ms\":1000,\"counts\":[3,1,2]}");
    assertThat(counts("since=1970-01-01T00:00:01Z&until=3999&buckets=2")).containsExactly(4L, 1L);
    assertThat(counts("since=earliest&until=4001&buckets=2")).containsExactly(4L, 2L);
    assertThat(counts("since=0&until=10&buckets=1000")).hasSize(10).containsOnly(0L);
    assertThat(counts("until=1000&buckets=2")).containsExactly(0L, 0L);
    assertThat(counts("until=4000&buckets=1&partition=" + 1_000 % 3)).containsExactly(3L);
  }

  @Test
  void volumeDefaultsToAllEventsUntilNow() {
    long beforeMs = System.currentTimeMillis();

    JsonNode volume = api.get("/topic/likes/volume").ok(200);

    assertThat(Instant.parse(volume.get("since").asString()).toEpochMilli()).isEqualTo(1_000);
    assertThat(Instant.parse(volume.get("until").asString()).toEpochMilli())
        .isBetween(beforeMs, System.currentTimeMillis() + 1);
    assertThat(volume.get("counts")).hasSize(60);
    assertThat(counts("").stream().mapToLong(Long::longValue).sum()).isEqualTo(6);
    assertThat(api.get("/topic/none/volume").ok(200).get("counts")).hasSize(60);
  }

  @Test
  void rejectsInvalidVolumeRequest() {
    api.get("/topic/likes/volume?since=5&until=5").invalid("since");
    api.get("/topic/likes/volume?since=latest&until=earliest").invalid("since");
    api.get("/topic/likes/volume?buckets=0").invalid("buckets");
    api.get("/topic/likes/volume?buckets=1001").invalid("buckets");
    api.get("/topic/likes/volume?since=yesterday").invalid("since");
    api.get("/topic/likes/volume?colour=red").invalid("colour");
    api.get("/topic/likes/volume?partition=3").problem(422, "partition_out_of_range");
    api.get("/topic/nothing/volume").problem(404, "topic_not_found");
  }

  @Test
  @Tag("merge")
  void historyReportsTrafficAndLagOfLastHour() {
    JsonNode before = api.get("/history").ok(200);
    assertThat(before.get("interval_ms").asInt()).isEqualTo(10_000);
    assertThat(before.get("published_events")).hasSize(360);
    long id =
        api.post("/consumer", "{\"topics\":[\"likes\"],\"group\":\"g\"}")
            .ok(201)
            .get("consumer_id")
            .asLong();
    String poll = "/events?max_events=1&consumer_id=" + id;
    String cursor = cursorAfterNextEvent(poll + "&cursor=" + cursorAfterNextEvent(poll));
    api.post("/offset", "{\"consumer_id\":%d,\"cursor\":\"%s\"}".formatted(id, cursor)).ok(200);

    await().until(() -> nonNullValues(api.get("/history?group=g").ok(200).get("lag")).contains(4L));

    JsonNode topic = api.get("/history?topic=likes").ok(200);
    assertThat(sum(topic.get("read_events"))).isGreaterThanOrEqualTo(2);
    assertThat(sum(topic.get("read_bytes"))).isGreaterThanOrEqualTo(2);
    JsonNode cluster = api.get("/history?cluster=c1").ok(200);
    assertThat(sum(cluster.get("read_events"))).isEqualTo(sum(topic.get("read_events")));
    assertThat(sum(api.get("/history?topic=none").ok(200).get("read_events"))).isZero();
    assertThat(cluster.get("read_events").get(0).isNull()).isTrue();
  }

  @Test
  @Tag("soak")
  void historyOfAGroupHasWhatWasPublishedAndCommitted() {
    api.post("/topic", "{\"name\":\"rates\",\"partitions\":1}").ok(201);
    String reset =
        "{\"group\":\"r\",\"topic\":\"rates\",\"offsets\":[{\"partition\":0,\"offset\":%d}]}";
    api.post("/offset", reset.formatted(0)).ok(200);
    await().until(() -> nonNullValues(api.get("/history?group=r").ok(200).get("lag")).contains(0L));

    for (int i = 0; i < 3; i++) {
      api.post("/events", "{\"topic\":\"rates\",\"value\":1}").ok(201);
    }
    api.post("/offset", reset.formatted(2)).ok(200);

    await()
        .untilAsserted(() -> {
          JsonNode history = api.get("/history?group=r").ok(200);
          assertThat(sum(history.get("published_events"))).isEqualTo(3);
          assertThat(sum(history.get("consumed_events"))).isEqualTo(2);
        });
  }

  /**
   * Polls until an event arrives and returns the cursor after it. A poll may be empty while its
   * partitions have no leader.
   */
  private static String cursorAfterNextEvent(String poll) {
    return await()
        .until(() -> api.get(poll).ok(200), response -> !response.get("events").isEmpty())
        .get("cursor")
        .asString();
  }

  @Test
  void rejectsInvalidHistoryRequest() {
    api.get("/history?topic=likes&group=g").invalid("group");
    api.get("/history?colour=red").invalid("colour");
    api.get("/history?topic=nothing").problem(404, "topic_not_found");
    api.get("/history?group=nobody").problem(404, "group_not_found");
    api.get("/history?cluster=c9").problem(404, "cluster_not_found");
  }

  private static List<Long> counts(String query) {
    return nonNullValues(api.get("/topic/likes/volume?" + query).ok(200).get("counts"));
  }

  private static long sum(JsonNode numbers) {
    return nonNullValues(numbers).stream().flatMapToLong(LongStream::of).sum();
  }

  private static List<Long> nonNullValues(JsonNode numbers) {
    List<Long> values = new ArrayList<>();
    for (JsonNode number : numbers) {
      if (!number.isNull()) {
        values.add(number.asLong());
      }
    }
    return values;
  }
}
