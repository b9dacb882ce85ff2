package io.ottla.kafka.handler.cluster;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.KafkaEndpoints;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.security.authorization.Action;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.DescribeQuorumResponseData.TopicData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeQuorumResponse;

/**
 * Handles DescribeQuorum (KIP-595) for the cluster's metadata group, which is the equivalent of the
 * KRaft metadata log. A voter's log end offset counts only the entries that it knows to be
 * committed. Stateless.
 */
final class DescribeQuorum implements Handler<DescribeQuorumRequestData> {
  private static final String METADATA_TOPIC = "__cluster_metadata";
  private static final long UNKNOWN_OFFSET = -1;

  @Override
  public Response handle(Call<DescribeQuorumRequestData> call) {
    ServingCluster cluster = call.broker().cluster();
    var response = new DescribeQuorumResponseData();
    if (!new AuthorizationContext(call.permissions(), Action.DESCRIBE)
        .allowsCluster(cluster.name())) {
      response
          .setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code())
          .setErrorMessage("not authorized to access this cluster");
    } else if (!namesMetadataPartition(call.body())) {
      response
          .setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code())
          .setErrorMessage("only partition 0 of " + METADATA_TOPIC + " can be described");
    } else {
      PartitionData quorum = describe(cluster.kafkaEndpoints().orElseThrow());
      response
          .topics()
          .add(new TopicData().setTopicName(METADATA_TOPIC).setPartitions(List.of(quorum)));
    }
    return new Response.Ready(new DescribeQuorumResponse(response));
  }

  private static boolean namesMetadataPartition(DescribeQuorumRequestData request) {
    var expected =
        new DescribeQuorumRequestData.TopicData()
            .setTopicName(METADATA_TOPIC)
            .setPartitions(List.of(new DescribeQuorumRequestData.PartitionData()));
    return request.topics().equals(List.of(expected));
  }

  private static PartitionData describe(KafkaEndpoints endpoints) {
    Leadership leader = endpoints.metadataLeader().orElse(null);
    if (leader == null) {
      return new PartitionData()
          .setLeaderId(Brokers.NONE)
          .setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code())
          .setErrorMessage("the metadata group has no reachable leader");
    }
    SortedMap<Integer, Long> indexes = endpoints.metadataCommitIndexes();
    long committed = Collections.max(indexes.values());
    indexes.put(leader.brokerId(), committed); // its report may be older than a follower's
    var quorum =
        new PartitionData()
            .setLeaderId(leader.brokerId())
            .setLeaderEpoch(Math.toIntExact(leader.term()))
            .setHighWatermark(endOffset(committed));
    indexes.forEach((broker, index) ->
        quorum
            .currentVoters()
            .add(new ReplicaState().setReplicaId(broker).setLogEndOffset(endOffset(index))));
    return quorum;
  }

  private static long endOffset(long index) {
    return index < 0 ? UNKNOWN_OFFSET : index + 1;
  }
}
