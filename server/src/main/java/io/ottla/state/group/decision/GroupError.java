package io.ottla.state.group.decision;

import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.limit.LimitExceeded;

/**
 * The reason a group coordinator rejected a request. A rejected request does not change the group.
 * Immutable.
 */
public sealed interface GroupError {
  /** The group uses a different protocol. */
  record ProtocolMismatch(String protocol) implements GroupError {}

  /** The member never subscribed, has left or was removed for inactivity. */
  record UnknownMember(String memberId) implements GroupError {}

  /** The member left or was removed during its poll. */
  record MemberLeft(String memberId) implements GroupError {}

  /** The group does not exist. */
  record UnknownGroup(String group) implements GroupError {}

  /** The member does not currently own the partition. */
  record NotAssigned(TopicPartition partition) implements GroupError {}

  /**
   * The member's positions were lost in a coordinator change, and the new coordinator has not
   * delivered any events to it yet.
   */
  record PositionLost() implements GroupError {}

  /** The member has started a newer poll. */
  record PollSuperseded() implements GroupError {}

  /** The offset exceeds the partition's end offset. */
  record OffsetBeyondEnd(TopicPartition partition, long offset, long endOffset)
      implements GroupError {}

  /** The partition has no leader, so its end offset is unknown. */
  record NoLeader(TopicPartition partition) implements GroupError {}

  /** The cursor belongs to another consumer, or to an earlier group with the same name. */
  record ForeignCursor(String memberId) implements GroupError {}

  /** The request would exceed the {@link GroupMemoryLimit}. */
  record MemoryLimitExceeded(LimitExceeded exceeded) implements GroupError {}

  /** A member's assignment would exceed the record size limit. */
  record AssignmentTooLarge() implements GroupError {}

  /** The subscriptions of all members would together exceed their limit. */
  record SubscriptionsTooLarge(long limitBytes) implements GroupError {}

  /**
   * The request's filter differs from the one that a member has.
   *
   * @param memberId the requesting member itself, or an active member of its group
   */
  record FilterDiffers(String memberId) implements GroupError {}

  /** The event to skip is not at the offset from which the group continues. */
  record NotNextEvent(TopicPartition partition, long nextOffset) implements GroupError {}

  /** The group has active members. */
  record GroupActive() implements GroupError {}
}
