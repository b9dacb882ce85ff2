package io.ottla.system.matrix;

import static io.ottla.system.matrix.MatrixAssertions.assertProblem;
import static io.ottla.system.matrix.MatrixAssertions.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.function.Executable;

/**
 * An open Kafka transaction with records in two topics and a pending offset commit. The topic holds
 * two processed events, the transaction's record, and an event that is blocked behind it.
 */
final class OpenTransactionFeature extends KafkaTransactionFeature {
  private TestTopic output;
  private Map<TopicPartition, OffsetAndMetadata> offsets;

  OpenTransactionFeature(TestTopic topic) {
    super(topic);
  }

  @Override
  void arrange() throws Exception {
    output = topic.createOutput();
    offsets = Map.of(new TopicPartition(output.name(), 0), new OffsetAndMetadata(1));
    queue.create();
    topic.publish("old", "stable");
    queue.assertDelivers("old", "stable");
    producer.initTransactions();
    producer.beginTransaction();
    send(topic, 0, "open");
    send(output, 0, "open");
    producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
    topic.publish("blocked");
  }

  @Override
  List<Executable> checksAfter(Operation operation) {
    return switch (operation) {
      case RETENTION -> List.of(this::retentionStopsAtTransaction, this::runsNewTransactions);
      case COMPACTION -> List.of(this::compactionStopsAtTransaction);
      case DELETE_RECORDS ->
          List.of(this::deletionSucceedsOnlyAfterCommit, this::runsNewTransactions);
      case RECREATE_TOPIC ->
          List.of(
              this::deliversNewEvent,
              this::commit,
              () -> assertReadable("next"),
              this::runsNewTransactions);
      case ADD_PARTITIONS ->
          List.of(this::deliversNewEvent, this::commitUnblocksReaders, this::runsNewTransactions);
      case RESTORE, RESTORE_CLUSTER ->
          List.of(this::isAborted, this::producerIsFenced, this::runsNewTransactions);
      case OFFLOAD, RESTART, CRASH_AND_REBUILD ->
          List.of(this::commitUnblocksReaders, this::runsNewTransactions);
      case DISK_FULL -> List.of(this::commitUnblocksReaders);
      case SEARCH ->
          List.of(
              searchFinds("old", "stable"),
              this::blockedJobIsNotReportedAsMissing,
              this::commit,
              searchFinds("old", "stable", "open", "blocked"));
      case STREAM ->
          List.of(producer::abortTransaction, streamDelivers("old", "stable", "blocked"));
      case FOREIGN_ACCESS ->
          List.of(
              this::neighborCannotFenceProducer,
              this::neighborCannotWriteIntoTransaction,
              this::commitUnblocksReaders);
      case STATE_LIMITS ->
          List.of(
              this::addsPendingOffset,
              this::commitUnblocksReaders,
              this::runsNewTransactions,
              this::newIdempotentProducerWorks);
    };
  }

  /** Commits, and checks the parts of the transaction that are outside the topic. */
  private void commit() throws Exception {
    assertThat(output.read()).isEmpty();

    producer.commitTransaction();
    awaitStable(topic);
    awaitStable(output);

    assertThat(output.read()).containsExactly("open");
    var committed = consumer.committed(offsets.keySet());
    offsets.forEach((partition, sent) ->
        assertThat(committed.get(partition).offset()).isEqualTo(sent.offset()));
  }

  private void commitUnblocksReaders() throws Exception {
    assertReadable("old", "stable");
    queue.assertDelivers();

    commit();

    assertReadable("old", "stable", "open", "blocked");
    queue.assertDelivers("open", "blocked");
  }

  private void blockedJobIsNotReportedAsMissing() throws Exception {
    String cancel =
        "POST %s/cancel {'topic':'%s','partition':0,'offset':3}"
            .formatted(queue.path(), topic.name());
    assertProblem(admin.send(cancel), 409, "transaction_open");
  }

  private void retentionStopsAtTransaction() throws Exception {
    send(topic, 0, "second half");
    commit();

    assertReadable("open", "blocked", "second half");
    queue.assertDelivers("open", "blocked", "second half");
  }

  private void compactionStopsAtTransaction() throws Exception {
    eventually(() -> assertThat(topic.read()).doesNotContain("old"));
    assertReadable("stable");

    commit();

    // Compaction runs again only when at least half of the log is new.
    topic.publish("newer", "newest");
    eventually(() -> assertThat(topic.read()).doesNotContain("stable", "open").endsWith("newest"));
  }

  private void deletionSucceedsOnlyAfterCommit() throws Exception {
    assertProblem(topic.lastChange(), 409, "transaction_open");
    commitUnblocksReaders();

    topic.deleteEvents().expect(200);

    assertReadable();
  }

  private void isAborted() throws Exception {
    awaitStable(topic);
    awaitStable(output);
    assertReadable("old", "stable", "blocked");
    assertThat(output.read()).isEmpty();
    assertThat(consumer.committed(offsets.keySet()).values()).allMatch(Objects::isNull);
    queue.assertDelivers("blocked");
  }

  private void addsPendingOffset() {
    offsets = Map.of(new TopicPartition(topic.name(), 0), new OffsetAndMetadata(2));
    producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
  }

  private void newIdempotentProducerWorks() throws Exception {
    try (var idempotent =
        new KafkaProducer<>(
            admin.kafkaConfig(Map.of()), new StringSerializer(), new StringSerializer())) {
      idempotent.send(new ProducerRecord<>(topic.name(), "\"idempotent\"")).get();
    }
    queue.assertDelivers("idempotent");
  }

  /**
   * Sends the transaction's producer id and next sequence under the neighbor's transactional id.
   */
  private void neighborCannotWriteIntoTransaction() throws Exception {
    int leader = topic.describe().requiredAt("/partition_details/0/leader").asInt();
    try (RawKafkaClient owner = admin.connectToBroker(server.coordinatorOf(topic.name()));
        RawKafkaClient neighbor = server.neighbor().connectToBroker(leader)) {
      var describe =
          new DescribeTransactionsRequestData().setTransactionalIds(List.of(topic.name()));
      var transaction =
          ((DescribeTransactionsResponseData) owner.send(0, describe).data())
              .transactionStates()
              .getFirst();
      assertThat(transaction.transactionState()).isEqualTo("Ongoing");
      MemoryRecords records =
          MemoryRecords.withTransactionalRecords(
              Compression.NONE,
              transaction.producerId(),
              transaction.producerEpoch(),
              1,
              new SimpleRecord(System.currentTimeMillis(), "\"forged\"".getBytes(UTF_8)));
      var request =
          new ProduceRequestData()
              .setTransactionalId("neighbor-forger")
              .setAcks((short) -1)
              .setTimeoutMs(30_000);
      var partition = new ProduceRequestData.PartitionProduceData().setRecords(records);
      request
          .topicData()
          .add(
              new ProduceRequestData.TopicProduceData()
                  .setName(topic.name())
                  .setPartitionData(List.of(partition)));
      try (RawKafkaClient coordinator =
          server.neighbor().connectToBroker(server.coordinatorOf(request.transactionalId()))) {
        assertThat(coordinator.initProducerId(request.transactionalId()).errorCode()).isZero();
      }

      assertThat(neighbor.errors(9, request))
          .singleElement()
          .isIn(Errors.INVALID_PRODUCER_ID_MAPPING, Errors.INVALID_PRODUCER_EPOCH);
    }
  }
}
