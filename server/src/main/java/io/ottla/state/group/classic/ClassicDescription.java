package io.ottla.state.group.classic;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * A snapshot of a classic group on its coordinator. Immutable.
 *
 * @param protocolType the protocol type, such as {@code consumer}; empty if the group never had
 *     members
 * @param protocolName the protocol selected for the current generation; empty unless the group is
 *     stable
 */
public record ClassicDescription(
    Phase phase, String protocolType, String protocolName, List<DescribedMember> members) {
  public ClassicDescription {
    members = List.copyOf(members);
  }

  /** The state of a group in the rebalance protocol. */
  public enum Phase {
    /** The group has no members. */
    EMPTY,
    /** Waiting for all members to join or rejoin ({@code PreparingRebalance} in Kafka). */
    JOINING,
    /** Waiting for the group leader's assignment ({@code CompletingRebalance} in Kafka). */
    SYNCING,
    /** The partitions are assigned. */
    STABLE
  }

  /**
   * A member of the group.
   *
   * @param metadata the member's metadata for the selected protocol; empty unless the group is
   *     stable
   * @param assignment the serialized assignment from the group leader
   */
  public record DescribedMember(
      String memberId,
      Optional<String> instanceId,
      String clientId,
      String host,
      ProtocolMetadata metadata,
      ByteBuffer assignment) {}

  static ClassicDescription of(ClassicGroup group) {
    String protocol = group.phase() == Phase.STABLE ? group.protocolName() : "";
    return new ClassicDescription(
        group.phase(),
        group.protocolType(),
        protocol,
        group.members().stream()
            .map(member ->
                new DescribedMember(
                    member.id(),
                    member.instanceId(),
                    member.client().clientId(),
                    member.client().host(),
                    member.metadata(protocol),
                    member.assignment().bytes()))
            .toList());
  }
}
