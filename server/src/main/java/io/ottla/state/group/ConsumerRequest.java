package io.ottla.state.group;

import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.TopicPartition;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A heartbeat, the only membership request in the Kafka consumer protocol (KIP-848). Immutable.
 *
 * @param epoch the latest generation that the member has received, or {@link #JOIN_EPOCH}, {@link
 *     #LEAVE_EPOCH} or {@link #STATIC_LEAVE_EPOCH}
 * @param topics the subscribed topic names; empty if unchanged
 * @param pattern the subscribed topic pattern, or {@code ""} for none; an empty optional if
 *     unchanged
 * @param matches the topics that currently match the member's pattern
 * @param owned the partitions that the member currently owns; empty if unchanged
 */
public record ConsumerRequest(
    String group,
    String memberId,
    int epoch,
    ConsumerMetadata metadata,
    Optional<List<String>> topics,
    Optional<String> pattern,
    ResolvedPattern matches,
    Optional<Set<TopicPartition>> owned) {
  /** The epoch sent by a joining member, which owns no partitions. */
  public static final int JOIN_EPOCH = 0;

  /** The epoch sent by a leaving member. */
  public static final int LEAVE_EPOCH = -1;

  /**
   * The epoch sent by a static member that leaves and intends to rejoin within its session timeout.
   */
  public static final int STATIC_LEAVE_EPOCH = -2;

  /** A topic pattern and the matching topics that the member is authorized to read. */
  public record ResolvedPattern(String pattern, List<String> topics) {
    /** The value for a member without a pattern. */
    public static final ResolvedPattern NONE = new ResolvedPattern("", List.of());
  }

  /**
   * Returns the pattern in this heartbeat, or else the member's stored pattern, or {@code ""} if
   * there is none.
   */
  public String effectivePattern(Group storedGroup) {
    return pattern
        .or(() -> storedGroup.member(memberId).map(member -> ConsumerMetadata.of(member).pattern()))
        .orElse("");
  }

  /** Returns a copy with the topics that currently match the member's pattern. */
  public ConsumerRequest withMatches(ResolvedPattern newMatches) {
    return new ConsumerRequest(
        group, memberId, epoch, metadata, topics, pattern, newMatches, owned);
  }
}
