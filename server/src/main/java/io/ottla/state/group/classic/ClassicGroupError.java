package io.ottla.state.group.classic;

/** The reason for which the coordinator of a classic group refuses a request. */
public enum ClassicGroupError {
  /** The client has its new id now, and must join with it. */
  MEMBER_ID_REQUIRED,
  /** The member was never there, has left, or was silent for too long. */
  UNKNOWN_MEMBER,
  /** The group is in another generation. */
  OTHER_GENERATION,
  /** Another member has taken over the instance id. */
  FENCED_INSTANCE,
  /** The members have to join again. */
  REBALANCING,
  /**
   * The members have no protocol in common, or active members follow a protocol of another kind.
   */
  INCONSISTENT_PROTOCOL,
  /** The session timeout is too short or too long. */
  BAD_SESSION_TIMEOUT,
  /** The group has too many members, or there is no memory for what they say. */
  GROUP_FULL,
  /** The coordinator is new, and the member must say everything again. */
  STATE_UNKNOWN,
  /** The member knows of a generation that the group never had. */
  FENCED_EPOCH,
  /** The member does not own a partition of its commit, or no longer owns it. */
  STALE_EPOCH,
  /** The member that has the instance id has not left yet. */
  UNRELEASED_INSTANCE,
  /** There is no such group. */
  UNKNOWN_GROUP,
  /** The group has active members. */
  GROUP_ACTIVE
}
