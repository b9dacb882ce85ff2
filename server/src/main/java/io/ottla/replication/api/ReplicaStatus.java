package io.ottla.replication.api;

import java.util.List;

/**
 * A snapshot of a replica's status. Immutable.
 *
 * @param running whether the replica participates in its group; false while it is stopped for a
 *     rebuild
 * @param appliedIndex the index of the last applied entry, or -1 if there is none
 * @param commitIndex the replica's commit index, or -1 if there is none
 * @param term the replica's current Raft term
 * @param leaderReady whether the replica is the leader and accepts proposals
 * @param upToDate whether a leader has contacted the replica since startup and the replica has
 *     applied everything committed at that point. Until then, its state may be stale
 * @param stalledOperations the names of the operations that are stalled, for example on a hung disk
 */
public record ReplicaStatus(
    boolean running,
    long appliedIndex,
    long commitIndex,
    long term,
    boolean leaderReady,
    boolean upToDate,
    List<String> stalledOperations) {

  /** The status of a replica that is not running or cannot be reached. */
  public static final ReplicaStatus ABSENT =
      new ReplicaStatus(false, -1, -1, 0, false, false, List.of());

  /** Returns whether any operation is stalled. */
  public boolean isStalled() {
    return !stalledOperations.isEmpty();
  }
}
