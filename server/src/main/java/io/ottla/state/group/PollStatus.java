package io.ottla.state.group;

/** Indicates whether a poll's plan is still valid and, if not, why. */
public enum PollStatus {
  /** The poll may continue. */
  CURRENT,
  /** The member's assignment changed or its session expired. The caller should poll again. */
  REASSIGNED,
  /** A seek changed the member's positions. The caller should poll again without a cursor. */
  REPOSITIONED,
  /** The member has started a newer poll. */
  SUPERSEDED,
  /** The member has left the group. */
  MEMBER_LEFT
}
