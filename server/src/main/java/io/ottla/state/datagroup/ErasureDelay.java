package io.ottla.state.datagroup;

/** Why an erasure by key makes no progress in a partition. Its leader keeps trying. */
public enum ErasureDelay {
  /** A segment cannot be rewritten before the outcome of its transactions is known. */
  OPEN_TRANSACTION,
  /** An offloaded segment cannot be read. */
  BUCKET_UNAVAILABLE,
  /** There is no space for a copy, or rewritten segments must be offloaded first. */
  DISK_FULL,
  /** A batch cannot be read or decoded, so its keys are unknown. */
  CORRUPT_BATCH,
  /** The active segment cannot be closed, because of the limit on segments. */
  TOO_MANY_SEGMENTS,
  /** The leader or the segments have changed during the last attempt. */
  INTERRUPTED,
  /** The leader is unknown, or does not respond. */
  NO_LEADER
}
