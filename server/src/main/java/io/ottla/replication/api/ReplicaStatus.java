package io.ottla.replication.api;

/**
 * The status of one replica at one moment. Immutable.
 *
 * @param running whether the replica takes part; false while it is out for a rebuild
 * @param appliedIndex the last entry that the replica's state includes, -1 for none
 * @param commitIndex the last entry that the replica knows to be committed, -1 for none
 * @param term the newest term that the replica has seen
 * @param leaderReady whether the replica leads and accepts entries
 * @param upToDate whether the replica has heard from a leader since its start and has applied
 *     everything that was committed then. Before that, it may show less than others have seen
 * @param stalled the parts that have stalled, for example on a disk that hangs; empty if none has
 */
public record ReplicaStatus(
    boolean running,
    long appliedIndex,
    long commitIndex,
    long term,
    boolean leaderReady,
    boolean upToDate,
    String stalled) {
  public static final ReplicaStatus ABSENT = new ReplicaStatus(false, -1, -1, 0, false, false, "");
}
