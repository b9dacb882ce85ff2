package io.ottla.state.group.classic;

/** The reasons for rejecting a group request in the Kafka classic and consumer protocols. */
public enum KafkaGroupError {
  /** The client has been issued a member id and must rejoin with it. */
  MEMBER_ID_REQUIRED,
  /** The member never joined, has left or has expired. */
  UNKNOWN_MEMBER,
  /** The request's generation is not the group's current generation. */
  ILLEGAL_GENERATION,
  /** Another member has taken over the instance id. */
  FENCED_INSTANCE,
  /** A rebalance is in progress, and the member must rejoin. */
  REBALANCING,
  /**
   * The members have no protocol in common, or the group has active members of a different protocol
   * type.
   */
  INCONSISTENT_PROTOCOL,
  /** The session timeout is outside the allowed range. */
  INVALID_SESSION_TIMEOUT,
  /** The group would exceed its record size or memory limit. */
  GROUP_FULL,
  /** The group has the maximum number of members. */
  TOO_MANY_MEMBERS,
  /** The subscriptions or the assignment of one classic member would not fit in a record. */
  MEMBER_TOO_LARGE,
  /** The subscriptions of all members would not fit in one response. */
  SUBSCRIPTIONS_TOO_LARGE,
  /**
   * The coordinator lacks the member's state, typically after a coordinator change, so the member
   * must send a full heartbeat.
   */
  FULL_HEARTBEAT_REQUIRED,
  /** The member's epoch is higher than the group's generation, or the member has left. */
  FENCED_EPOCH,
  /**
   * The member does not own a partition in its commit, or the commit predates the current
   * assignment.
   */
  STALE_EPOCH,
  /** The instance id is still in use by a member that has not left. */
  UNRELEASED_INSTANCE,
  /** The group does not exist. */
  UNKNOWN_GROUP,
  /** The group has active members. */
  GROUP_ACTIVE
}
