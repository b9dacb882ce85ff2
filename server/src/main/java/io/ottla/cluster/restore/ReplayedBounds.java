package io.ottla.cluster.restore;

import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.partition.PartitionReader;
import java.util.Optional;
import java.util.OptionalLong;

/** The offsets of the partitions in a replay of all groups. Not thread-safe. */
record ReplayedBounds(Replay replay) implements LogBounds {
  @Override
  public Optional<Bounds> of(TopicPartition partition) {
    return readerOf(partition)
        .flatMap(reader -> reader.offsets(partition.topicId(), partition.partition()))
        .map(offsets -> new Bounds(offsets.logStartOffset(), offsets.logEndOffset()));
  }

  @Override
  public OptionalLong endOffsetForEpoch(TopicPartition partition, int leaderEpoch) {
    return readerOf(partition)
        .flatMap(
            reader -> reader.endOfEpoch(partition.topicId(), partition.partition(), leaderEpoch))
        .map(end -> OptionalLong.of(end.endOffset()))
        .orElse(OptionalLong.empty());
  }

  private Optional<PartitionReader> readerOf(TopicPartition partition) {
    return replay
        .metadata()
        .view()
        .topic(partition.topicId())
        .filter(topic -> topic.hasPartition(partition.partition()))
        .map(
            topic ->
                replay.dataGroup(topic.groupOfPartition().get(partition.partition())).reader());
  }
}
