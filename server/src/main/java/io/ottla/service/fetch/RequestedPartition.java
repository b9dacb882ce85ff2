package io.ottla.service.fetch;

import io.ottla.state.partition.LogOffsets;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * A partition as identified in a client's request to the presumed leader. Exactly one of {@code
 * topic} and {@code topicId} is present. Immutable.
 *
 * @param leaderEpoch the client's current leader epoch; empty to skip the epoch check
 * @param readCommitted whether the isolation level is {@code read_committed}
 */
public record RequestedPartition(
    Optional<String> topic,
    Optional<UUID> topicId,
    int partition,
    OptionalInt leaderEpoch,
    boolean readCommitted) {
  /** Identifies a partition by topic name, with {@code read_uncommitted} isolation. */
  public static RequestedPartition of(String topic, int partition, OptionalInt leaderEpoch) {
    return new RequestedPartition(
        Optional.of(topic), Optional.empty(), partition, leaderEpoch, false);
  }

  /** Identifies a partition by topic id, with {@code read_uncommitted} isolation. */
  public static RequestedPartition of(UUID topicId, int partition, OptionalInt leaderEpoch) {
    return new RequestedPartition(
        Optional.empty(), Optional.of(topicId), partition, leaderEpoch, false);
  }

  /**
   * Returns a copy with a Kafka isolation level: 0 for {@code read_uncommitted}, 1 for {@code
   * read_committed}.
   */
  public RequestedPartition withIsolationLevel(byte level) {
    return new RequestedPartition(topic, topicId, partition, leaderEpoch, level == 1);
  }

  /** Returns the exclusive limit of reads at the requested isolation level. */
  long readLimit(LogOffsets offsets) {
    return readCommitted ? offsets.lastStableOffset() : offsets.logEndOffset();
  }
}
