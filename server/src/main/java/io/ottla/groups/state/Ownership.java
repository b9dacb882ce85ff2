package io.ottla.groups.state;

/**
 * A member's ownership of a partition. Immutable.
 *
 * @param topic the topic's name when the partition was assigned
 * @param epoch the group's generation when the partition was assigned. Every new ownership has
 *     another epoch, even if a former owner returns
 * @param revoking whether the partition must move: the owner may still commit, but gets no further
 *     events
 */
public record Ownership(String topic, int epoch, boolean revoking) {
  public Ownership revoked(boolean isRevoking) {
    return new Ownership(topic, epoch, isRevoking);
  }
}
