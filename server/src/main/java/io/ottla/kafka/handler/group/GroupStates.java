package io.ottla.kafka.handler.group;

import io.ottla.service.consumer.kafka.CoordinatedGroup;
import io.ottla.state.group.classic.ClassicDescription;

/** Maps group states and types to their Kafka names. Stateless. */
final class GroupStates {
  /**
   * The type of groups that use JoinGroup and SyncGroup. HTTP groups are also reported as this
   * type.
   */
  static final String CLASSIC = "classic";

  /** The type of groups that use the heartbeat-based consumer protocol (KIP-848). */
  static final String CONSUMER = "consumer";

  private GroupStates() {}

  /** Returns the group type, {@link #CLASSIC} or {@link #CONSUMER}. */
  static String type(CoordinatedGroup group) {
    return group.consumer().isPresent() ? CONSUMER : CLASSIC;
  }

  static String state(CoordinatedGroup group) {
    if (group.consumer().isPresent()) {
      return switch (group.consumer().get()) {
        case EMPTY -> "Empty";
        case ASSIGNING -> "Assigning";
        case RECONCILING -> "Reconciling";
        case STABLE -> "Stable";
      };
    }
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

  /** Returns the protocol type, which is empty for a group that only stores committed offsets. */
  static String protocolType(CoordinatedGroup group) {
    return group
        .classic()
        .map(ClassicDescription::protocolType)
        .orElse(ConsumerProtocolCodec.PROTOCOL_TYPE);
  }
}
