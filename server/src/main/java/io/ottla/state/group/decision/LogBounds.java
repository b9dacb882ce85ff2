package io.ottla.state.group.decision;

import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.TopicPartition;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Provides the offset ranges and leader epochs of partitions. Implementations must serve all calls
 * from memory.
 *
 * <p>If a recovery truncates a partition, new records reuse the lost offsets, so only an offset
 * together with a leader epoch identifies a record. Every stored position therefore includes {@link
 * #epochBefore}, which {@link #validatedOffset} later uses to detect truncation, as in KIP-320.
 */
@FunctionalInterface
public interface LogBounds {
  /** The sentinel for an unknown leader epoch. */
  int UNKNOWN_EPOCH = -1;

  /** Returns the partition's offset range, or empty if it has no leader. */
  Optional<Bounds> of(TopicPartition partition);

  /**
   * Returns the leader epoch of the record preceding the offset, or {@link #UNKNOWN_EPOCH} if there
   * is no such record or the partition has no leader.
   */
  default int epochBefore(TopicPartition partition, long offset) {
    return UNKNOWN_EPOCH;
  }

  /**
   * Returns the offset after the last record of the given or any earlier leader epoch, or empty if
   * the partition has no leader.
   */
  default OptionalLong endOffsetForEpoch(TopicPartition partition, int leaderEpoch) {
    return OptionalLong.empty();
  }

  /**
   * Validates a position against log truncation.
   *
   * @param leaderEpoch the epoch of the record preceding the offset, or any later epoch that
   *     existed when the position was recorded
   * @return the offset at which the log diverged if records before {@code offset} were lost,
   *     otherwise {@code offset}; it is returned unchecked if the epoch is unknown or the partition
   *     has no leader
   */
  default long validatedOffset(TopicPartition partition, long offset, int leaderEpoch) {
    return leaderEpoch == UNKNOWN_EPOCH
        ? offset
        : Math.min(offset, endOffsetForEpoch(partition, leaderEpoch).orElse(offset));
  }

  /**
   * Validates a committed offset against log truncation; see {@link
   * #validatedOffset(TopicPartition, long, int)}. Resolves {@link CommittedOffset#atLogStart},
   * unless the partition has no leader.
   */
  default long validatedOffset(TopicPartition partition, CommittedOffset commit) {
    return commit.followsLogStart()
        ? of(partition).map(Bounds::startOffset).orElse(0L)
        : validatedOffset(partition, commit.offset(), commit.leaderEpoch());
  }

  /**
   * The valid positions in a partition, both inclusive.
   *
   * @param startOffset the log start offset
   * @param endOffset the log end offset
   */
  record Bounds(long startOffset, long endOffset) {}
}
