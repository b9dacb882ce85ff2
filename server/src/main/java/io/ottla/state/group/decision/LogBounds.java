package io.ottla.state.group.decision;

import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.TopicPartition;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The offsets that the partitions hold. Implementations must answer from memory.
 *
 * <p>A partition that was recovered without its last records gives their offsets to new ones. So an
 * offset alone does not say which record it means. Together with a leader epoch it does: whoever
 * keeps a position also keeps {@link #epochBefore}, and {@link #stillIs} says later whether the log
 * has lost what was read. Kafka does the same since KIP-320.
 */
@FunctionalInterface
public interface LogBounds {
  /** The leader epoch of a position whose epoch is not known. */
  int UNKNOWN_EPOCH = -1;

  /** Returns the partition's bounds; empty while the partition has no leader. */
  Optional<Bounds> of(TopicPartition partition);

  /**
   * Returns the leader epoch that appended the record before an offset. Returns {@link
   * #UNKNOWN_EPOCH} if there is no such record, or while the partition has no leader.
   */
  default int epochBefore(TopicPartition partition, long offset) {
    return UNKNOWN_EPOCH;
  }

  /**
   * Returns the offset behind the last record of this or an earlier leader epoch; empty while the
   * partition has no leader.
   */
  default OptionalLong endOfEpoch(TopicPartition partition, int leaderEpoch) {
    return OptionalLong.empty();
  }

  /**
   * Returns what has become of a position: the offset itself, or a lower one if the log has lost
   * records before it. While the partition has no leader, the offset is returned unchecked.
   *
   * @param leaderEpoch the epoch of the last record before the offset, or any later epoch of the
   *     time at which the position was taken
   */
  default long stillIs(TopicPartition partition, long offset, int leaderEpoch) {
    return leaderEpoch == UNKNOWN_EPOCH
        ? offset
        : Math.min(offset, endOfEpoch(partition, leaderEpoch).orElse(offset));
  }

  /** Returns what has become of a commit; see {@link #stillIs(TopicPartition, long, int)}. */
  default long stillIs(TopicPartition partition, CommittedOffset commit) {
    return stillIs(partition, commit.offset(), commit.leaderEpoch());
  }

  /**
   * The readable offsets {@code [startOffset, endOffset)}.
   *
   * @param startOffset inclusive
   * @param endOffset exclusive
   */
  record Bounds(long startOffset, long endOffset) {}
}
