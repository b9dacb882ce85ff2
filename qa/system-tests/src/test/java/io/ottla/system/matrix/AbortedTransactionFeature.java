package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.function.Executable;

/**
 * Two aborted Kafka transactions, each after a committed event with the same key. The queue has
 * passed the first, but has not reached the second, which is at the end of the log.
 */
final class AbortedTransactionFeature extends KafkaTransactionFeature {
  AbortedTransactionFeature(TestTopic topic) {
    super(topic);
  }

  @Override
  void arrange() throws Exception {
    queue.create();
    producer.initTransactions();
    topic.publish("old");
    abortTwoRecords();
    topic.publish("current");
    queue.accept(queue.take("old"));
    queue.accept(queue.take("current"));
    topic.publish("latest");
    abortTwoRecords();
  }

  @Override
  long heldOffset() {
    return 4;
  }

  @Override
  List<Executable> checksAfter(Operation operation) {
    return switch (operation) {
      case RETENTION ->
          List.of(
              () -> assertReadable("latest"), this::queueSkipsRecords, this::runsNewTransactions);
      case DELETE_RECORDS ->
          List.of(
              this::onlyCommittedEventExpired,
              this::runsNewTransactions,
              () -> assertReadable("next"));
      case COMPACTION -> List.of(this::abortedRecordsReplaceNoValue);
      case RECREATE_TOPIC ->
          List.of(this::abortedOffsetsAreReadableAgain, this::runsNewTransactions);
      case RESTORE ->
          List.of(this::readersSkipRecords, this::queueSkipsRecords, this::runsNewTransactions);
      case RESTORE_CLUSTER ->
          List.of(
              producer::beginTransaction,
              this::producerIsFenced,
              this::readersSkipRecords,
              this::queueSkipsRecords,
              this::runsNewTransactions);
      case ADD_PARTITIONS, OFFLOAD, RESTART, CRASH_AND_REBUILD, STATE_LIMITS ->
          List.of(this::readersSkipRecords, this::queueSkipsRecords, this::runsNewTransactions);
      case DISK_FULL -> List.of(this::readersSkipRecords, this::queueSkipsRecords);
      case SEARCH ->
          List.of(
              this::queueSkipsRecords,
              this::runsNewTransactions,
              searchFinds("old", "current", "latest", "next"));
      case STREAM ->
          List.of(
              this::queueSkipsRecords,
              this::runsNewTransactions,
              streamDelivers("old", "current", "latest", "next"));
      case FOREIGN_ACCESS ->
          List.of(
              this::neighborCannotFenceProducer,
              this::queueSkipsRecords,
              this::runsNewTransactions);
    };
  }

  private void readersSkipRecords() throws Exception {
    assertReadable("old", "current", "latest");
  }

  private void queueSkipsRecords() throws Exception {
    queue.assertDelivers("latest");
    eventually(() -> queue.assertCounts(Map.of("accepted", 3, "aborted", 4)));
  }

  private void onlyCommittedEventExpired() throws Exception {
    queue.assertCounts(Map.of("accepted", 2, "aborted", 4, "expired", 1));
  }

  private void abortedRecordsReplaceNoValue() throws Exception {
    eventually(() -> assertThat(topic.read()).doesNotContain("old", "current"));
    assertReadable("latest");
  }

  private void abortedOffsetsAreReadableAgain() throws Exception {
    producer.beginTransaction();
    send(topic, 0, "first");
    send(topic, 0, "second");
    producer.commitTransaction();

    queue.assertDelivers("first", "second");
    assertReadable("first", "second");
  }

  private void abortTwoRecords() throws Exception {
    producer.beginTransaction();
    send(topic, 0, "aborted");
    send(topic, 0, "aborted");
    producer.abortTransaction();
    awaitStable(topic);
  }
}
