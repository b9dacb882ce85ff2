package io.ottla.service.fetch;

import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.partition.OffsetLookup;
import io.ottla.state.partition.PartitionReader;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/** Finds the offsets in a partition that "earliest", "latest" or a time stand for. */
public final class StartOffsets {
  private StartOffsets() {}

  /** Returns the offset; empty if the reader does not have the partition or cannot answer now. */
  public static OptionalLong find(
      PartitionReader reader, UUID topicId, int partition, StartFrom from) {
    Optional<PartitionReader.Range> range = reader.stableRange(topicId, partition);
    if (range.isEmpty()) {
      return OptionalLong.empty();
    }
    return switch (from) {
      case StartFrom.Earliest() -> OptionalLong.of(range.get().startOffset());
      case StartFrom.Latest() -> OptionalLong.of(range.get().endOffset());
      case StartFrom.At(long timestampMs) -> lookUp(reader, topicId, partition, timestampMs);
    };
  }

  /**
   * Returns the first offsets of partitions. A partition that starts at its earliest event can wait
   * for its leader and is left out meanwhile. Any other start would have moved by then, so the
   * whole answer is a refusal.
   */
  public static ServiceResult<Map<TopicPartition, Long>> find(
      ServingCluster cluster, Map<TopicPartition, StartFrom> starts) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    LeaderOffsets leaders = LeaderOffsets.now(cluster);
    for (Map.Entry<TopicPartition, StartFrom> start : starts.entrySet()) {
      TopicPartition partition = start.getKey();
      Optional<PartitionReader> leader = leaders.leaderReader(partition);
      OptionalLong offset =
          leader.isEmpty()
              ? OptionalLong.empty()
              : find(leader.get(), partition.topicId(), partition.partition(), start.getValue());
      if (offset.isPresent()) {
        offsets.put(partition, offset.getAsLong());
      } else if (!start.getValue().equals(StartFrom.EARLIEST)) {
        return ServiceResult.rejected(
            CoordinatorErrors.noLeader(CoordinatorErrors.name(partition, cluster.view())));
      }
    }
    return ServiceResult.ok(offsets);
  }

  private static OptionalLong lookUp(
      PartitionReader reader, UUID topicId, int partition, long timestampMs) {
    try {
      return switch (reader.offsetForTimestamp(topicId, partition, timestampMs)) {
        case OffsetLookup.Found(long offset, _, _) -> OptionalLong.of(offset);
        case OffsetLookup.NotFound(long endOffset) -> OptionalLong.of(endOffset);
        case OffsetLookup.NoSuchPartition() -> OptionalLong.empty();
      };
    } catch (IOException e) {
      return OptionalLong.empty(); // the reader's broker is stopping: another one will answer
    }
  }
}
