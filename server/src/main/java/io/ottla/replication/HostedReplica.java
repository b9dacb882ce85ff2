package io.ottla.replication;

import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.ReplicaSource.Requirement;
import java.util.OptionalLong;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * A replica that participates in its Raft group, together with its checkpoint writer. Immutable.
 */
record HostedReplica(GroupReplica replica, ReplicaCheckpoints checkpoints) {
  /**
   * Returns the minimum index that a checkpoint of this replica must cover for another replica to
   * be rebuilt from it.
   *
   * @return the index; -1 if there is no minimum; empty if this replica does not yet meet the
   *     requirement
   */
  OptionalLong minCheckpointIndex(Requirement requirement) {
    ReplicaStatus status = replica.status();
    long minIndex = requirement.mayHaveAckedMore() ? replica.maxCommittableIndex() : -1;
    TermIndex applied = TermIndex.valueOf(status.term(), status.appliedIndex());
    boolean isEligible =
        status.running()
            && (!requirement.mayHaveAckedMore() || status.leaderReady())
            && status.appliedIndex() >= Math.max(0, minIndex)
            && requirement.isMetBy(applied);
    return isEligible ? OptionalLong.of(minIndex) : OptionalLong.empty();
  }

  /**
   * Returns whether the entry is in this replica's journal or is covered by its latest checkpoint.
   */
  boolean contains(TermIndex entry) {
    return entry.getIndex() <= replica.latestCheckpoint().getIndex()
        || entry.equals(replica.division().getRaftLog().getTermIndex(entry.getIndex()));
  }
}
