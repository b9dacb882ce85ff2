package io.ottla.kafka.handler.fetch;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.wire.Records;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.service.fetch.FetchBatches.FetchedPartition;
import io.ottla.service.fetch.PartitionUnavailable;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.LeaderIdAndEpoch;
import org.apache.kafka.common.message.FetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Builds a Fetch response. It contains every requested partition in request order, because clients
 * discard it otherwise. Single-use and not thread-safe.
 */
final class FetchResponses {
  private static final ByteBuffer NO_RECORDS = ByteBuffer.allocate(0);

  /** The first version that allows zstd compression. */
  private static final short ZSTD_VERSION = 10;

  /** The first version that returns the current leader with a not-leader error. */
  private static final short LEADER_HINT_VERSION = 12;

  /** The first version that also returns the leader's endpoint (KIP-951). */
  private static final short NODE_ENDPOINTS_VERSION = 16;

  private static final byte READ_COMMITTED = 1;

  private final Call<FetchRequestData> call;
  private final FetchResponseData response = new FetchResponseData();

  FetchResponses(Call<FetchRequestData> call) {
    this.call = call;
  }

  /** Builds the response from one result per requested partition, in request order. */
  FetchResponseData build(List<FetchedPartition> results) {
    Iterator<FetchedPartition> iterator = results.iterator();
    List<FetchableTopicResponse> topics = new ArrayList<>();
    for (FetchTopic topic : call.body().topics()) {
      List<PartitionData> partitions = new ArrayList<>();
      for (FetchPartition partition : topic.partitions()) {
        partitions.add(partitionData(partition.partition(), iterator.next()));
      }
      topics.add(
          new FetchableTopicResponse()
              .setTopic(topic.topic())
              .setTopicId(topic.topicId())
              .setPartitions(partitions));
    }
    return response.setResponses(topics);
  }

  private PartitionData partitionData(int partition, FetchedPartition result) {
    PartitionData data = new PartitionData().setPartitionIndex(partition);
    switch (result) {
      case FetchedPartition.Batches batches
          when batches.hasZstd() && call.version() < ZSTD_VERSION ->
          setError(data, Errors.UNSUPPORTED_COMPRESSION_TYPE);
      case FetchedPartition.Batches batches -> {
        data.setHighWatermark(batches.offsets().logEndOffset())
            .setLastStableOffset(batches.offsets().lastStableOffset())
            .setLogStartOffset(batches.offsets().logStartOffset())
            .setAbortedTransactions(
                call.body().isolationLevel() == READ_COMMITTED ? List.of() : null);
        call.budget().addLeasedBytes(batches.bytes().remaining());
        Records.put(batches.bytes(), data);
      }
      case FetchedPartition.OutOfRange _ -> setError(data, Errors.OFFSET_OUT_OF_RANGE);
      case FetchedPartition.Corrupt _ -> setError(data, Errors.CORRUPT_MESSAGE);
      case FetchedPartition.Unavailable(PartitionUnavailable unavailable) -> {
        setError(data, PartitionErrors.of(unavailable));
        unavailable.leader().ifPresent(leader -> addLeaderHint(leader, data));
      }
    }
    return data;
  }

  private static void setError(PartitionData data, Errors error) {
    data.setErrorCode(error.code()).setHighWatermark(-1);
    Records.put(NO_RECORDS, data);
  }

  /** Adds the current leader and its endpoint to the response, if that broker is reachable. */
  private void addLeaderHint(Leadership leader, PartitionData data) {
    Optional<BrokerEndpoint> endpoint =
        call.broker().endpoints().stream()
            .filter(candidate -> candidate.id() == leader.brokerId() && candidate.isRunning())
            .filter(candidate -> candidate.port().isPresent())
            .findFirst();
    if (call.version() < LEADER_HINT_VERSION || endpoint.isEmpty()) {
      return;
    }
    data.setCurrentLeader(
        new LeaderIdAndEpoch().setLeaderId(leader.brokerId()).setLeaderEpoch((int) leader.term()));
    if (call.version() >= NODE_ENDPOINTS_VERSION
        && response.nodeEndpoints().find(leader.brokerId()) == null) {
      response
          .nodeEndpoints()
          .add(
              new NodeEndpoint()
                  .setNodeId(leader.brokerId())
                  .setHost(endpoint.get().host())
                  .setPort(endpoint.get().port().getAsInt()));
    }
  }
}
