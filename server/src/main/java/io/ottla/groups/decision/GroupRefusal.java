package io.ottla.groups.decision;

import io.ottla.groups.state.TopicPartition;

/**
 * The reason why the coordinator refuses a request. A refused request changes nothing. Immutable.
 */
public sealed interface GroupRefusal {
  /** The group follows another protocol. */
  record OtherProtocol(String protocol) implements GroupRefusal {}

  /** The member does not exist: it never subscribed, has left, or was forgotten. */
  record UnknownMember(String memberId) implements GroupRefusal {}

  /** The member has left, or was forgotten, during its poll. */
  record MemberLeft(String memberId) implements GroupRefusal {}

  /** The group does not exist. */
  record UnknownGroup(String group) implements GroupRefusal {}

  /** The member does not own the partition, or no longer owns it. */
  record NotAssigned(TopicPartition partition) implements GroupRefusal {}

  /** The coordinator is new, and has not given the member any events yet. */
  record PositionLost() implements GroupRefusal {}

  /** A newer poll of the same member has begun. */
  record PollSuperseded() implements GroupRefusal {}

  /** The offset lies beyond the partition's end. */
  record BeyondEnd(TopicPartition partition, long offset, long endOffset) implements GroupRefusal {}

  /** The partition has no leader, so its end is not known. */
  record NoLeader(TopicPartition partition) implements GroupRefusal {}

  /** The cursor belongs to another consumer, or to an older group of that name. */
  record ForeignCursor(String memberId) implements GroupRefusal {}

  /** There is no memory for the request's additions to the group. */
  record NoRoom() implements GroupRefusal {}

  /** The record of a member's partitions would be too long. */
  record AssignmentTooLarge() implements GroupRefusal {}

  /** The group has active members. */
  record GroupActive() implements GroupRefusal {}
}
