package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.function.Executable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** An event that is due tomorrow, which the queue has passed, and one that has become due. */
final class ScheduledEventFeature extends Feature {
  private long dueAtMs;

  ScheduledEventFeature(TestTopic topic) {
    super(topic);
  }

  @Override
  void arrange() throws Exception {
    queue.create();
    dueAtMs = System.currentTimeMillis() + Duration.ofDays(1).toMillis();
    topic.publish(topic.event("tomorrow").put("due_at", Instant.ofEpochMilli(dueAtMs).toString()));
    topic.publish("immediate");
    queue.assertDelivers("immediate");
    topic.publish(topic.event("due").put("delay_ms", 50));
    eventually(() -> queue.assertCounts(Map.of("scheduled", 1, "accepted", 1, "ready", 1)));
  }

  @Override
  long heldOffset() {
    return 0;
  }

  @Override
  List<Executable> checksAfter(Operation operation) {
    return switch (operation) {
      case COMPACTION ->
          List.of(this::compactionIsRejected, this::keepsSchedule, this::schedulesNewEvents);
      case DELETE_RECORDS -> List.of(this::scheduledEventsExpired, this::schedulesNewEvents);
      case RECREATE_TOPIC -> List.of(this::deliversNewEvent, this::schedulesNewEvents);
      case RETENTION,
          ADD_PARTITIONS,
          RESTORE,
          RESTORE_CLUSTER,
          OFFLOAD,
          RESTART,
          CRASH_AND_REBUILD,
          STATE_LIMITS ->
          List.of(this::keepsSchedule, this::schedulesNewEvents);
      case DISK_FULL -> List.of(this::keepsSchedule);
      case SEARCH ->
          List.of(
              searchFinds("tomorrow", "immediate", "due"),
              this::searchShowsDueTime,
              this::keepsSchedule);
      case STREAM -> List.of(streamDelivers("tomorrow", "immediate", "due"), this::keepsSchedule);
      case FOREIGN_ACCESS -> List.of(this::othersCannotDiscardEvent, this::keepsSchedule);
    };
  }

  private void keepsSchedule() throws Exception {
    assertThat(topic.events().getFirst().requiredAt("/headers/ottla-due").asLong())
        .isEqualTo(dueAtMs);
    queue.assertDelivers("due");
    queue.assertCounts(Map.of("scheduled", 1, "accepted", 2));
  }

  private void schedulesNewEvents() throws Exception {
    int partition = topic.lastPartition();
    ObjectNode batch = Api.object().put("topic", topic.name());
    ArrayNode events = batch.putArray("events");
    for (int i = 0; i < 100; i++) {
      events
          .addObject()
          .put("value", "later")
          .put("partition", partition)
          .put("due_at", Instant.ofEpochMilli(dueAtMs + i).toString());
    }
    events.addObject().put("value", "soon").put("partition", partition).put("delay_ms", 100);

    topic.publish(batch);

    queue.assertDelivers("soon");
  }

  private void scheduledEventsExpired() throws Exception {
    queue.assertCounts(Map.of("accepted", 1, "expired", 2));
  }

  private void searchShowsDueTime() throws Exception {
    assertThat(admin.ok("GET /search?topic=" + topic.name()).findValues("ottla-due"))
        .extracting(JsonNode::asLong)
        .contains(dueAtMs);
  }

  private void othersCannotDiscardEvent() throws Exception {
    String discard =
        "POST %s/discard {'events':[{'topic':'%s','partition':0,'offset':0}]}"
            .formatted(queue.path(), topic.name());
    server.neighbor().assertForbidden(discard);
    server.outsider().assertForbidden(discard);
  }
}
