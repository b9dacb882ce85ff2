package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.segment.SegmentSummary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * The topic {@code t} of the cluster {@code c}, whose events have the keys {@code ann} and {@code
 * bob}. The values of the former begin with {@link #SECRET}.
 */
record ErasableTopic(Api api) {
  static final String SECRET = "erase-me-";
  private static final int SEGMENT_BYTES = 12_000;

  /** Sends JSON with single quotes, and repeats the request while the server is unavailable. */
  Api.Response send(String method, String path, String json) {
    return await()
        .pollDelay(Duration.ZERO)
        .until(
            () -> api.send(method, path, json == null ? null : json.replace('\'', '"')),
            response -> response.status() != 503);
  }

  JsonNode get(String path) {
    return send("GET", path, null).ok(200);
  }

  /** Publishes batches of five events to a partition. Two events of each batch are Ann's. */
  void publish(int partition, int batches) {
    for (int batch = 0; batch < batches; batch++) {
      String events =
          Stream.of("bob", "ann", "bob", "bob", "ann")
              .map(key ->
                  "{'partition':%s,'key':'%s','value':'%s'}"
                      .formatted(
                          partition,
                          key,
                          (key.equals("ann") ? SECRET : "keep-") + "x".repeat(1000)))
              .collect(Collectors.joining(","));
      send("POST", "/events", "{'topic':'t','events':[" + events + "]}").ok(201);
    }
  }

  /** Returns all events of a partition. */
  List<JsonNode> read(String topic, int partition) {
    List<JsonNode> events = new ArrayList<>();
    long offset = 0;
    while (true) {
      JsonNode page =
          get("/events?topic=%s&partition=%s&offset=%s".formatted(topic, partition, offset));
      page.required("events").forEach(events::add);
      if (page.required("next_offset").asLong() == offset) {
        return events;
      }
      offset = page.required("next_offset").asLong();
    }
  }

  List<String> keys(String topic, int partition) {
    return read(topic, partition).stream().map(event -> event.required("key").asString()).toList();
  }

  /** Starts to erase Ann's events, and returns the id. */
  String startErasure() {
    return send("POST", "/topic/t/erasures", "{'keys':['ann']}").ok(202).required("id").asString();
  }

  JsonNode status(String id) {
    return get("/topic/t/erasures/" + id);
  }

  /** Waits until an erasure is completed, and returns the number of its events. */
  long awaitErasure(String id) {
    return await()
        .until(() -> status(id), status -> status.required("state").asString().equals("completed"))
        .required("erased_events")
        .asLong();
  }

  void awaitDelay(String id, String reason) {
    await()
        .untilAsserted(() -> assertThat(status(id).findValuesAsString("reason")).contains(reason));
  }

  /** Writes a restore point, and returns its time. */
  String backUp() {
    return send("POST", "/cluster/c/backup", "{}").ok(200).required("time").asString();
  }

  /** Waits until each partition has only its active segment on the disks. */
  void awaitOffloaded() {
    await()
        .untilAsserted(() ->
            assertThat(get("/topic/t").findValues("local_bytes"))
                .isNotEmpty()
                .allMatch(bytes -> bytes.asLong() <= SEGMENT_BYTES));
  }

  /** Returns the segments that a partition has at its leader. */
  static List<SegmentSummary> segments(Deployment deployment, int partition) {
    Cluster cluster = deployment.onlineClusters().getFirst();
    Topic topic = cluster.view().topic("t").orElseThrow();
    return await()
        .until(() -> cluster.dataGroup(topic, partition).leaderReader(), Optional::isPresent)
        .orElseThrow()
        .segments(topic.id(), partition);
  }

  /** Creates the topic. Without compression, each of its segments holds two batches. */
  ErasableTopic create(int partitions, String compression) {
    send(
            "POST",
            "/topic",
            "{'name':'t','partitions':%s,'segment_bytes':%s,'compression':'%s'}"
                .formatted(
                    partitions, compression.equals("none") ? SEGMENT_BYTES : 1024, compression))
        .ok(201);
    return this;
  }
}
