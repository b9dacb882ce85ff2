package io.ottla.system.matrix;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.function.Executable;
import tools.jackson.databind.JsonNode;

/** A filtered queue that is ordered by key, with a filtered, a leased and two blocked events. */
final class ScannedQueueFeature extends Feature {
  private String lease;

  ScannedQueueFeature(TestTopic topic) {
    super(topic);
  }

  @Override
  void arrange() throws Exception {
    admin.ok(
        "POST /queue {'name':'%s','topics':['%s'],'lease_ms':%s,'order':'key','filter':'size(value) > 1'}"
            .formatted(queue.name(), topic.name(), MatrixServer.LONGER_THAN_TEST_MS));
    topic.publish("x", "leased", "second", "third");
    lease = queue.take("leased");
    await().until(() -> status().required("blocked").asInt() == 2);
  }

  @Override
  long heldOffset() {
    return 1;
  }

  @Override
  List<Executable> checksAfter(Operation operation) {
    return switch (operation) {
      case DELETE_RECORDS -> List.of(this::matchesExpired, this::filtersNewEvents);
      case COMPACTION -> List.of(this::compactionIsRejected, this::continuesInOrder);
      case RECREATE_TOPIC -> List.of(this::filtersNewEvents);
      case RESTORE ->
          List.of(this::repeatsLeasedEvent, this::continuesInOrder, this::filtersNewEvents);
      case RETENTION,
          ADD_PARTITIONS,
          RESTORE_CLUSTER,
          OFFLOAD,
          RESTART,
          CRASH_AND_REBUILD,
          STATE_LIMITS ->
          List.of(this::continuesInOrder, this::filtersNewEvents);
      case DISK_FULL -> List.of(this::clearsAndRedrivesKey, this::continuesInOrder);
      case SEARCH -> List.of(searchFinds("x", "leased", "second", "third"), this::continuesInOrder);
      case STREAM ->
          List.of(streamDelivers("x", "leased", "second", "third"), this::continuesInOrder);
      case FOREIGN_ACCESS -> List.of(this::othersCannotChangeQueue, this::continuesInOrder);
    };
  }

  private void repeatsLeasedEvent() throws Exception {
    lease = queue.take("leased");
  }

  private void continuesInOrder() throws Exception {
    assertThat(queue.take(10, 0).required("events")).isEmpty();
    queue.accept(lease);
    queue.accept(queue.take("second"));
    queue.accept(queue.take("third"));
  }

  private void filtersNewEvents() throws Exception {
    topic.publish(topic.event("y").put("partition", topic.lastPartition()));
    deliversNewEvent();
  }

  private void matchesExpired() throws Exception {
    queue.assertCounts(Map.of("expired", 3));
    assertThat(status().required("blocked_keys")).isEmpty();
  }

  private void clearsAndRedrivesKey() throws Exception {
    assertThat(admin.ok(clearRequest()).required("dead").asInt()).isEqualTo(2);
    admin.ok("POST %s/redrive {'all':true}".formatted(queue.path()));
  }

  private void othersCannotChangeQueue() throws Exception {
    for (Caller other : List.of(server.neighbor(), server.outsider())) {
      other.assertForbidden(clearRequest());
      other.assertForbidden("PATCH %s {'filter':null}".formatted(queue.path()));
    }
  }

  private String clearRequest() throws Exception {
    return "POST %s/clear-key {'key':%s}"
        .formatted(queue.path(), status().at("/blocked_keys/0/key"));
  }

  private JsonNode status() throws Exception {
    return admin.ok("GET " + queue.path());
  }
}
