package io.ottla.state.group.decision;

import io.ottla.state.group.model.TopicPartition;

/**
 * The reason why the coordinator refuses a request. A refused request changes nothing. Immutable.
 */
public sealed interface GroupError {
  /** The group follows another protocol. */
  record OtherProtocol(String protocol) implements GroupError {}

  /** The member does not exist: it never subscribed, has left, or was forgotten. */
  record UnknownMember(String memberId) implements GroupError {}

  /** The member has left, or was forgotten, during its poll. */
  record MemberLeft(String memberId) implements GroupError {}

  /** The group does not exist. */
  record UnknownGroup(String group) implements GroupError {}

  /** The member does not own the partition, or no longer owns it. */
  record NotAssigned(TopicPartition partition) implements GroupError {}

  /** The coordinator is new, and has not given the member any events yet. */
  record PositionLost() implements GroupError {}

  /** A newer poll of the same member has begun. */
  record PollSuperseded() implements GroupError {}

  /** The offset lies beyond the partition's end. */
  record BeyondEnd(TopicPartition partition, long offset, long endOffset) implements GroupError {}

  /** The partition has no leader, so its end is not known. */
  record NoLeader(TopicPartition partition) implements GroupError {}

  /** The cursor belongs to another consumer, or to an older group of that name. */
  record ForeignCursor(String memberId) implements GroupError {}

  /** There is no memory for the request's additions to the group. */
  record NoRoom() implements GroupError {}

  /** The record of a member's partitions would be too long. */
  record AssignmentTooLarge() implements GroupError {}

  /** The group has active members. */
  record GroupActive() implements GroupError {}
}
