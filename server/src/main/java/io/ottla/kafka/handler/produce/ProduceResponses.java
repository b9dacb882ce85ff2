package io.ottla.kafka.handler.produce;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.kafka.request.OldestBatches.PartitionName;
import io.ottla.kafka.request.RefusedBatches;
import io.ottla.kafka.request.Response;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.service.produce.AppendBatches.Batch;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.CommandResult.Appended;
import io.ottla.state.partition.CommandResult.Duplicate;
import io.ottla.state.partition.CommandResult.NotAppended;
import io.ottla.state.partition.CommandResult.Reason;
import io.ottla.state.partition.CommandResult.SequenceExists;
import io.ottla.state.partition.CommandResult.Unknown;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.PartitionReader.Range;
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
 * Writes the answer to a request to produce, with its partitions in the order of the request. The
 * request's thread begins it, and the thread that writes answers completes it.
 */
final class ProduceResponses {
  /** The first version that names the leader to a client that has asked another broker. */
  private static final short LEADERS = 10;

  /** The number of named records in an answer after which each batch names only one. */
  private static final int MOST_BLAMED = 10_000;

  /** The errors of a queued batch after which clients send it again. */
  private static final Set<Errors> SEND_AGAIN =
      Set.of(Errors.NOT_LEADER_OR_FOLLOWER, Errors.REQUEST_TIMED_OUT, Errors.KAFKA_STORAGE_ERROR);

  private final ListenerBroker seat;
  private final short version;
  private final RefusedBatches refusals;
  private final ProduceResponseData body = new ProduceResponseData();

  /** The partitions whose batches are queued, in the order of the batches. */
  private final List<Awaited> awaited = new ArrayList<>();

  /** The partitions that this broker did not lead when their batches came. */
  private final List<PartitionName> notLed = new ArrayList<>();

  private List<PartitionProduceResponse> ofTopic = new ArrayList<>();
  private int blamed;

  private record Awaited(PartitionName asked, PartitionProduceResponse response, Errors ofGap) {}

  ProduceResponses(Call<ProduceRequestData> call) {
    this.seat = call.seat();
    this.version = call.version();
    this.refusals = call.client().refusals();
  }

  void beginTopic(TopicProduceData topic) {
    ofTopic = new ArrayList<>();
    body.responses()
        .add(
            new TopicProduceResponse()
                .setName(topic.name())
                .setTopicId(topic.topicId())
                .setPartitionResponses(ofTopic));
  }

  /**
   * Adds a partition whose batch is about to be queued.
   *
   * @param ofGap the error if the batch does not follow its producer's last one
   */
  void await(PartitionName asked, Errors ofGap) {
    awaited.add(new Awaited(asked, add(asked.partition()), ofGap));
  }

  /** Adds a partition whose batch is refused. */
  void refuse(PartitionName asked, Checked.Refused refused) {
    PartitionProduceResponse response = add(asked.partition());
    if (refused.dataGroup().isPresent()) {
      notLed.add(asked);
    }
    fail(response, refused.error(), refused.detail());
    response.setRecordErrors(
        refused.recordIndexes().stream()
            .limit(Math.max(1, MOST_BLAMED - blamed))
            .map(
                index ->
                    new BatchIndexAndErrorMessage()
                        .setBatchIndex(index)
                        .setBatchIndexErrorMessage(refused.detail()))
            .toList());
    blamed += response.recordErrors().size();
    refused.dataGroup().flatMap(seat::leaderOf).ifPresent(leader -> name(leader, response));
  }

  private PartitionProduceResponse add(int partition) {
    PartitionProduceResponse response =
        new PartitionProduceResponse().setIndex(partition).setBaseOffset(-1);
    ofTopic.add(response);
    return response;
  }

  private static void fail(PartitionProduceResponse response, Errors error, String detail) {
    response.setErrorCode(error.code()).setErrorMessage(detail);
  }

  /** Adds what became of the batches. */
  void complete(List<Batch> batches, List<CommandResult> outcomes) {
    notLed.forEach(refusals::refused);
    for (int i = 0; i < outcomes.size(); i++) {
      Batch batch = batches.get(i);
      PartitionProduceResponse response = awaited.get(i).response();
      startOffset(batch).ifPresent(response::setLogStartOffset);
      switch (outcomes.get(i)) {
        case Appended(long baseOffset, long timeMs) ->
            response.setBaseOffset(baseOffset).setLogAppendTimeMs(timeMs);
        case Duplicate(long baseOffset) ->
            response.setBaseOffset(baseOffset).setLogAppendTimeMs(appendTimeMs(batch, baseOffset));
        case SequenceExists _,
            CommandResult.IdsChecked _,
            CommandResult.QueueOutcome _,
            CommandResult.TransactionOutcome _,
            CommandResult.Done _ ->
            throw new IllegalStateException("not the answer to a batch: " + outcomes.get(i));
        case NotAppended(Reason reason, String detail) ->
            fail(response, errorOf(reason, batch.topic(), awaited.get(i)), detail);
        case Unknown(String detail) ->
            fail(
                response,
                seat.leads(group(batch)) ? Errors.REQUEST_TIMED_OUT : Errors.NOT_LEADER_OR_FOLLOWER,
                detail);
      }
      if (response.errorCode() == Errors.NOT_LEADER_OR_FOLLOWER.code()) {
        seat.leaderOf(group(batch)).ifPresent(leader -> name(leader, response));
      }
      note(awaited.get(i), outcomes.get(i));
    }
  }

  /** Notes whether the client will send a batch again. A gap explains no further gaps. */
  private void note(Awaited answered, CommandResult outcome) {
    Errors error = Errors.forCode(answered.response().errorCode());
    boolean isGap = outcome instanceof NotAppended not && not.reason() == Reason.SEQUENCE_GAP;
    if (error == Errors.NONE) {
      refusals.taken(answered.asked());
    } else if (!isGap && SEND_AGAIN.contains(error)) {
      refusals.refused(answered.asked());
    }
  }

  private static int group(Batch batch) {
    return batch.topic().groupOfPartition().get(batch.partition());
  }

  /**
   * Returns the partition's first offset, if its leader is in this process. Without it, the Java
   * client sends a batch of a forgotten producer again, until it learns it.
   */
  private Optional<Long> startOffset(Batch batch) {
    return seat.cluster()
        .dataGroup(group(batch))
        .localLeader()
        .flatMap(led -> led.reader().range(batch.topic().id(), batch.partition()))
        .map(Range::startOffset);
  }

  /** Returns the time that a repeated batch got when it was appended, if it can still be read. */
  private long appendTimeMs(Batch batch, long baseOffset) {
    Optional<PartitionReader> reader =
        seat.cluster().dataGroup(group(batch)).localLeader().map(LeaderReplica::uncommittedReader);
    if (!batch.topic().config().usesLogAppendTime() || reader.isEmpty()) {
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
      return RecordBatch
          .NO_LOG_APPEND_TIME; // the batch is appended all the same, and the client must learn that
    }
  }

  private Errors errorOf(Reason reason, Topic topic, Awaited batch) {
    return switch (reason) {
      case NO_LEADER, TERM_CHANGED, CLOSED -> Errors.NOT_LEADER_OR_FOLLOWER;
      case NO_SUCH_PARTITION ->
          seat.cluster().view().topic(topic.id()).isPresent()
              ? Errors.NOT_LEADER_OR_FOLLOWER
              : Errors.UNKNOWN_TOPIC_OR_PARTITION;
      case OVERLOADED, TOO_MANY_DELAYED, TOO_MANY_PRODUCERS, TIMED_OUT, FAILED ->
          Errors.REQUEST_TIMED_OUT;
      case DISK_FULL -> Errors.KAFKA_STORAGE_ERROR;
      case TOO_LARGE -> Errors.MESSAGE_TOO_LARGE;
      case INVALID_BATCH, DOES_NOT_APPLY -> Errors.INVALID_RECORD;
      case PRODUCER_EXPIRED, SEQUENCE_TOO_OLD -> Errors.UNKNOWN_PRODUCER_ID;
      case APPENDED_BEFORE -> Errors.DUPLICATE_SEQUENCE_NUMBER;
      case SEQUENCE_GAP ->
          refusals.explainsGap(batch.asked()) ? Errors.NOT_LEADER_OR_FOLLOWER : batch.ofGap();
      case PRODUCER_FENCED -> Errors.INVALID_PRODUCER_EPOCH;
    };
  }

  /** Tells the client where to send the batch, if that broker can be reached. */
  private void name(Leadership leader, PartitionProduceResponse response) {
    Optional<BrokerEndpoint> endpoint =
        seat.cluster().endpoints().stream()
            .filter(each -> each.id() == leader.brokerId() && each.isRunning())
            .filter(each -> each.port().isPresent())
            .findFirst();
    if (version < LEADERS || leader.brokerId() == seat.brokerId() || endpoint.isEmpty()) {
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

  /** Returns the answer, which must be complete. */
  ProduceResponseData body() {
    return body;
  }

  /**
   * Returns what a client gets that wants no answer. It learns of an error only by the end of its
   * connection, as in Kafka.
   */
  Response toNobody() {
    for (TopicProduceResponse topic : body.responses()) {
      for (PartitionProduceResponse partition : topic.partitionResponses()) {
        if (partition.errorCode() != Errors.NONE.code()) {
          return new Response.Close(
              "a batch without answer was not appended: " + partition.errorMessage());
        }
      }
    }
    return new Response.Nothing();
  }
}
