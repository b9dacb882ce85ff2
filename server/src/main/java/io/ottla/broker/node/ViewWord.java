package io.ottla.broker.node;

import java.util.OptionalLong;
import java.util.Set;

/**
 * What a node says of the deployment's group. Immutable.
 *
 * @param index the last entry whose view is durable there, and which the node acts on
 * @param wholeVote the stay of the node's vote, if its replica has all that was agreed on
 * @param leadingTerm the term in which the node leads; 0 if it does not
 */
record ViewWord(long index, OptionalLong wholeVote, long leadingTerm, Set<Integer> removed) {
  static final ViewWord NONE = new ViewWord(-1, OptionalLong.empty(), 0, Set.of());
}
