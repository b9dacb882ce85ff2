package io.ottla.cluster.api;

import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.partition.PartitionReader;
import java.util.Collection;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/** The offsets and leader epochs of a cluster's partitions, at their present leaders. Immutable. */
public record LeaderOffsets(
    ServingCluster cluster, Function<DataGroup, Optional<PartitionReader>> leaders)
    implements LogBounds {
  /** Returns bounds with all that was acked before this call. They may wait for other nodes. */
  public static LeaderOffsets now(ServingCluster cluster) {
    long nowNanos = System.nanoTime();
    return new LeaderOffsets(cluster, group -> group.leaderReader(nowNanos));
  }

  /**
   * Returns bounds that never wait, for decisions under a lock. A partition has none until its
   * leader is proven since this {@link System#nanoTime}.
   */
  public static LeaderOffsets provenSince(ServingCluster cluster, long sinceNanos) {
    return new LeaderOffsets(cluster, group -> group.provenReader(sinceNanos));
  }

  /**
   * Returns such bounds for offsets that a client names, after it has waited for the proofs of
   * these partitions.
   */
  public static LeaderOffsets proven(
      ServingCluster cluster, Collection<TopicPartition> partitions) {
    long nowNanos = System.nanoTime();
    partitions.stream()
        .flatMap(one -> TopicsSnapshot.dataGroup(cluster, one).stream())
        .distinct()
        .forEach(group -> group.leaderReader(nowNanos));
    return provenSince(cluster, nowNanos);
  }

  public Optional<PartitionReader> leader(TopicPartition partition) {
    return TopicsSnapshot.dataGroup(cluster, partition).flatMap(leaders);
  }

  @Override
  public Optional<Bounds> of(TopicPartition partition) {
    return leader(partition)
        .flatMap(reader -> reader.range(partition.topicId(), partition.partition()))
        .map(range -> new Bounds(range.startOffset(), range.endOffset()));
  }

  @Override
  public int epochBefore(TopicPartition partition, long offset) {
    return leader(partition)
        .map(reader -> reader.epochBefore(partition.topicId(), partition.partition(), offset))
        .orElse(UNKNOWN_EPOCH);
  }

  @Override
  public OptionalLong endOffsetForEpoch(TopicPartition partition, int leaderEpoch) {
    return leader(partition)
        .flatMap(r -> r.endOfEpoch(partition.topicId(), partition.partition(), leaderEpoch))
        .map(end -> OptionalLong.of(end.endOffset()))
        .orElse(OptionalLong.empty());
  }
}
