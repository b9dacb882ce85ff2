package io.ottla.broker.coordinate;

import io.ottla.broker.serve.ServingCluster;
import io.ottla.groups.decision.LogBounds;
import io.ottla.groups.state.TopicPartition;
import java.util.Optional;
import java.util.OptionalLong;

/** The offsets and leader epochs of a cluster's partitions, at their present leaders. Immutable. */
public record LeaderBounds(ServingCluster cluster) implements LogBounds {
  @Override
  public Optional<Bounds> of(TopicPartition partition) {
    return ClusterTopics.leader(cluster, partition)
        .flatMap(reader -> reader.range(partition.topicId(), partition.partition()))
        .map(range -> new Bounds(range.startOffset(), range.endOffset()));
  }

  @Override
  public int epochBefore(TopicPartition partition, long offset) {
    return ClusterTopics.leader(cluster, partition)
        .map(reader -> reader.epochBefore(partition.topicId(), partition.partition(), offset))
        .orElse(UNKNOWN_EPOCH);
  }

  @Override
  public OptionalLong endOfEpoch(TopicPartition partition, int leaderEpoch) {
    return ClusterTopics.leader(cluster, partition)
        .flatMap(r -> r.endOfEpoch(partition.topicId(), partition.partition(), leaderEpoch))
        .map(end -> OptionalLong.of(end.endOffset()))
        .orElse(OptionalLong.empty());
  }
}
