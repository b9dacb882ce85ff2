package io.ottla.cluster.node.placement;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.node.placement.TopologyCommand.RecoverCell;

/**
 * An ongoing or past unclean recovery of a cell. It stays in the topology as long as its cluster
 * exists. Immutable.
 *
 * <p>The surviving replicas are not modified. The lost brokers get new assignments, which fence
 * their directories. One of them restarts with an <em>empty</em> replica of each group that has no
 * majority. To Raft, that is a follower that lags, so it elects the survivor and catches up. The
 * other is a broker that has lost its data, which does not vote until a leader has rebuilt it.
 *
 * <p>Invariant: a group has only one empty replica, so only the survivor can be elected. That
 * replica is created before its broker first runs, and never again.
 *
 * @param id index of the controller quorum entry that started the recovery
 * @param isBootstrapped whether the directory with the empty replicas is committed, so that its
 *     broker may run
 */
public record CellRecovery(
    @JsonProperty("id") long id,
    @JsonProperty("command") RecoverCell command,
    @JsonProperty("is_bootstrapped") boolean isBootstrapped) {
  CellRecovery bootstrapped() {
    return new CellRecovery(id, command, true);
  }
}
