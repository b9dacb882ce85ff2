package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.assertProblem;
import static io.ottla.system.matrix.MatrixAssertions.eventually;
import static io.ottla.system.matrix.MatrixAssertions.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import java.util.List;
import org.junit.jupiter.api.function.Executable;
import tools.jackson.databind.JsonNode;

/** A consumer with a filter, and the cursor of a filtered topic read. Each has read one match. */
final class FilteredReadFeature extends Feature {
  private static final String FILTER = "&filter=" + Api.urlEncode("size(value) == 1");

  private long consumerId;
  private String topicCursor;

  FilteredReadFeature(TestTopic topic) {
    super(topic);
  }

  @Override
  void arrange() throws Exception {
    topic.publish("a", "other");
    String path = "GET /events?topic=" + topic.name() + FILTER;
    JsonNode poll = admin.ok(path + "&session_timeout_ms=3600000&group=" + topic.name());
    assertThat(valuesOf(poll)).containsExactly("a");
    consumerId = poll.required("consumer_id").asLong();
    admin.ok(
        "POST /offset {'consumer_id':%s,'cursor':%s}"
            .formatted(consumerId, poll.required("cursor")));
    topicCursor = admin.ok(path + "&partition=all").required("cursor").asString();
  }

  @Override
  List<Executable> checksAfter(Operation operation) {
    return switch (operation) {
      case RETENTION,
          COMPACTION,
          DELETE_RECORDS,
          ADD_PARTITIONS,
          RESTORE_CLUSTER,
          OFFLOAD,
          RESTART,
          CRASH_AND_REBUILD,
          STATE_LIMITS ->
          List.of(this::consumerGetsOnlyNewMatch, topicReadReturns("b"));
      case RECREATE_TOPIC, RESTORE ->
          List.of(this::consumerGetsOnlyNewMatch, this::topicCursorIsRejected);
      case DISK_FULL -> List.of(this::consumerKeepsFilter, topicReadReturns());
      case SEARCH -> List.of(searchFinds("a", "other"), this::searchFindsOnlyMatch);
      case STREAM -> List.of(streamDelivers("a", "other"));
      case FOREIGN_ACCESS -> List.of(this::outsiderCannotRead, this::consumerGetsOnlyNewMatch);
    };
  }

  private void consumerGetsOnlyNewMatch() throws Exception {
    for (String value : List.of("another", "b")) {
      topic.publish(topic.event(value).put("key", value).put("partition", topic.lastPartition()));
    }
    eventually(() ->
        assertThat(valuesOf(admin.ok("GET /events?consumer_id=" + consumerId)))
            .containsExactly("b"));
  }

  private void consumerKeepsFilter() throws Exception {
    assertThat(admin.ok("GET /consumer/" + consumerId).has("filter")).isTrue();
  }

  private Executable topicReadReturns(String... expected) {
    return () ->
        eventually(() -> assertThat(valuesOf(admin.ok(topicRead()))).containsExactly(expected));
  }

  private void topicCursorIsRejected() throws Exception {
    assertProblem(admin.send(topicRead()), 404, "topic_not_found");
  }

  private void searchFindsOnlyMatch() throws Exception {
    assertThat(valuesOf(admin.ok("GET /search?topic=" + topic.name() + FILTER)))
        .containsExactly("a");
  }

  private void outsiderCannotRead() throws Exception {
    server.outsider().assertForbidden(topicRead());
    server.outsider().assertForbidden("GET /events?consumer_id=" + consumerId);
  }

  private String topicRead() {
    return "GET /events?partition=all&topic=" + topic.name() + FILTER + "&cursor=" + topicCursor;
  }
}
