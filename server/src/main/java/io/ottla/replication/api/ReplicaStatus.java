package io.ottla.replication.api;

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
 * @param stalled the comma-separated names of stalled operations, for example on a hung disk; empty
 *     if there are none
 */
public record ReplicaStatus(
    boolean running,
    long appliedIndex,
    long commitIndex,
    long term,
    boolean leaderReady,
    boolean upToDate,
    String stalled) {

  /** The status of a replica that is not running or cannot be reached. */
  public static final ReplicaStatus ABSENT = new ReplicaStatus(false, -1, -1, 0, false, false, "");
}
