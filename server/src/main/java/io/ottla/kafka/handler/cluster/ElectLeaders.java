package io.ottla.kafka.handler.cluster;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.security.authorization.Action;
import io.ottla.state.metadata.Topic;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ElectLeadersResponse;
import org.jspecify.annotations.Nullable;

/**
 * Handles ElectLeaders (KIP-460). It starts no election, because Raft elects leaders and returns
 * leadership to the preferred broker automatically. The response tells whether each partition has
 * the requested kind of leader. Stateless.
 */
final class ElectLeaders implements Handler<ElectLeadersRequestData> {
  private static final byte PREFERRED = 0;
  private static final byte UNCLEAN = 1;

  @Override
  public Response handle(Call<ElectLeadersRequestData> call) {
    ServingCluster cluster = call.broker().cluster();
    if (!cluster.awaitCurrentView()) {
      return new Response.Close("the metadata on this node may be stale");
    }
    var response = new ElectLeadersResponseData();
    if (call.body().topicPartitions() != null) {
      for (var topic : call.body().topicPartitions()) {
        response
            .replicaElectionResults()
            .add(topicResult(call, topic.topic(), topic.partitions().stream().distinct()));
      }
    } else {
      // As in Kafka, a request for all partitions omits those that need no election.
      for (Topic topic : cluster.view().topics()) {
        if (isAuthorized(call, topic.name())) {
          call.budget().reserveElements(1L + topic.partitions());
          var result =
              topicResult(call, topic.name(), IntStream.range(0, topic.partitions()).boxed());
          result
              .partitionResult()
              .removeIf(partition -> partition.errorCode() == Errors.ELECTION_NOT_NEEDED.code());
          response.replicaElectionResults().add(result);
        }
      }
    }
    return new Response.Ready(new ElectLeadersResponse(response));
  }

  private static boolean isAuthorized(Call<?> call, String topic) {
    return new AuthorizationContext(call.permissions(), Action.OPERATE)
        .allowsTopic(call.broker().cluster().name(), topic);
  }

  private static ReplicaElectionResult topicResult(
      Call<ElectLeadersRequestData> call, String topic, Stream<Integer> partitions) {
    var result = new ReplicaElectionResult().setTopic(topic);
    partitions.forEach(partition ->
        result.partitionResult().add(check(call, topic, partition).setPartitionId(partition)));
    return result;
  }

  private static PartitionResult check(
      Call<ElectLeadersRequestData> call, String name, int partition) {
    if (!isAuthorized(call, name)) {
      return result(Errors.CLUSTER_AUTHORIZATION_FAILED, null);
    }
    ServingCluster cluster = call.broker().cluster();
    Topic topic = cluster.view().topic(name).orElse(null);
    if (topic == null || !topic.hasPartition(partition)) {
      return result(Errors.UNKNOWN_TOPIC_OR_PARTITION, null);
    }
    int group = cluster.dataGroup(topic, partition).number();
    Optional<Integer> leader = cluster.advertisedLeader(group).map(Leadership::brokerId);
    return switch (call.body().electionType()) {
      case PREFERRED ->
          leader.equals(Optional.of(cluster.advertisedId(group)))
              ? result(Errors.ELECTION_NOT_NEEDED, null)
              : result(
                  Errors.PREFERRED_LEADER_NOT_AVAILABLE,
                  "the preferred broker takes over automatically once it is running, in sync"
                      + " and has free disk space");
      case UNCLEAN ->
          leader.isPresent()
              ? result(Errors.ELECTION_NOT_NEEDED, null)
              : result(
                  Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE,
                  "an election needs a majority of the replicas; if they are lost, see"
                      + " ottla recover");
      default -> result(Errors.INVALID_REQUEST, "unknown election type");
    };
  }

  private static PartitionResult result(Errors error, @Nullable String message) {
    return new PartitionResult().setErrorCode(error.code()).setErrorMessage(message);
  }
}
