package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.assertProblem;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.state.limit.StateKind;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.function.Executable;
import tools.jackson.databind.JsonNode;

/** A queue with an accepted, a leased, a retrying and a new event. */
final class QueueFeature extends Feature {
  private String lease;

  QueueFeature(TestTopic topic) {
    super(topic);
  }

  @Override
  void arrange() throws Exception {
    queue.create();
    topic.publish("accepted", "leased", "retrying", "new");
    queue.accept(queue.take("accepted"));
    lease = queue.take("leased");
    queue.acknowledge(Api.object().put("release", queue.take("retrying")).put("delay_ms", 0));
  }

  @Override
  long heldOffset() {
    return 1;
  }

  @Override
  List<Executable> checksAfter(Operation operation) {
    return switch (operation) {
      case DELETE_RECORDS -> List.of(this::unfinishedEventsExpired, this::deliversNewEvent);
      case COMPACTION ->
          List.of(this::compactionIsRejected, this::finishesEvents, this::deliversNewEvent);
      case RECREATE_TOPIC -> List.of(this::oldLeaseAcceptsNoNewEvent, this::deliversNewEvent);
      case ADD_PARTITIONS ->
          List.of(this::partitionsCountAgainstLimit, this::finishesEvents, this::deliversNewEvent);
      case RESTORE -> List.of(this::repeatsLeasedEvent, this::deliversNewEvent);
      case RETENTION, RESTORE_CLUSTER, OFFLOAD, RESTART, CRASH_AND_REBUILD, STATE_LIMITS ->
          List.of(this::finishesEvents, this::deliversNewEvent);
      case DISK_FULL -> List.of(this::finishesEvents);
      case SEARCH ->
          List.of(searchFinds("accepted", "leased", "retrying", "new"), this::finishesEvents);
      case STREAM ->
          List.of(streamDelivers("accepted", "leased", "retrying", "new"), this::finishesEvents);
      case FOREIGN_ACCESS -> List.of(this::othersCannotUseQueue, this::finishesEvents);
    };
  }

  private void finishesEvents() throws Exception {
    queue.assertCounts(Map.of("accepted", 1, "in_flight", 1, "retrying", 1, "ready", 1));
    queue.assertDelivers("retrying", "new");
    queue.accept(lease);
    queue.assertCounts(Map.of("accepted", 4));
  }

  private void unfinishedEventsExpired() throws Exception {
    queue.assertCounts(Map.of("accepted", 1, "expired", 3));
  }

  private void oldLeaseAcceptsNoNewEvent() throws Exception {
    topic.publish("first", "same offset");
    queue.accept(queue.take("first"));
    queue.take("same offset");

    JsonNode response = admin.ok("POST %s/ack {'accept':'%s'}".formatted(queue.path(), lease));

    assertThat(response.required("lost")).hasSize(1);
    queue.assertCounts(Map.of("accepted", 1, "in_flight", 1, "expired", 3));
  }

  private void partitionsCountAgainstLimit() throws Exception {
    int partitions = 500;
    long limit = server.usage(StateKind.QUEUE_PARTITIONS).getFirst().required("limit").asLong();
    for (int i = 0; i < limit / partitions; i++) {
      admin.ok(
          "POST /queue {'name':'%s-%d','topics':['%s']}".formatted(queue.name(), i, topic.name()));
    }

    assertProblem(topic.alter("{'partitions':%d}".formatted(partitions)), 429, "too_many_queues");
  }

  private void repeatsLeasedEvent() throws Exception {
    JsonNode response = topic.lastChange().body();
    assertThat(response.required("restored_queues").toString()).contains(queue.name());
    assertThat(response.path("missing_queues")).isEmpty();
    assertThat(topic.read()).containsExactly("accepted", "leased", "retrying", "new");
    queue.assertCounts(Map.of("accepted", 1, "retrying", 1, "ready", 2));
    queue.assertDelivers("leased", "retrying", "new");
  }

  private void othersCannotUseQueue() throws Exception {
    var join =
        new ShareGroupHeartbeatRequestData()
            .setGroupId(queue.name())
            .setMemberId("member")
            .setSubscribedTopicNames(List.of("outside"));
    for (Caller other : List.of(server.neighbor(), server.outsider())) {
      other.assertForbidden("POST %s/take {}".formatted(queue.path()));
      other.assertForbidden("POST %s/ack {'accept':'%s'}".formatted(queue.path(), lease));
      other.assertForbidden("PATCH %s {'topics':['outside']}".formatted(queue.path()));
      other.assertForbidden("DELETE " + queue.path());
      try (RawKafkaClient kafka = other.connectToBroker(1)) {
        assertThat(kafka.errors(1, join)).containsExactly(Errors.GROUP_AUTHORIZATION_FAILED);
      }
    }
    assertThat(admin.ok("GET " + queue.path()).required("topics")).hasSize(1);
  }
}
