package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.assertProblem;
import static io.ottla.system.matrix.MatrixAssertions.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api.Reply;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.function.Executable;
import tools.jackson.databind.JsonNode;

/**
 * Three committed HTTP transactions, identified by an idempotency key, a sequence and a lease. Two
 * more are yet to be sent: one for a leased event of the topic, and one for a poll's cursor.
 */
final class HttpTransactionFeature extends Feature {
  private TestTopic output;
  private long producerId;
  private String acceptedLease;
  private String heldLease;
  private JsonNode poll;

  HttpTransactionFeature(TestTopic topic) {
    super(topic);
  }

  @Override
  void arrange() throws Exception {
    output = topic.createOutput();
    queue.create();
    producerId = admin.ok("POST /producer {'name':'outbox'}").required("producer_id").asLong();
    sendWithKey(admin, "keyed").expect(201);
    admin.send(withSequence(1, "sequenced")).expect(201);
    acceptedLease = queue.take("keyed");
    admin.send(withLease(acceptedLease, "result")).expect(201);
    heldLease = queue.take("sequenced");
    poll =
        admin.ok(
            "GET /events?topic=%s&group=%s-group&auto_commit=false&wait_ms=20000"
                .formatted(topic.name(), topic.name()));
  }

  @Override
  void allowCompaction() throws Exception {
    queue.delete();
  }

  @Override
  long heldOffset() {
    return 1;
  }

  @Override
  List<Executable> checksAfter(Operation operation) {
    return switch (operation) {
      case RETENTION ->
          List.of(
              this::recognizesAcceptedLease,
              this::recognizesRetries,
              this::commitsHeldLease,
              this::commitsNextSequence);
      case DELETE_RECORDS ->
          List.of(
              this::recognizesAcceptedLease,
              this::leaseIsLost,
              this::recognizesRetries,
              this::commitsNextSequence);
      case COMPACTION ->
          List.of(this::compactionRemovesEvent, this::recognizesRetries, this::commitsNextSequence);
      case RECREATE_TOPIC ->
          List.of(
              this::leaseIsLost,
              this::cursorIsStale,
              this::recognizesRetries,
              this::commitsNextSequence);
      case RESTORE -> checksAfterTopicRestore();
      case RESTORE_CLUSTER -> checksAfterClusterRestore();
      case ADD_PARTITIONS, OFFLOAD, RESTART, CRASH_AND_REBUILD, STATE_LIMITS ->
          List.of(
              this::keepsEvents,
              this::recognizesAcceptedLease,
              this::recognizesRetries,
              this::commitsHeldLease,
              this::commitsNextSequence);
      case DISK_FULL ->
          List.of(
              this::rejectsNewTransaction,
              this::recognizesAcceptedLease,
              this::recognizesRetries,
              this::keepsEvents);
      case SEARCH ->
          List.of(
              this::recognizesRetries,
              this::commitsNextSequence,
              searchFinds("keyed", "sequenced", "next"));
      case STREAM ->
          List.of(
              this::recognizesRetries,
              this::commitsNextSequence,
              streamDelivers("keyed", "sequenced", "next"));
      case FOREIGN_ACCESS ->
          List.of(
              this::othersCannotInterfere,
              this::recognizesRetries,
              this::commitsHeldLease,
              this::commitsNextSequence);
    };
  }

  private List<Executable> checksAfterTopicRestore() {
    return List.of(
        this::keepsEvents,
        this::leaseIsLost,
        this::cursorIsStale,
        this::recognizesRetries,
        this::commitsNextSequence);
  }

  private List<Executable> checksAfterClusterRestore() {
    return List.of(
        this::keepsEvents,
        this::cursorIsFenced,
        this::recognizesAcceptedLease,
        this::recognizesRetries,
        this::commitsHeldLease,
        this::commitsNextSequence);
  }

  private void keepsEvents() throws Exception {
    assertThat(topic.read()).containsExactly("keyed", "sequenced");
  }

  private void recognizesRetries() throws Exception {
    long endOffset = topic.offset("end_offset");

    List<Reply> replies =
        List.of(sendWithKey(admin, "keyed"), admin.send(withSequence(1, "sequenced")));

    assertThat(replies).allMatch(reply -> reply.body().path("repeated").asBoolean(false));
    assertThat(topic.offset("end_offset")).isEqualTo(endOffset);
    assertThat(output.read()).containsExactly("keyed", "sequenced", "result");
  }

  private void recognizesAcceptedLease() throws Exception {
    assertThat(admin.ok(withLease(acceptedLease, "result")).path("repeated").asBoolean()).isTrue();
  }

  private void commitsHeldLease() throws Exception {
    admin.send(withLease(heldLease, "second result")).expect(201);
    assertThat(output.read()).endsWith("second result");
    queue.assertCounts(Map.of("accepted", 2));
  }

  private void commitsNextSequence() throws Exception {
    admin.send(withSequence(2, "next")).expect(201);
    assertThat(topic.search()).containsOnlyOnce("next");
    assertThat(output.read()).endsWith("next");
  }

  private void leaseIsLost() throws Exception {
    assertProblem(admin.send(withLease(heldLease, "second result")), 409, "lease_lost");
  }

  private void cursorIsFenced() throws Exception {
    assertProblem(admin.send(withCursor()), 409, "not_assigned");
  }

  private void cursorIsStale() throws Exception {
    assertProblem(admin.send(withCursor()), 409, "stale_cursor");
  }

  private void compactionRemovesEvent() throws Exception {
    topic.publish(topic.event("other key").put("key", "other"));
    eventually(() -> assertThat(topic.read()).containsExactly("sequenced", "other key"));
  }

  private void rejectsNewTransaction() throws Exception {
    assertProblem(admin.send(withLease(heldLease, "second result")), 507, "disk_full");
    queue.assertCounts(Map.of("accepted", 1, "in_flight", 1));
  }

  private void othersCannotInterfere() throws Exception {
    server.neighbor().assertForbidden(withSequence(2, "forged"));
    server.neighbor().assertForbidden(withLease(heldLease, "forged"));
    server.neighbor().assertForbidden(withCursor());
    assertProblem(sendWithKey(server.outsider(), "keyed"), 403, "forbidden");
    // Each owner has its own idempotency keys.
    server
        .outsider()
        .ok(
            "POST /transaction {'events':[{'topic':'outside','value':1}]}",
            "Idempotency-Key",
            topic.name());
  }

  private Reply sendWithKey(Caller caller, String value) throws Exception {
    return caller.send(
        "POST /transaction {'events':%s}".formatted(inBothTopics(value)),
        "Idempotency-Key",
        topic.name());
  }

  private String withSequence(int sequence, String value) {
    return "POST /transaction {'producer_id':%d,'sequence':%d,'events':%s}"
        .formatted(producerId, sequence, inBothTopics(value));
  }

  private String withLease(String lease, String value) {
    return "POST /transaction {'queue':'%s','accept':'%s','events':[%s]}"
        .formatted(queue.name(), lease, output.event(value));
  }

  private String withCursor() {
    return "POST /transaction {'consumer_id':%s,'cursor':%s,'events':[%s]}"
        .formatted(poll.required("consumer_id"), poll.required("cursor"), output.event("copy"));
  }

  /** The server chooses the partition, so that its choice can change when partitions are added. */
  private String inBothTopics(String value) {
    return "[%s,%s]".formatted(topic.event(value).without("partition"), output.event(value));
  }
}
