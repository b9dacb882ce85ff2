package io.ottla.kafka.handler.produce;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.request.OldestBatchTracker.PartitionName;
import io.ottla.kafka.request.RejectedBatchTracker;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceError;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.service.produce.AppendBatches.Batch;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.Appended;
import io.ottla.state.datagroup.CommandResult.Duplicate;
import io.ottla.state.datagroup.CommandResult.NotAppended;
import io.ottla.state.datagroup.CommandResult.Reason;
import io.ottla.state.datagroup.CommandResult.SequenceExists;
import io.ottla.state.datagroup.CommandResult.Unknown;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.limit.StateKind;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.LeaderIdAndEpoch;
import org.apache.kafka.common.message.ProduceResponseData.NodeEndpoint;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;

/**
 * Builds a Produce response, with partitions in request order. The connection's reader thread adds
 * the partitions, and its writer thread completes the response.
 */
final class ProduceResponses {
  /** The first version that returns the current leader with a not-leader error (KIP-951). */
  private static final short LEADER_HINT_VERSION = 10;

  /** Once a response has this many record errors, each further batch reports only one. */
  private static final int MAX_RECORD_ERRORS = 10_000;

  /** The errors that make clients retry a batch that was queued. */
  private static final Set<Errors> RETRIABLE_ERRORS =
      Set.of(Errors.NOT_LEADER_OR_FOLLOWER, Errors.REQUEST_TIMED_OUT, Errors.KAFKA_STORAGE_ERROR);

  private final ListenerBroker broker;
  private final short version;
  private final RejectedBatchTracker rejectedBatches;
  private final ProduceResponseData body = new ProduceResponseData();

  /** The partitions whose batches are queued, in batch order. */
  private final List<QueuedPartition> queued = new ArrayList<>();

  /** The partitions that were rejected with a retriable error before they were queued. */
  private final List<PartitionName> retriedPartitions = new ArrayList<>();

  private List<PartitionProduceResponse> partitionResponses = new ArrayList<>();
  private int recordErrorCount;

  private record QueuedPartition(
      PartitionName name, PartitionProduceResponse response, Errors gapError) {}

  ProduceResponses(Call<ProduceRequestData> call) {
    this.broker = call.broker();
    this.version = call.version();
    this.rejectedBatches = call.client().rejectedBatches();
  }

  void beginTopic(TopicProduceData topic) {
    partitionResponses = new ArrayList<>();
    body.responses()
        .add(
            new TopicProduceResponse()
                .setName(topic.name())
                .setTopicId(topic.topicId())
                .setPartitionResponses(partitionResponses));
  }

  /**
   * Adds a partition whose batch is about to be queued.
   *
   * @param gapError the error to return if the batch has a sequence gap
   */
  void addQueued(PartitionName name, Errors gapError) {
    queued.add(new QueuedPartition(name, addPartition(name.partition()), gapError));
  }

  /** Adds a partition whose batch was rejected before being queued. */
  void addRejected(PartitionName name, ProduceValidation.Rejected rejection) {
    PartitionProduceResponse response = addPartition(name.partition());
    if (rejection.dataGroup().isPresent()) {
      retriedPartitions.add(name);
    }
    setError(response, rejection.error(), rejection.detail());
    response.setRecordErrors(
        rejection.recordIndexes().stream()
            .limit(Math.max(1, MAX_RECORD_ERRORS - recordErrorCount))
            .map(index ->
                new BatchIndexAndErrorMessage()
                    .setBatchIndex(index)
                    .setBatchIndexErrorMessage(rejection.detail()))
            .toList());
    recordErrorCount += response.recordErrors().size();
    rejection
        .dataGroup()
        .flatMap(broker::leaderOf)
        .ifPresent(leader -> addLeaderHint(leader, response));
  }

  private PartitionProduceResponse addPartition(int partition) {
    PartitionProduceResponse response =
        new PartitionProduceResponse().setIndex(partition).setBaseOffset(-1);
    partitionResponses.add(response);
    return response;
  }

  private static void setError(PartitionProduceResponse response, Errors error, String detail) {
    response.setErrorCode(error.code()).setErrorMessage(detail);
  }

  /** Fills in the append results. Both lists are in the order in which the batches were queued. */
  void complete(List<Batch> batches, List<CommandResult> results) {
    retriedPartitions.forEach(rejectedBatches::onRejected);
    for (int i = 0; i < results.size(); i++) {
      Batch batch = batches.get(i);
      PartitionProduceResponse response = queued.get(i).response();
      startOffset(batch).ifPresent(response::setLogStartOffset);
      switch (results.get(i)) {
        case Appended(long baseOffset, long timeMs) ->
            response.setBaseOffset(baseOffset).setLogAppendTimeMs(timeMs);
        case Duplicate(long baseOffset) ->
            response.setBaseOffset(baseOffset).setLogAppendTimeMs(appendTimeMs(batch, baseOffset));
        case SequenceExists _,
            CommandResult.IdsChecked _,
            CommandResult.QueueOutcome _,
            CommandResult.TransactionOutcome _,
            CommandResult.Done _ ->
            throw new IllegalStateException(
                "unexpected result for a batch append: " + results.get(i));
        case NotAppended(Reason reason, String detail) ->
            setError(response, errorOf(reason, batch.topic(), queued.get(i)), detail);
        case CommandResult.OverLimit(var exceeded) -> {
          ServiceError error = broker.cluster().reject(exceeded);
          // Idle producers are evicted at this limit, so the client should retry.
          boolean isTemporary = exceeded.kind() == StateKind.KAFKA_PRODUCER_STATE;
          setError(
              response,
              isTemporary ? Errors.REQUEST_TIMED_OUT : ErrorCodes.of(error.code()),
              error.detail());
        }
        case Unknown(String detail) ->
            setError(
                response,
                broker.isLeaderOf(dataGroup(batch))
                    ? Errors.REQUEST_TIMED_OUT
                    : Errors.NOT_LEADER_OR_FOLLOWER,
                detail);
      }
      if (response.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code()) {
        broker.leaderOf(dataGroup(batch)).ifPresent(leader -> addLeaderHint(leader, response));
      }
      trackRetry(queued.get(i), results.get(i));
    }
  }

  /**
   * Records whether the client will retry the batch, in which case sequence gaps in its later
   * batches are expected. A batch that was itself rejected for a gap is not recorded.
   */
  private void trackRetry(QueuedPartition partition, CommandResult result) {
    Errors error = Errors.forCode(partition.response().errorCode());
    boolean isGap =
        result instanceof NotAppended notAppended && notAppended.reason() == Reason.SEQUENCE_GAP;
    if (error == Errors.NONE) {
      rejectedBatches.onAccepted(partition.name());
    } else if (!isGap && RETRIABLE_ERRORS.contains(error)) {
      rejectedBatches.onRejected(partition.name());
    }
  }

  private static int dataGroup(Batch batch) {
    return batch.topic().groupOfPartition().get(batch.partition());
  }

  /**
   * Returns the log start offset, if the partition's leader is local. After its producer state has
   * expired, the Java client keeps retrying a batch until it receives this offset.
   */
  private Optional<Long> startOffset(Batch batch) {
    return broker
        .cluster()
        .dataGroup(dataGroup(batch))
        .localLeader()
        .flatMap(leader -> leader.reader().offsets(batch.topic().id(), batch.partition()))
        .map(LogOffsets::logStartOffset);
  }

  /**
   * Returns the original log append time of a duplicate batch, if that batch is still on the disk.
   * A publish never waits for the bucket.
   */
  private long appendTimeMs(Batch batch, long baseOffset) {
    Optional<PartitionReader> reader =
        broker
            .cluster()
            .dataGroup(dataGroup(batch))
            .localLeader()
            .map(LeaderReplica::uncommittedReader);
    if (!batch.topic().config().usesLogAppendTime()
        || reader.isEmpty()
        || baseOffset < reader.get().remoteEndOffset(batch.topic().id(), batch.partition())) {
      return RecordBatch.NO_LOG_APPEND_TIME;
    }
    try {
      if (reader.get().read(batch.topic().id(), batch.partition(), baseOffset, 1)
              instanceof PartitionRead.Batches read
          && read.bytes().hasRemaining()) {
        return RecordBatches.iterate(read.bytes()).iterator().next().logAppendTimeMs();
      }
      return RecordBatch.NO_LOG_APPEND_TIME;
    } catch (IOException e) {
      return RecordBatch.NO_LOG_APPEND_TIME; // the append succeeded, and must be reported as such
    }
  }

  private Errors errorOf(Reason reason, Topic topic, QueuedPartition partition) {
    return switch (reason) {
      case NO_LEADER, IDS_NOT_CHECKED, TERM_CHANGED, STALE_PARTITION_COUNT, CLOSED ->
          Errors.NOT_LEADER_OR_FOLLOWER;
      case NO_SUCH_PARTITION ->
          broker.cluster().view().topic(topic.id()).isPresent()
              ? Errors.NOT_LEADER_OR_FOLLOWER
              : Errors.UNKNOWN_TOPIC_OR_PARTITION;
      case OVERLOADED, TIMED_OUT, FAILED -> Errors.REQUEST_TIMED_OUT;
      case DISK_FULL -> Errors.KAFKA_STORAGE_ERROR;
      case TOO_LARGE -> Errors.MESSAGE_TOO_LARGE;
      case INVALID_BATCH, DOES_NOT_APPLY -> Errors.INVALID_RECORD;
      case PRODUCER_EXPIRED, SEQUENCE_TOO_OLD -> Errors.UNKNOWN_PRODUCER_ID;
      case APPENDED_BEFORE -> Errors.DUPLICATE_SEQUENCE_NUMBER;
      case SEQUENCE_GAP ->
          rejectedBatches.consumeExpectedGap(partition.name())
              ? Errors.NOT_LEADER_OR_FOLLOWER
              : partition.gapError();
      case PRODUCER_FENCED -> Errors.INVALID_PRODUCER_EPOCH;
    };
  }

  /** Adds the current leader and its endpoint to the response, if that broker is reachable. */
  private void addLeaderHint(Leadership leader, PartitionProduceResponse response) {
    Optional<BrokerEndpoint> endpoint =
        broker.endpoints().stream()
            .filter(candidate -> candidate.id() == leader.brokerId() && candidate.isRunning())
            .filter(candidate -> candidate.port().isPresent())
            .findFirst();
    if (version < LEADER_HINT_VERSION
        || leader.brokerId() == broker.brokerId()
        || endpoint.isEmpty()) {
      return;
    }
    response.setCurrentLeader(
        new LeaderIdAndEpoch().setLeaderId(leader.brokerId()).setLeaderEpoch((int) leader.term()));
    if (body.nodeEndpoints().find(leader.brokerId()) == null) {
      body.nodeEndpoints()
          .add(
              new NodeEndpoint()
                  .setNodeId(leader.brokerId())
                  .setHost(endpoint.get().host())
                  .setPort(endpoint.get().port().getAsInt()));
    }
  }

  /** Returns the response. Must be called after {@link #complete}. */
  ProduceResponseData body() {
    return body;
  }

  /**
   * Returns the result for {@code acks=0}. As in Kafka, an error is signaled only by closing the
   * connection.
   */
  Response acksZeroResponse() {
    for (TopicProduceResponse topic : body.responses()) {
      for (PartitionProduceResponse partition : topic.partitionResponses()) {
        if (partition.errorCode() != Errors.NONE.code()) {
          return new Response.Close(
              "failed to append a batch with acks=0: " + partition.errorMessage(),
              Errors.forCode(partition.errorCode()));
        }
      }
    }
    return new Response.NoResponse();
  }
}
