package io.ottla.cluster.placement;

/**
 * The node on which a broker's directory counts. Immutable.
 *
 * @param since the index of the entry that gave the broker this home; 0 for its first one. It tells
 *     two stays on one node apart
 */
public record BrokerAssignment(int node, long since) {}
