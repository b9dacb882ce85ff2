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
 * The leaders and replicas of partitions at one moment. All partitions of a data group have the
 * same ones. Immutable.
 */
final class TopicPartitions {
  /** The epoch of a leader that is known only by hearsay. Clients then believe any later answer. */
  private static final int UNKNOWN_EPOCH = -1;

  /** The state of each data group, number 1 first. */
  private final List<GroupHolders> groups;

  /**
   * The leader and the replicas of a data group.
   *
   * @param leader the leading broker, or {@link Brokers#NONE}
   */
  private record GroupHolders(
      int leader, int epoch, List<Integer> replicas, List<Integer> inSync) {}

  TopicPartitions(ServingCluster cluster, Brokers brokers) {
    Optional<ClusterIdentity> identity = cluster.view().identity();
    int count = identity.map(ClusterIdentity::dataGroupCount).orElse(0);
    List<GroupHolders> made = new ArrayList<>();
    for (int number = 1; number <= count; number++) {
      Optional<Leadership> leadership = cluster.advertisedLeader(number);
      Optional<BrokerEndpoint> leader = leadership.flatMap(known -> brokers.find(known.brokerId()));
      List<Integer> replicas =
          ClusterLayout.replicas(identity.orElseThrow(), number).stream()
              .map(cluster::advertisedId)
              .distinct()
              .toList();
      made.add(
          new GroupHolders(
              leader.map(BrokerEndpoint::id).orElse(Brokers.NONE),
              leader.isPresent() && leadership.isPresent()
                  ? Math.toIntExact(leadership.get().term())
                  : UNKNOWN_EPOCH,
              replicas,
              replicas.stream().filter(brokers::has).toList()));
    }
    this.groups = List.copyOf(made);
  }

  /** Returns the partitions of a topic, in the order of their numbers. */
  List<MetadataResponsePartition> of(Topic topic) {
    List<MetadataResponsePartition> partitions = new ArrayList<>();
    for (int partition = 0; partition < topic.partitions(); partition++) {
      GroupHolders held = groups.get(topic.groupOfPartition().get(partition) - 1);
      partitions.add(
          new MetadataResponsePartition()
              .setPartitionIndex(partition)
              .setErrorCode(
                  held.leader() == Brokers.NONE
                      ? Errors.LEADER_NOT_AVAILABLE.code()
                      : Errors.NONE.code())
              .setLeaderId(held.leader())
              .setLeaderEpoch(held.epoch())
              .setReplicaNodes(held.replicas())
              .setIsrNodes(held.inSync())
              .setOfflineReplicas(
                  held.replicas().stream().filter(id -> !held.inSync().contains(id)).toList()));
    }
    return partitions;
  }
}
