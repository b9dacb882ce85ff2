package io.ottla.http.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.bucket.ObjectStore;
import io.ottla.storage.bucket.TestBucketSettings;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.core.ThrowingRunnable;
import tools.jackson.databind.JsonNode;

/**
 * A topic whose segments each hold two batches of five events. An event's value is its offset, and
 * its timestamp is 1000 more.
 */
record TieredTopic(Api api, String name) {
  static final int EVENTS = 35;

  /** The number of events in closed segments. */
  static final int CLOSED_EVENTS = 30;

  /** Returns settings with which closed segments are offloaded at once. */
  static BucketSettings eagerSettings(ObjectStore store) {
    return TestBucketSettings.withLocalRetention(
        TestBucketSettings.of(store, Duration.ofMillis(100)), Optional.of(Duration.ZERO));
  }

  /** Creates the topic, and publishes {@link #EVENTS} events. */
  static TieredTopic create(Api api, String name) {
    return create(api, name, 1);
  }

  /** Like {@link #create(Api, String)}, with the same events in each partition. */
  static TieredTopic create(Api api, String name, int partitions) {
    api.post(
            "/topic",
            """
            {"name":"%s","partitions":%s,"segment_bytes":1500,"compression":"none"}
            """
                .formatted(name, partitions))
        .ok(201);
    for (int first = 0; first < EVENTS; first += 5) {
      String events =
          IntStream.range(first, first + 5)
              .boxed()
              .flatMap(offset ->
                  range(0, partitions).stream().map(partition -> event(partition, offset)))
              .collect(Collectors.joining(","));
      api.post("/events", "{\"topic\":\"%s\",\"events\":[%s]}".formatted(name, events)).ok(201);
    }
    return new TieredTopic(api, name);
  }

  private static String event(int partition, int offset) {
    return "{\"partition\":%s,\"key\":\"%s\",\"value\":%s,\"timestamp\":%s}"
        .formatted(partition, keyAt(offset), offset, 1000 + offset);
  }

  static String keyAt(int offset) {
    return "key-" + offset + "-" + "x".repeat(100);
  }

  static List<Integer> range(int from, int to) {
    return IntStream.range(from, to).boxed().toList();
  }

  static List<Integer> valuesOf(Api.Response response) {
    return response.ok(200).findValues("value").stream().map(JsonNode::asInt).toList();
  }

  JsonNode describe() {
    return api.get("/topic/" + name).ok(200);
  }

  String id() {
    return describe().required("topic_id").asString();
  }

  /** Returns a size field of each running replica. */
  List<Long> sizes(String field) {
    return describe().findValues(field).stream().map(JsonNode::asLong).toList();
  }

  void enableOffloading() {
    api.send(
            "PATCH",
            "/topic/" + name,
            "{\"configs\":{\"remote.storage.enable\":true,\"local.retention.ms\":0}}")
        .ok(200);
  }

  /** Waits until only the active segment is local. */
  TieredTopic awaitOffloaded() {
    eventually(() -> {
      assertThat(sizes("local_bytes")).isNotEmpty().allMatch(bytes -> bytes < 1000);
      assertThat(sizes("remote_bytes")).allMatch(bytes -> bytes > 3000);
    });
    return this;
  }

  Api.Response read(String query) {
    return api.get("/events?topic=" + name + "&partition=0&" + query);
  }

  /** Waits until one read returns all events from an offset on. */
  void awaitReadableFrom(int offset) {
    eventually(
        () -> assertThat(valuesOf(read("offset=" + offset))).isEqualTo(range(offset, EVENTS)));
  }

  static void eventually(ThrowingRunnable assertion) {
    await().untilAsserted(assertion);
  }
}
