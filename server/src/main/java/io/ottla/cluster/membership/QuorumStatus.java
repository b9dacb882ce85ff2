package io.ottla.cluster.membership;

import io.ottla.cluster.directory.identity.FeatureLevel;
import java.io.IOException;
import java.util.Collection;
import java.util.OptionalLong;
import java.util.Set;

/**
 * What a node says of the deployment's group. Immutable.
 *
 * @param index the last entry whose view is durable there, and which the node acts on
 * @param wholeVote the stay of the node's vote, if its replica has all that was agreed on
 * @param leadingTerm the term in which the node leads; 0 if it does not
 * @param formatLevel the {@link FeatureLevel} of its view
 * @param reads the highest level that its build reads
 */
record QuorumStatus(
    long index,
    OptionalLong wholeVote,
    long leadingTerm,
    Set<Integer> removed,
    int formatLevel,
    int reads) {
  static final QuorumStatus NONE =
      new QuorumStatus(
          -1, OptionalLong.empty(), 0, Set.of(), FeatureLevel.FIRST, FeatureLevel.NEWEST);

  /** Throws if another node says that the deployment has formats which this build cannot read. */
  static void requireReadable(Collection<NodeStatus> words) throws IOException {
    int level =
        words.stream()
            .mapToInt(word -> word.view().formatLevel())
            .reduce(FeatureLevel.FIRST, Math::max);
    if (level > FeatureLevel.NEWEST) {
      throw new IOException(
          "the other nodes use format level %d, and this build reads up to %d: upgrade this node"
              .formatted(level, FeatureLevel.NEWEST));
    }
  }
}
