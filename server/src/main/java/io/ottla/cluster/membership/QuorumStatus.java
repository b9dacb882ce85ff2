package io.ottla.cluster.membership;

import io.ottla.cluster.directory.identity.FeatureLevel;
import java.io.IOException;
import java.util.Collection;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Status that a node reports about the controller quorum. Immutable.
 *
 * @param appliedIndex index of the last entry in the view that the node has persisted and acts on
 * @param inSyncVoterSince the assignment index of the node's voter; empty unless the node has a
 *     voter whose replica is in sync
 * @param leaderTerm the term in which the node is the controller, or 0 if it is not
 * @param featureLevel the {@link FeatureLevel} of the node's view
 * @param maxFeatureLevel the highest feature level that the node's version supports
 */
record QuorumStatus(
    long appliedIndex,
    OptionalLong inSyncVoterSince,
    long leaderTerm,
    Set<Integer> removedNodes,
    int featureLevel,
    int maxFeatureLevel) {
  static final QuorumStatus NONE =
      new QuorumStatus(
          -1, OptionalLong.empty(), 0, Set.of(), FeatureLevel.INITIAL, FeatureLevel.LATEST);

  /** Throws if a node reports a feature level that this version does not support. */
  static void requireSupportedFeatureLevel(Collection<NodeStatus> statuses) throws IOException {
    int level =
        statuses.stream()
            .mapToInt(status -> status.quorum().featureLevel())
            .reduce(FeatureLevel.INITIAL, Math::max);
    if (level > FeatureLevel.LATEST) {
      throw new IOException(
          ("the other nodes use feature level %d, but this version supports only up to %d:"
                  + " upgrade this node")
              .formatted(level, FeatureLevel.LATEST));
    }
  }
}
