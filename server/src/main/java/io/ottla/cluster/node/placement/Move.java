package io.ottla.cluster.node.placement;

/** A broker or voter, and the node that it would be moved to. Immutable. */
public record Move(BrokerName name, int to) {}
