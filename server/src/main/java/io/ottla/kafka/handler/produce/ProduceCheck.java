package io.ottla.kafka.handler.produce;

import io.ottla.kafka.handler.transaction.TransactionErrors;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.wire.Records;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.produce.AppendBatches;
import io.ottla.service.produce.AppendBatches.Batch;
import io.ottla.service.transaction.KafkaTransactions.WritePermit;
import io.ottla.state.metadata.Topic;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.storage.record.BatchValidationResult;
import io.ottla.storage.record.BatchValidationResult.Reason;
import io.ottla.storage.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.Errors;

/** Checks the partitions of one request and their batches. Used by the request's thread. */
final class ProduceCheck {
  /** The first version that names topics by their ids. */
  private static final short TOPIC_IDS = 13;

  /** The first version whose clients may send zstd. */
  private static final short ZSTD = 7;

  /** The first version whose batches may begin a transaction (KIP-890). */
  private static final short BEGINS = 12;

  private final Call<ProduceRequestData> call;
  private final ListenerBroker seat;
  private final AppendBatches append;
  private final short version;
  private final Map<GroupWriter, ServiceResult<WritePermit>> leaves = new HashMap<>();

  private record GroupWriter(int dataGroup, ProducerKey producer) {}

  /** The topic whose partitions are checked, or the reason why none of them can be written to. */
  private ServiceResult<Topic> topic =
      ServiceResult.rejected(ErrorCode.TOPIC_NOT_FOUND, "no topic is named");

  ProduceCheck(Call<ProduceRequestData> call) {
    this.call = call;
    this.seat = call.seat();
    this.append = call.useCases().appendBatches(call.rights());
    this.version = call.version();
  }

  /** Begins with the partitions of a topic. */
  void beginTopic(TopicProduceData asked) {
    topic = find(asked);
  }

  /** Checks whether this broker takes a batch for the partition, and the batch itself. */
  Checked check(PartitionProduceData partition) {
    return switch (topic) {
      case ServiceResult.Rejected<Topic>(ServiceError refusal) ->
          new Checked.Refused(errorOf(refusal.code()), refusal.detail());
      case ServiceResult.Ok<Topic>(Topic found) -> check(found, partition);
    };
  }

  private ServiceResult<Topic> find(TopicProduceData asked) {
    if (version < TOPIC_IDS) {
      return append.writableTopic(seat.cluster(), asked.name());
    }
    UUID id =
        new UUID(
            asked.topicId().getMostSignificantBits(), asked.topicId().getLeastSignificantBits());
    return append.writableTopic(seat.cluster(), id);
  }

  private Errors errorOf(ErrorCode code) {
    return switch (code) {
      case TOPIC_NOT_FOUND ->
          version < TOPIC_IDS ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.UNKNOWN_TOPIC_ID;
      case NOT_READY -> Errors.NOT_LEADER_OR_FOLLOWER;
      default -> ErrorCodes.of(code);
    };
  }

  private Checked check(Topic found, PartitionProduceData partition) {
    int number = partition.index();
    if (!found.hasPartition(number)) {
      return new Checked.Refused(
          Errors.UNKNOWN_TOPIC_OR_PARTITION,
          "topic %s has no partition %d".formatted(found.name(), number));
    }
    int dataGroup = found.groupOfPartition().get(number);
    if (!seat.leads(dataGroup)) {
      return new Checked.Refused(
          Errors.NOT_LEADER_OR_FOLLOWER,
          "broker %d does not lead the partition".formatted(seat.brokerId()),
          List.of(),
          Optional.of(dataGroup));
    }
    ByteBuffer bytes = Records.of(partition);
    return switch (append.validate(found, bytes, version >= ZSTD)) {
      case BatchValidationResult.Valid sound when bytes != null ->
          inTransaction(new Batch(found, number, bytes, sound), dataGroup);
      case BatchValidationResult.Valid _ ->
          throw new IllegalStateException("no batch cannot be sound");
      case BatchValidationResult.Invalid(
              Reason fault,
              List<Integer> recordIndexes,
              String detail) ->
          new Checked.Refused(errorOf(fault), detail, recordIndexes, Optional.empty());
    };
  }

  /**
   * Gives a batch the number of its transaction, if it has one. This may take a round at the
   * transaction's home.
   */
  private Checked inTransaction(Batch batch, int dataGroup) {
    String id = call.body().transactionalId();
    RecordBatch header = batch.header();
    if (header.isTransactional() != (id != null)) {
      return new Checked.Refused(
          Errors.INVALID_TXN_STATE,
          "only the batches of a request with a transactional id are transactional, and all of"
              + " them");
    }
    if (id == null) {
      return new Checked.Sound(batch);
    }
    ServiceResult<WritePermit> leave =
        leaves.computeIfAbsent(
            new GroupWriter(
                dataGroup, new ProducerKey(header.producerId(), header.producerEpoch())),
            writer ->
                call.useCases()
                    .kafkaTransactions(call.rights())
                    .acquireWritePermit(
                        seat.cluster(), id, writer.producer(), dataGroup, version >= BEGINS));
    Errors error = TransactionErrors.ofWrite(leave, Errors.NOT_ENOUGH_REPLICAS);
    return error == Errors.NONE && leave instanceof ServiceResult.Ok<WritePermit>(WritePermit given)
        ? new Checked.Sound(batch.inTransaction(given.transactionNumber()))
        : new Checked.Refused(
            error,
            error.message(),
            List.of(),
            Optional.of(dataGroup).filter(_ -> error == Errors.NOT_ENOUGH_REPLICAS));
  }

  private static Errors errorOf(Reason fault) {
    return switch (fault) {
      case MALFORMED, KEY_MISSING -> Errors.INVALID_RECORD;
      case CHECKSUM_MISMATCH -> Errors.CORRUPT_MESSAGE;
      case TOO_LARGE -> Errors.MESSAGE_TOO_LARGE;
      case UNSUPPORTED_COMPRESSION -> Errors.UNSUPPORTED_COMPRESSION_TYPE;

      case INVALID_TIMESTAMP -> Errors.INVALID_TIMESTAMP;
    };
  }
}
