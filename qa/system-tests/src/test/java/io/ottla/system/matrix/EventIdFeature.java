package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.assertProblem;
import static io.ottla.system.matrix.MatrixAssertions.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import java.util.List;
import org.junit.jupiter.api.function.Executable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Events with ids. Their keys differ, so that adding partitions moves some of them. */
final class EventIdFeature extends Feature {
  private static final String[] IDS = {"a", "b", "c", "d", "e", "f", "g", "h"};

  private JsonNode originalResponse;
  private List<String> originalUids;

  EventIdFeature(TestTopic topic) {
    super(topic);
  }

  @Override
  void arrange() throws Exception {
    originalResponse = admin.ok(publishRequest(IDS));
    originalUids = uids();
  }

  @Override
  List<Executable> checksAfter(Operation operation) {
    return switch (operation) {
      case RETENTION, DELETE_RECORDS ->
          List.of(this::recognizesRetry, this::eventsStayDeleted, this::storesNewIdOnce);
      case COMPACTION ->
          List.of(this::compactionRemovesEvents, this::recognizesRetry, this::storesNewIdOnce);
      case RECREATE_TOPIC -> List.of(this::storesIdsAgain, this::recognizesRetry);
      case ADD_PARTITIONS,
          RESTORE,
          RESTORE_CLUSTER,
          OFFLOAD,
          RESTART,
          CRASH_AND_REBUILD,
          STATE_LIMITS ->
          List.of(this::recognizesRetry, this::keepsUids, this::storesNewIdOnce);
      case DISK_FULL -> List.of(this::recognizesRetry, this::rejectsNewId, this::keepsUids);
      case SEARCH ->
          List.of(this::recognizesRetry, this::searchShowsSameUids, this::storesNewIdOnce);
      case STREAM ->
          List.of(
              this::recognizesRetry,
              this::storesNewIdOnce,
              streamDelivers("a", "b", "c", "d", "e", "f", "g", "h", "next"));
      case FOREIGN_ACCESS ->
          List.of(
              this::outsiderCannotProbeOrClaimIds, this::recognizesRetry, this::storesNewIdOnce);
    };
  }

  private void recognizesRetry() throws Exception {
    long before = appendedCount();

    JsonNode response = admin.ok(publishRequest(IDS));

    assertThat(response.required("events"))
        .hasSize(IDS.length)
        .allMatch(event -> event.path("repeated").asBoolean(false));
    assertThat(response.findValues("partition"))
        .isEqualTo(originalResponse.findValues("partition"));
    assertThat(response.findValues("offset")).isEqualTo(originalResponse.findValues("offset"));
    assertThat(appendedCount()).isEqualTo(before);
  }

  private void storesNewIdOnce() throws Exception {
    long before = appendedCount();

    admin.ok(publishRequest("next"));
    admin.ok(publishRequest("next"));

    assertThat(appendedCount()).isEqualTo(before + 1);
  }

  private void storesIdsAgain() throws Exception {
    admin.ok(publishRequest(IDS));
    assertThat(uids()).hasSize(IDS.length).doesNotContainAnyElementsOf(originalUids);
  }

  private void keepsUids() throws Exception {
    assertThat(uids()).hasSize(IDS.length).isEqualTo(originalUids);
  }

  private void searchShowsSameUids() throws Exception {
    assertThat(admin.ok("GET /search?topic=" + topic.name()).findValuesAsString("uid"))
        .containsExactlyInAnyOrderElementsOf(originalUids);
  }

  private void eventsStayDeleted() throws Exception {
    assertThat(topic.read()).isEmpty();
  }

  private void compactionRemovesEvents() throws Exception {
    topic.publish(topic.event("replacement").put("key", "a"));
    topic.publish("fills a segment", "starts a segment");

    eventually(() -> assertThat(topic.read()).doesNotContain("a"));
    assertThat(uids()).containsAll(originalUids.subList(1, IDS.length));
  }

  private void rejectsNewId() throws Exception {
    assertProblem(admin.send(publishRequest("next")), 507, "disk_full");
  }

  private void outsiderCannotProbeOrClaimIds() throws Exception {
    server.outsider().assertForbidden(publishRequest(IDS));
    server.outsider().assertForbidden(publishRequest("next"));
    server.outsider().ok("POST /events {'topic':'outside','id':'next','key':'next','value':1}");
  }

  private String publishRequest(String... ids) {
    ObjectNode request = Api.object().put("topic", topic.name());
    ArrayNode events = request.putArray("events");
    for (String id : ids) {
      events.addObject().put("id", id).put("key", id).put("value", id);
    }
    return "POST /events " + request;
  }

  private List<String> uids() throws Exception {
    return topic.events().stream().map(event -> event.required("uid").asString()).toList();
  }

  private long appendedCount() throws Exception {
    return topic
        .describe()
        .required("partition_details")
        .valueStream()
        .mapToLong(partition -> partition.required("end_offset").asLong())
        .sum();
  }
}
