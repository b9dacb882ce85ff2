package io.ottla.kafka.handler.cluster;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * A snapshot of partition leaders and replicas, which are the same for all partitions of a data
 * group. Immutable.
 */
final class TopicPartitions {
  /**
   * The leader epoch reported if no leader is reachable. Clients then accept any later metadata.
   */
  private static final int UNKNOWN_EPOCH = -1;

  /** The state of each data group, indexed by group number minus one. */
  private final List<GroupReplicas> groups;

  /**
   * The leader and replicas of a data group.
   *
   * @param leader the leader's broker id, or {@link Brokers#NONE}
   */
  private record GroupReplicas(
      int leader, int epoch, List<Integer> replicas, List<Integer> inSync) {}

  TopicPartitions(ServingCluster cluster, Brokers brokers) {
    Optional<ClusterIdentity> identity = cluster.view().identity();
    int groupCount = identity.map(ClusterIdentity::dataGroupCount).orElse(0);
    List<GroupReplicas> states = new ArrayList<>();
    for (int number = 1; number <= groupCount; number++) {
      Optional<Leadership> leadership = cluster.advertisedLeader(number);
      Optional<BrokerEndpoint> leader =
          leadership.flatMap(current -> brokers.find(current.brokerId()));
      List<Integer> replicas =
          ClusterLayout.replicas(identity.orElseThrow(), number).stream()
              .map(cluster::advertisedId)
              .distinct()
              .toList();
      states.add(
          new GroupReplicas(
              leader.map(BrokerEndpoint::id).orElse(Brokers.NONE),
              leader.isPresent() && leadership.isPresent()
                  ? Math.toIntExact(leadership.get().term())
                  : UNKNOWN_EPOCH,
              replicas,
              replicas.stream().filter(brokers::isReachable).toList()));
    }
    this.groups = List.copyOf(states);
  }

  /** Returns the metadata of a topic's partitions, in partition order. */
  List<MetadataResponsePartition> of(Topic topic) {
    List<MetadataResponsePartition> partitions = new ArrayList<>();
    for (int partition = 0; partition < topic.partitions(); partition++) {
      GroupReplicas group = groups.get(topic.groupOfPartition().get(partition) - 1);
      partitions.add(
          new MetadataResponsePartition()
              .setPartitionIndex(partition)
              .setErrorCode(
                  group.leader() == Brokers.NONE
                      ? Errors.LEADER_NOT_AVAILABLE.code()
                      : Errors.NONE.code())
              .setLeaderId(group.leader())
              .setLeaderEpoch(group.epoch())
              .setReplicaNodes(group.replicas())
              .setIsrNodes(group.inSync())
              .setOfflineReplicas(
                  group.replicas().stream().filter(id -> !group.inSync().contains(id)).toList()));
    }
    return partitions;
  }
}
