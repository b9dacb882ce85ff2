package io.ottla.state.group;

import io.ottla.state.group.model.Group;

/**
 * A snapshot of a KIP-848 group on its coordinator. Immutable.
 *
 * @param group the applied state, to which the phase refers
 */
public record ConsumerDescription(Group group, Phase phase) {
  /** The progress of the group's assignment, under Kafka's names. */
  public enum Phase {
    /** The group has no members. */
    EMPTY,
    /** A subscribed partition has no owner, because it is new or there is no memory for it. */
    ASSIGNING,
    /** A member has yet to release a partition, to receive its assignment, or to come back. */
    RECONCILING,
    /** Each member has been sent its final assignment. */
    STABLE
  }
}
