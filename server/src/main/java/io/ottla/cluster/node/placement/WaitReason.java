package io.ottla.cluster.node.placement;

import java.util.Locale;

/**
 * Why a broker or voter cannot be moved now. If several nodes are ruled out as its target, the
 * reason that is declared first is reported.
 */
public enum WaitReason {
  /** Another reassignment uses the cell or one of the nodes. Needs no action. */
  QUEUED,
  /** The last attempt was cancelled, and the next one is delayed. */
  BACKING_OFF,
  /** The target does not have enough free disk space. */
  NO_DISK_SPACE,
  /** The target does not have the memory for another broker. */
  NO_MEMORY,
  /** The source, the target or a peer responds, but does not apply the controller's changes. */
  NODE_STALE,
  /** The source or target does not respond. */
  NODE_UNREACHABLE,
  /** The broker itself, or another one on the target, is not in sync. */
  BROKER_NOT_IN_SYNC,
  /** Another broker of the cell, or another voter, is not in sync. */
  PEER_NOT_IN_SYNC,
  /** Every other node is draining, or already hosts a member of the same cell or quorum. */
  NO_TARGET,
  /** The broker's cluster is being split. */
  SPLIT_IN_PROGRESS,
  /** No controller is reachable. */
  NO_CONTROLLER;

  /** Returns the name used in the HTTP API, the log and metrics. */
  public String code() {
    return name().toLowerCase(Locale.ROOT);
  }
}
