package io.ottla.cluster.node.placement;

/**
 * A condition that prevents a broker or voter from being moved. Immutable.
 *
 * @param detail the cause and its remedy, for an operator
 */
public record Obstacle(WaitReason reason, String detail) {}
