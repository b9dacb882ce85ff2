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
import io.ottla.service.produce.SchemaBudget;
import io.ottla.service.transaction.KafkaTransactions;
import io.ottla.service.transaction.KafkaTransactions.WritePermit;
import io.ottla.state.metadata.Topic;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.storage.record.BatchValidationResult;
import io.ottla.storage.record.BatchValidationResult.Reason;
import io.ottla.storage.record.BatchValidator;
import io.ottla.storage.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Validates the partitions and batches of one Produce request. Used by the connection's reader
 * thread.
 */
final class ProduceValidator {
  /** The first version that identifies topics by id. */
  private static final short TOPIC_ID_VERSION = 13;

  /** The first version that allows zstd compression. */
  private static final short ZSTD_VERSION = 7;

  /** The first version in which a batch can begin a transaction implicitly (KIP-890). */
  private static final short IMPLICIT_BEGIN_VERSION = 12;

  /** The first version that supports {@code TRANSACTION_ABORTABLE}. */
  private static final short ABORTABLE_VERSION = 11;

  private final Call<ProduceRequestData> call;
  private final ListenerBroker broker;
  private final AppendBatches appendService;
  private final short version;
  private final SchemaBudget schemaBudget = new SchemaBudget();
  private final Map<GroupWriter, ServiceResult<WritePermit>> writePermits = new HashMap<>();

  /** The number of due time ranges in the batches admitted so far. */
  private int delayCount;

  private record GroupWriter(int dataGroup, ProducerKey producer) {}

  /** The topic being validated, or the error that applies to all of its partitions. */
  private ServiceResult<Topic> currentTopic =
      ServiceResult.rejected(ServiceError.of(ErrorCode.TOPIC_NOT_FOUND, "no topic was specified"));

  ProduceValidator(Call<ProduceRequestData> call) {
    this.call = call;
    this.broker = call.broker();
    this.appendService = call.services().appendBatches(call.permissions());
    this.version = call.version();
  }

  /** Selects the topic whose partitions are validated next. */
  void beginTopic(TopicProduceData topicData) {
    currentTopic = ServiceResult.of(() -> findTopic(topicData));
  }

  /** Validates that this broker accepts writes for the partition, and then validates the batch. */
  ProduceValidation validate(PartitionProduceData partition) {
    return switch (currentTopic) {
      case ServiceResult.Rejected<Topic>(ServiceError error) ->
          new ProduceValidation.Rejected(errorOf(error.code()), error.detail());
      case ServiceResult.Ok<Topic>(Topic topic) -> validate(topic, partition);
    };
  }

  private Topic findTopic(TopicProduceData topicData) {
    if (version < TOPIC_ID_VERSION) {
      return appendService.writableTopic(broker.cluster(), topicData.name());
    }
    UUID id =
        new UUID(
            topicData.topicId().getMostSignificantBits(),
            topicData.topicId().getLeastSignificantBits());
    return appendService.writableTopic(broker.cluster(), id);
  }

  private Errors errorOf(ErrorCode code) {
    return switch (code) {
      case TOPIC_NOT_FOUND ->
          version < TOPIC_ID_VERSION ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.UNKNOWN_TOPIC_ID;
      case NOT_READY -> Errors.NOT_LEADER_OR_FOLLOWER;
      default -> ErrorCodes.of(code);
    };
  }

  private ProduceValidation validate(Topic topic, PartitionProduceData partition) {
    int index = partition.index();
    if (!topic.hasPartition(index)) {
      return new ProduceValidation.Rejected(
          Errors.UNKNOWN_TOPIC_OR_PARTITION,
          "topic %s has no partition %d".formatted(topic.name(), index));
    }
    int dataGroup = topic.groupOfPartition().get(index);
    if (!broker.isLeaderOf(dataGroup)) {
      return new ProduceValidation.Rejected(
          Errors.NOT_LEADER_OR_FOLLOWER,
          "broker %d is not the leader of the partition".formatted(broker.brokerId()),
          List.of(),
          Optional.of(dataGroup));
    }
    OptionalInt skippedBytes = Records.skippedBytes(partition);
    if (skippedBytes.isPresent()) {
      return skippedBytes.getAsInt() > RecordBatch.MAX_BYTES
          ? new ProduceValidation.Rejected(
              Errors.MESSAGE_TOO_LARGE,
              "the batch of %d bytes is too large".formatted(skippedBytes.getAsInt()))
          : notAppended("the request took more than half of its timeout", dataGroup);
    }
    ByteBuffer bytes = Records.of(partition);
    return switch (appendService.validate(
        broker.cluster(), topic, bytes, version >= ZSTD_VERSION, schemaBudget)) {
      case BatchValidationResult.Valid valid when bytes != null ->
          admit(new Batch(topic, index, bytes, valid), dataGroup);
      case BatchValidationResult.Valid _ ->
          throw new IllegalStateException("a missing batch passed validation");
      case BatchValidationResult.Rewritten(ByteBuffer rewritten, var valid) ->
          call.budget().tryReserve(rewritten.remaining())
              ? admit(new Batch(topic, index, rewritten, valid), dataGroup)
              : notAppended("the broker is short of memory", dataGroup);
      case BatchValidationResult.Invalid(
              Reason reason,
              List<Integer> recordIndexes,
              String detail) ->
          new ProduceValidation.Rejected(
              errorOf(reason),
              detail,
              recordIndexes,
              Optional.of(dataGroup).filter(_ -> reason == Reason.SCHEMAS_UNAVAILABLE));
    };
  }

  /** Returns an error after which clients retry the batch, and know that it was not stored. */
  private static ProduceValidation notAppended(String reason, int dataGroup) {
    return new ProduceValidation.Rejected(
        Errors.NOT_ENOUGH_REPLICAS,
        reason + "; the batch was not appended",
        List.of(),
        Optional.of(dataGroup));
  }

  /** Admits a valid batch, unless the request as a whole would have too many due times. */
  private ProduceValidation admit(Batch batch, int dataGroup) {
    int newDelayCount = delayCount + batch.validation().delays().size();
    if (newDelayCount > BatchValidator.MAX_DELAYS) {
      return new ProduceValidation.Rejected(
          Errors.MESSAGE_TOO_LARGE,
          "the request has more than %d due times".formatted(BatchValidator.MAX_DELAYS));
    }
    delayCount = newDelayCount;
    return attachTransaction(batch, dataGroup);
  }

  /**
   * Tags a transactional batch with its transaction number. May block on a proposal at the
   * transaction coordinator.
   */
  private ProduceValidation attachTransaction(Batch batch, int dataGroup) {
    String transactionalId = call.body().transactionalId();
    RecordBatch header = batch.header();
    if (!header.isTransactional()) {
      return appendService.allowsProducerId(header.producerId())
          ? new ProduceValidation.Valid(batch)
          : new ProduceValidation.Rejected(
              Errors.CLUSTER_AUTHORIZATION_FAILED,
              "the producer id was not issued to this principal");
    }
    if (transactionalId == null) {
      return new ProduceValidation.Rejected(
          Errors.INVALID_TXN_STATE, "a transactional batch requires a transactional id");
    }
    var producer = new ProducerKey(header.producerId(), header.producerEpoch());
    ServiceResult<WritePermit> permitResult =
        writePermits.computeIfAbsent(
            new GroupWriter(dataGroup, producer),
            writer -> ServiceResult.of(() -> acquirePermit(transactionalId, writer)));
    Errors error =
        TransactionErrors.ofWrite(
            permitResult, Errors.NOT_ENOUGH_REPLICAS, version >= ABORTABLE_VERSION);
    return error == Errors.NONE
        ? new ProduceValidation.Valid(
            batch.inTransaction(permitResult.orThrow().transactionNumber()))
        : new ProduceValidation.Rejected(
            error,
            error.message(),
            List.of(),
            Optional.of(dataGroup).filter(_ -> error == Errors.NOT_ENOUGH_REPLICAS));
  }

  private WritePermit acquirePermit(String transactionalId, GroupWriter writer) {
    KafkaTransactions service = call.services().kafkaTransactions(call.permissions());
    boolean mayBegin = version >= IMPLICIT_BEGIN_VERSION;
    return service.acquireWritePermit(
        broker.cluster(), transactionalId, writer.producer(), writer.dataGroup(), mayBegin);
  }

  private static Errors errorOf(Reason reason) {
    return switch (reason) {
      case MALFORMED, KEY_MISSING, INVALID_DUE_TIME, SCHEMA_VIOLATION -> Errors.INVALID_RECORD;
      case SCHEMAS_UNAVAILABLE -> Errors.NOT_LEADER_OR_FOLLOWER;
      case CHECKSUM_MISMATCH -> Errors.CORRUPT_MESSAGE;
      case TOO_LARGE -> Errors.MESSAGE_TOO_LARGE;
      case UNSUPPORTED_COMPRESSION -> Errors.UNSUPPORTED_COMPRESSION_TYPE;

      case INVALID_TIMESTAMP -> Errors.INVALID_TIMESTAMP;
    };
  }
}
