package io.ottla.kafka.handler.group;

import io.ottla.service.consumer.kafka.CoordinatedGroup;
import io.ottla.state.group.classic.ClassicDescription;
import io.ottla.state.group.model.GroupHeader;

/** The states and kinds of groups, by the names that Kafka's tools know. Stateless. */
final class GroupStates {
  /** The kind of group whose members join and sync. Tools see Ottla's own groups as such, too. */
  static final String CLASSIC = "classic";

  /** The kind of group whose members only send heartbeats (KIP-848). */
  static final String CONSUMER = "consumer";

  private GroupStates() {}

  /** Returns the kind of the group. */
  static String type(CoordinatedGroup group) {
    return group
            .persisted()
            .header()
            .filter(header -> header.protocol().equals(GroupHeader.CONSUMER))
            .isPresent()
        ? CONSUMER
        : CLASSIC;
  }

  static String state(CoordinatedGroup group) {
    if (group.classic().isEmpty()) {
      return group.persisted().hasActiveMembers() ? "Stable" : "Empty";
    }
    return switch (group.classic().get().phase()) {
      case EMPTY -> "Empty";
      case JOINING -> "PreparingRebalance";
      case SYNCING -> "CompletingRebalance";
      case STABLE -> "Stable";
    };
  }

  /** Returns the kind of the group's members; empty for a group that only has commits. */
  static String protocolType(CoordinatedGroup group) {
    return group.classic().map(ClassicDescription::protocolType).orElse(ConsumerBytes.CONSUMER);
  }
}
