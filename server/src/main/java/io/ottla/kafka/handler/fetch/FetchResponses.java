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
 * Writes what was found as an answer to Fetch. It has every partition of the request, in that
 * order: clients throw other answers away. Has one owner and is used once.
 */
final class FetchResponses {
  private static final ByteBuffer NO_RECORDS = ByteBuffer.allocate(0);

  /** The first version whose clients read zstd. */
  private static final short ZSTD = 10;

  /** The first version that names the leader to a client that has asked another broker. */
  private static final short LEADERS = 12;

  /** The first version that has the addresses of these leaders. */
  private static final short ADDRESSES = 16;

  private static final byte READ_COMMITTED = 1;

  private final Call<FetchRequestData> call;
  private final FetchResponseData answer = new FetchResponseData();

  FetchResponses(Call<FetchRequestData> call) {
    this.call = call;
  }

  /** Returns the answer; {@code found} has an element for each partition of the request. */
  FetchResponseData of(List<FetchedPartition> found) {
    Iterator<FetchedPartition> next = found.iterator();
    List<FetchableTopicResponse> topics = new ArrayList<>();
    for (FetchTopic topic : call.body().topics()) {
      List<PartitionData> partitions = new ArrayList<>();
      for (FetchPartition partition : topic.partitions()) {
        partitions.add(data(partition.partition(), next.next()));
      }
      topics.add(
          new FetchableTopicResponse()
              .setTopic(topic.topic())
              .setTopicId(topic.topicId())
              .setPartitions(partitions));
    }
    return answer.setResponses(topics);
  }

  private PartitionData data(int partition, FetchedPartition found) {
    PartitionData data = new PartitionData().setPartitionIndex(partition);
    switch (found) {
      case FetchedPartition.Batches batches when batches.hasZstd() && call.version() < ZSTD ->
          fail(data, Errors.UNSUPPORTED_COMPRESSION_TYPE);
      case FetchedPartition.Batches batches -> {
        data.setHighWatermark(batches.endOffset())
            .setLastStableOffset(batches.stableOffset())
            .setLogStartOffset(batches.startOffset())
            .setAbortedTransactions(
                call.body().isolationLevel() == READ_COMMITTED ? List.of() : null);
        Records.put(batches.bytes(), data);
      }
      case FetchedPartition.OutOfRange _ -> fail(data, Errors.OFFSET_OUT_OF_RANGE);
      case FetchedPartition.Corrupt _ -> fail(data, Errors.CORRUPT_MESSAGE);
      case FetchedPartition.Unavailable(PartitionUnavailable absence) -> {
        fail(data, PartitionErrors.of(absence));
        absence.leader().ifPresent(leader -> name(leader, data));
      }
    }
    return data;
  }

  private static void fail(PartitionData data, Errors error) {
    data.setErrorCode(error.code()).setHighWatermark(-1);
    Records.put(NO_RECORDS, data);
  }

  /** Tells the client where to ask, if that broker can be reached. */
  private void name(Leadership leader, PartitionData data) {
    Optional<BrokerEndpoint> endpoint =
        call.seat().cluster().endpoints().stream()
            .filter(each -> each.id() == leader.brokerId() && each.isRunning())
            .filter(each -> each.port().isPresent())
            .findFirst();
    if (call.version() < LEADERS || endpoint.isEmpty()) {
      return;
    }
    data.setCurrentLeader(
        new LeaderIdAndEpoch().setLeaderId(leader.brokerId()).setLeaderEpoch((int) leader.term()));
    if (call.version() >= ADDRESSES && answer.nodeEndpoints().find(leader.brokerId()) == null) {
      answer
          .nodeEndpoints()
          .add(
              new NodeEndpoint()
                  .setNodeId(leader.brokerId())
                  .setHost(endpoint.get().host())
                  .setPort(endpoint.get().port().getAsInt()));
    }
  }
}
