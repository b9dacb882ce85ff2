package io.ottla.cluster.placement;

/**
 * A broker whose directory is on its way to another node. Immutable.
 *
 * @param id the index of the entry that began the move
 * @param isHanding whether the broker must stand still, so that the rest can be copied
 */
public record Reassignment(long id, BrokerName name, int from, int to, boolean isHanding) {
  boolean involves(int node) {
    return from == node || to == node;
  }
}
