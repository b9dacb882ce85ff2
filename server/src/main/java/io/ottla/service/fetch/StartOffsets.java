package io.ottla.service.fetch;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TieredTopics;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.OffsetLookup;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.segment.BucketUnavailableException;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/** Resolves a start position (earliest, latest or a timestamp) to a partition offset. */
public final class StartOffsets {
  private StartOffsets() {}

  /**
   * Resolves a start position. The latest position is the last stable offset, so that the reader
   * receives open transactions in full. Returns empty if the replica is unavailable or does not
   * have the partition.
   */
  static OptionalLong resolve(PartitionReader reader, UUID topicId, int partition, StartFrom from)
      throws LeaderCallException, BucketUnavailableException {
    Optional<LogOffsets> offsets = reader.offsets(topicId, partition);
    if (offsets.isEmpty()) {
      return OptionalLong.empty();
    }
    return switch (from) {
      case StartFrom.Earliest() -> OptionalLong.of(offsets.get().logStartOffset());
      case StartFrom.Latest() -> OptionalLong.of(offsets.get().lastStableOffset());
      case StartFrom.At(long timestampMs) ->
          offsetForTimestamp(reader, topicId, partition, timestampMs);
    };
  }

  /**
   * Resolves the exclusive end of a bounded read. This is the log end offset even for a time, since
   * any acknowledged event may have an earlier timestamp.
   */
  public static OptionalLong resolveEnd(
      PartitionReader reader, UUID topicId, int partition, StartFrom until) {
    return reader.offsets(topicId, partition).stream()
        .mapToLong(
            until instanceof StartFrom.Earliest
                ? LogOffsets::logStartOffset
                : LogOffsets::logEndOffset)
        .findAny();
  }

  /**
   * Resolves the start positions of several partitions on their leaders. An unavailable partition
   * that starts at the earliest offset is omitted, since it can safely be resolved later. Any other
   * position could have moved by then, so the entire call fails with {@code NO_LEADER}.
   */
  public static Map<TopicPartition, Long> resolve(
      ServingCluster cluster, Map<TopicPartition, StartFrom> starts) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    LeaderOffsets leaders = LeaderOffsets.now(cluster);
    for (Map.Entry<TopicPartition, StartFrom> start : starts.entrySet()) {
      TopicPartition partition = start.getKey();
      try {
        offsets.put(partition, resolveOnLeader(leaders, partition, start.getValue()));
      } catch (ServiceException e) {
        if (!start.getValue().equals(StartFrom.EARLIEST)) {
          throw e;
        }
      }
    }
    return offsets;
  }

  /** Resolves a start position on the partition's leader. Any rejection is retriable. */
  public static long resolveOnLeader(
      LeaderOffsets leaders, TopicPartition partition, StartFrom from) {
    Optional<PartitionReader> leader = leaders.leaderReader(partition);
    try {
      OptionalLong offset =
          leader.isEmpty()
              ? OptionalLong.empty()
              : resolve(leader.get(), partition.topicId(), partition.partition(), from);
      return offset.orElseThrow(
          () -> CoordinatorErrors.unreadable(leaders.cluster(), partition).exception());
    } catch (LeaderCallException e) {
      throw e.error().exception();
    } catch (BucketUnavailableException e) {
      throw TieredTopics.toError(e).exception();
    }
  }

  private static OptionalLong offsetForTimestamp(
      PartitionReader reader, UUID topicId, int partition, long timestampMs)
      throws LeaderCallException, BucketUnavailableException {
    try {
      return switch (reader.offsetForTimestamp(topicId, partition, timestampMs)) {
        case OffsetLookup.Found(long offset, _, _) -> OptionalLong.of(offset);
        case OffsetLookup.NotFound(long logEndOffset) -> OptionalLong.of(logEndOffset);
        case OffsetLookup.NoSuchPartition() -> OptionalLong.empty();
      };
    } catch (LeaderCallException | BucketUnavailableException e) {
      throw e;
    } catch (IOException e) {
      return OptionalLong.empty(); // The broker is shutting down; a retry uses another one.
    }
  }
}
