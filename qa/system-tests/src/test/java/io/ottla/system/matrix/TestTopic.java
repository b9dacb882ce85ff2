package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.Api.Reply;
import io.ottla.driver.EventSource;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** A topic of one cell. Methods use partition 0 unless they say otherwise. */
final class TestTopic {
  private static final int SEGMENT_BYTES = 1024;

  /** The default key. It fills a segment, so that compaction can reach all but the last event. */
  static final String KEY = "k".repeat(SEGMENT_BYTES);

  private final MatrixServer server;
  private final Caller admin;
  private final String name;
  private Reply lastChange;
  private EventSource stream;

  TestTopic(MatrixServer server, String name) {
    this.server = server;
    this.admin = server.admin();
    this.name = name;
  }

  MatrixServer server() {
    return server;
  }

  String name() {
    return name;
  }

  /**
   * Returns the response to the last attempt to alter or restore the topic, or delete its events.
   */
  Reply lastChange() {
    return lastChange;
  }

  void create() throws Exception {
    admin.ok(
        "POST /topic {'name':'%s','partitions':1,'segment_bytes':%d,'compression':'none'}"
            .formatted(name, SEGMENT_BYTES));
  }

  /** Creates a second topic, which operations on this one do not change. */
  TestTopic createOutput() throws Exception {
    var output = new TestTopic(server, name + "-output");
    output.create();
    return output;
  }

  void recreate() throws Exception {
    admin.ok("DELETE /topic/" + name + "?force=true");
    create();
  }

  Reply alter(String settings) throws Exception {
    lastChange = admin.send("PATCH /topic/%s %s".formatted(name, settings));
    return lastChange;
  }

  Reply deleteEvents() throws Exception {
    lastChange = admin.send("DELETE /topic/%s/events?force=true&all=true".formatted(name));
    return lastChange;
  }

  void backUpAndRestore(String query) throws Exception {
    JsonNode time = admin.ok("POST /cluster/main/backup {}").required("time");
    admin.ok("DELETE /topic/" + name + "?force=true");
    lastChange = admin.restore("POST /restore?topics=%s%s {'at':%s}".formatted(name, query, time));
    assertThat(lastChange.status()).as("%s", lastChange).isBetween(200, 201);
  }

  JsonNode describe() throws Exception {
    return admin.ok("GET /topic/" + name);
  }

  long offset(String field) throws Exception {
    return describe().requiredAt("/partition_details/0/" + field).asLong();
  }

  /**
   * Returns whether the first segment is closed and has no open transaction, or has been offloaded.
   */
  boolean hasOffloadableSegment() throws Exception {
    String directory =
        describe().requiredAt("/partition_details/0/replica_details/0/directory").asString();
    long lastStableOffset = offset("last_stable_offset");
    try (Stream<Path> files = Files.list(server.dataDirectory().resolve(directory))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(file -> file.endsWith(".log"))
          .mapToLong(file -> Long.parseLong(file.substring(0, file.indexOf('.'))))
          .anyMatch(baseOffset -> baseOffset > 0 && baseOffset <= lastStableOffset);
    }
  }

  int lastPartition() throws Exception {
    return describe().required("partitions").asInt() - 1;
  }

  /** Returns an event for a publish request or a transaction. */
  ObjectNode event(String value) {
    return Api.object().put("topic", name).put("partition", 0).put("value", value).put("key", KEY);
  }

  void publish(String... values) throws Exception {
    for (String value : values) {
      publish(event(value));
    }
  }

  void publish(ObjectNode event) throws Exception {
    admin.send("POST /events " + event).expect(201);
  }

  /** Returns the events below the last stable offset. */
  List<JsonNode> events() throws Exception {
    List<JsonNode> events = new ArrayList<>();
    String position = "from=earliest";
    while (true) {
      JsonNode page = admin.ok("GET /events?topic=%s&partition=0&%s".formatted(name, position));
      page.required("events").forEach(events::add);
      String next = "offset=" + page.required("next_offset");
      if (next.equals(position)) {
        return events;
      }
      position = next;
    }
  }

  /** Returns the values of {@link #events}. */
  List<String> read() throws Exception {
    return events().stream().map(event -> event.required("value").asString()).toList();
  }

  List<String> search() throws Exception {
    return valuesOf(admin.ok("GET /search?topic=" + name));
  }

  void openStream() throws IOException {
    stream = EventSource.open(admin.url(), "/events?partition=0&offset=0&topic=" + name, "");
  }

  /** Returns the first values of the open stream, and closes it. */
  List<String> readStream(int count) throws IOException {
    List<String> received = new ArrayList<>();
    try (EventSource source = stream) {
      while (received.size() < count) {
        received.add(
            source
                .readEvent(HangTimeout.DURATION)
                .orElseThrow()
                .json()
                .required("value")
                .asString());
      }
    }
    return received;
  }
}
