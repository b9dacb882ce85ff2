package io.ottla.state.group.classic;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * A classic group as its coordinator sees it now. Immutable.
 *
 * @param protocolType the kind of its members, such as {@code consumer}; empty if it never had any
 * @param protocolName the protocol of its generation; empty if there is none
 */
public record ClassicDescription(
    Phase phase, String protocolType, String protocolName, List<DescribedMember> members) {
  public ClassicDescription {
    members = List.copyOf(members);
  }

  /** The phase of a group, which its members share. */
  public enum Phase {
    /** There are no members. */
    EMPTY,
    /** All members have to join, again or for the first time. */
    JOINING,
    /** The members have joined, and the leader shares out the partitions. */
    SYNCING,
    /** The members have their partitions. */
    STABLE
  }

  /**
   * A member of the group.
   *
   * @param metadata what it said about the group's protocol
   * @param assignment what the leader has given it
   */
  public record DescribedMember(
      String memberId,
      Optional<String> instanceId,
      String clientId,
      String host,
      ByteBuffer metadata,
      ByteBuffer assignment) {}

  static ClassicDescription of(ClassicGroup group) {
    return new ClassicDescription(
        group.phase(),
        group.protocolType(),
        group.protocolName(),
        group.members().stream()
            .map(
                member ->
                    new DescribedMember(
                        member.id(),
                        member.instanceId(),
                        member.client().clientId(),
                        member.client().host(),
                        member.metadata(group.protocolName()),
                        member.assignment().bytes()))
            .toList());
  }
}
