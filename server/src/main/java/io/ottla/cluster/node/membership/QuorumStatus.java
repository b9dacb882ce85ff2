package io.ottla.cluster.node.membership;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.node.placement.BrokerAssignment;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Status that a node reports about the controller quorum. Immutable.
 *
 * @param appliedIndex index of the last entry in the view that the node has persisted and acts on
 * @param inSyncVoterSince the assignment index of the node's voter; empty unless the node has a
 *     voter that has caught up since it started
 * @param isVoterCaughtUp whether that voter has also been level with a leader in the last ten
 *     seconds
 * @param leaderTerm the term in which the node is the controller, or 0 if it is not
 * @param featureLevel the {@link FeatureLevel} of the node's view
 */
record QuorumStatus(
    long appliedIndex,
    OptionalLong inSyncVoterSince,
    boolean isVoterCaughtUp,
    long leaderTerm,
    Set<Integer> removedNodes,
    int featureLevel) {
  static final QuorumStatus NONE =
      new QuorumStatus(-1, OptionalLong.empty(), false, 0, Set.of(), FeatureLevel.UNSET);

  /** Returns whether the node runs the voter of this assignment, and that voter is in sync now. */
  boolean hasCaughtUpVoter(BrokerAssignment assignment) {
    return isVoterCaughtUp && inSyncVoterSince.equals(OptionalLong.of(assignment.sinceIndex()));
  }
}
