package io.ottla.replication;

import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.ReplicaSource.Needed;
import java.util.OptionalLong;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * A replica that takes part in its group, with the object that takes its checkpoints. Immutable.
 */
record HostedReplica(GroupReplica replica, ReplicaCheckpoints checkpoints) {
  /**
   * Returns the least index that a checkpoint of this replica needs so that another replica can be
   * rebuilt from it. The index is -1 if it does not matter. Returns empty while this replica has
   * less than is needed.
   */
  OptionalLong leastIndexFor(Needed needed) {
    ReplicaStatus status = replica.status();
    long least = needed.lost() ? replica.countedUpTo() : -1;
    TermIndex reached = TermIndex.valueOf(status.term(), status.appliedIndex());
    boolean isEnough =
        status.running()
            && (!needed.lost() || status.leaderReady())
            && status.appliedIndex() >= Math.max(0, least)
            && needed.isMetBy(reached);
    return isEnough ? OptionalLong.of(least) : OptionalLong.empty();
  }

  /** Returns whether this replica has an entry, in its journal or in its newest checkpoint. */
  boolean has(TermIndex entry) {
    return entry.getIndex() <= replica.newestCheckpoint().getIndex()
        || entry.equals(replica.division().getRaftLog().getTermIndex(entry.getIndex()));
  }
}
