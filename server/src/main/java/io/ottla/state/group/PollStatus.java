package io.ottla.state.group;

/** The standing of a poll since its plan was granted. */
public enum PollStatus {
  /** The poll may continue. */
  CURRENT,
  /** The member owns other partitions now, or its session has ended: poll again. */
  REASSIGNED,
  /** The member's positions were moved: poll again, without a cursor. */
  MOVED,
  /** A newer poll has begun. */
  SUPERSEDED,
  /** The member has left. */
  GONE
}
