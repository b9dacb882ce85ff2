package io.ottla.http.api;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** A topic that is read by key, and whose values are integers. JSON may use single quotes. */
record KeyedTopic(Api api, String name) {
  static KeyedTopic create(Api api, String name, String settings) {
    api.post("/topic", "{'name':'%s',%s}".formatted(name, settings).replace('\'', '"')).ok(201);
    return new KeyedTopic(api, name);
  }

  /** Publishes an event for each value in {@code [from, to)}, with the given other fields. */
  void publish(int from, int to, IntFunction<String> fields) {
    String events =
        IntStream.range(from, to)
            .mapToObj(value -> "{'value':" + value + "," + fields.apply(value) + "}")
            .collect(Collectors.joining(",", "{'events':[", "]}"));
    api.post("/events?topic=" + name, events.replace('\'', '"')).ok(201);
  }

  void setPartitions(int count) {
    api.send("PATCH", "/topic/" + name + "?force=true", "{\"partitions\":" + count + "}").ok(200);
  }

  Api.Response get(String query) {
    return api.get("/events?topic=" + name + "&" + query);
  }

  /** Returns the events of all pages. */
  List<JsonNode> readAll(String query) {
    List<JsonNode> events = new ArrayList<>();
    JsonNode page = get(query).ok(200);
    while (!page.get("events").isEmpty() || page.has("scan_limit_reached")) {
      page.get("events").forEach(events::add);
      page = get(query + "&cursor=" + page.get("cursor").asString()).ok(200);
    }
    return events;
  }

  List<Integer> values(String query) {
    return valuesOf(readAll(query));
  }

  static List<Integer> valuesOf(Iterable<JsonNode> events) {
    List<Integer> values = new ArrayList<>();
    events.forEach(event -> values.add(event.get("value").asInt()));
    return values;
  }

  /** Returns how many offsets the node's index has ruled out, in all topics. */
  long skippedOffsets() {
    return (long) MetricsPage.read(api).value("ottla_key_index_skipped_offsets_total");
  }

  /** Returns how many offsets the index rules out for a request. */
  long skippedBy(Runnable request) {
    long before = skippedOffsets();
    request.run();
    return skippedOffsets() - before;
  }

  /** Reads a binary key that no event has, until the index covers at least this many offsets. */
  void awaitIndexed(long offsets) {
    await().until(() -> skippedBy(() -> readAll("key_base64=gA")) >= offsets);
  }

  /** Returns the topic's index files in the data directory of a node. */
  static List<Path> indexFiles(Path directory, String topicId) throws IOException {
    while (true) {
      try (Stream<Path> paths = Files.walk(directory)) {
        return paths
            .filter(path -> path.toString().contains("/key-index/" + topicId))
            .filter(Files::isRegularFile)
            .sorted()
            .toList();
      } catch (UncheckedIOException e) {
        if (!(e.getCause() instanceof NoSuchFileException)) {
          throw e;
        }
      }
    }
  }

  String id() {
    return api.get("/topic/" + name).ok(200).required("topic_id").asString();
  }
}
