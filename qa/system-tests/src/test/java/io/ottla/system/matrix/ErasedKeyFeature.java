package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.eventually;
import static io.ottla.system.matrix.MatrixAssertions.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.function.Executable;
import tools.jackson.databind.JsonNode;

/** A key that has been read and erased, and has one later event. */
final class ErasedKeyFeature extends Feature {
  private static final String KEY = "ann";

  ErasedKeyFeature(TestTopic topic) {
    super(topic);
  }

  @Override
  void arrange() throws Exception {
    publish("first");
    topic.publish("other");
    publish("second");
    assertKeyHas("first", "second");
    erase();
    publish("later");
  }

  @Override
  List<Executable> checksAfter(Operation operation) {
    return switch (operation) {
      case RETENTION, DELETE_RECORDS, RECREATE_TOPIC ->
          List.of(this::assertKeyHas, this::erasesNewEvent);
      case COMPACTION,
          ADD_PARTITIONS,
          RESTORE,
          RESTORE_CLUSTER,
          OFFLOAD,
          RESTART,
          CRASH_AND_REBUILD,
          STATE_LIMITS ->
          List.of(this::hasOnlyLaterEvent, this::erasesNewEvent);
      case DISK_FULL -> List.of(this::hasOnlyLaterEvent);
      case SEARCH -> List.of(searchFinds("other", "later"));
      case STREAM -> List.of(streamDelivers("other", "later"));
      case FOREIGN_ACCESS -> List.of(this::othersCannotReadOrErase, this::hasOnlyLaterEvent);
    };
  }

  private void hasOnlyLaterEvent() throws Exception {
    assertKeyHas("later");
    assertThat(topic.read()).containsExactly("other", "later");
  }

  private void erasesNewEvent() throws Exception {
    publish("next");
    assertThat(valuesOf(admin.ok(keyRead()))).endsWith("next");
    erase();
    assertKeyHas();
  }

  private void othersCannotReadOrErase() throws Exception {
    server.outsider().assertForbidden(keyRead());
    server.outsider().assertForbidden(erasure());
    server.neighbor().assertForbidden(erasure());
  }

  private void publish(String value) throws Exception {
    topic.publish(topic.event(value).put("key", KEY).put("partition", topic.lastPartition()));
  }

  private void erase() throws Exception {
    JsonNode id = admin.ok(erasure()).required("id");
    String status = "GET /topic/%s/erasures/%s".formatted(topic.name(), id.asString());
    eventually(
        () -> assertThat(admin.ok(status).required("state").asString()).isEqualTo("completed"));
  }

  private void assertKeyHas(String... values) throws Exception {
    assertThat(valuesOf(admin.ok(keyRead()))).containsExactly(values);
  }

  private String keyRead() {
    return "GET /events?topic=%s&key=%s".formatted(topic.name(), KEY);
  }

  private String erasure() {
    return "POST /topic/%s/erasures {'keys':['%s']}".formatted(topic.name(), KEY);
  }
}
