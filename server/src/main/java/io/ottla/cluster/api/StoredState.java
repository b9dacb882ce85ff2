package io.ottla.cluster.api;

import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.state.group.model.Group;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.LongStream;

/**
 * The part of a data group's state that the metadata must account for. Immutable.
 *
 * @param highestCounter the highest counter of a producer or consumer id in the group, or 0
 */
public record StoredState(long highestCounter, List<StoredTopic> topics) {
  /**
   * A Kafka client can send any producer id. Counters above this are ignored, so that a bogus id
   * cannot exhaust the id space.
   */
  private static final int MAX_PLAUSIBLE_COUNTER = 1 << 30;

  /**
   * The partitions of a topic in one data group.
   *
   * @param configs their distinct configurations
   * @param minPartitions the partition count that the topic is known to have reached
   */
  public record StoredTopic(
      UUID id,
      String name,
      int group,
      List<Integer> partitions,
      List<PartitionConfig> configs,
      int minPartitions) {}

  static StoredState of(ClusterIdentity identity, int group, LeaderReplica leader) {
    LongStream consumerIds =
        leader.groups().groups().stream()
            .flatMapToLong(consumers -> Group.implicitConsumerId(consumers.name()).stream());
    long highestCounter =
        LongStream.concat(leader.producerIds(), consumerIds)
            .map(identity::counterOf)
            .filter(counter -> counter <= MAX_PLAUSIBLE_COUNTER)
            .reduce(0, Math::max);
    Map<UUID, List<PartitionReplica>> byTopic = new HashMap<>();
    for (PartitionReplica replica : leader.partitions()) {
      byTopic.computeIfAbsent(replica.topicId(), _ -> new ArrayList<>()).add(replica);
    }
    return new StoredState(
        highestCounter,
        byTopic.values().stream().map(replicas -> describe(group, leader, replicas)).toList());
  }

  private static StoredTopic describe(
      int group, LeaderReplica leader, List<PartitionReplica> replicas) {
    int minPartitions = 0;
    for (PartitionReplica replica : replicas) {
      int fence =
          leader.partitionCountFence(new PartitionId(replica.topicId(), replica.partition()));
      minPartitions = Math.max(minPartitions, Math.max(replica.partition() + 1, fence));
    }
    return new StoredTopic(
        replicas.getFirst().topicId(),
        replicas.getFirst().topicName(),
        group,
        replicas.stream().map(PartitionReplica::partition).toList(),
        replicas.stream().map(PartitionReplica::config).distinct().toList(),
        minPartitions);
  }
}
