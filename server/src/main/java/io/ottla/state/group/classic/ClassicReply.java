package io.ottla.state.group.classic;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * The answer to a request of a classic group. Immutable.
 *
 * @param <T> what a granted request returns
 */
public sealed interface ClassicReply<T> {
  /** The request is granted. */
  record Ready<T>(T value) implements ClassicReply<T> {}

  /** The request is refused. */
  record Refused<T>(ClassicGroupError refusal) implements ClassicReply<T> {}

  /**
   * The answer depends on other members. The caller asks again with the ticket, when the member is
   * woken or the time has come.
   *
   * @param untilMs the time at which the answer may be known without any other request
   */
  record Waiting<T>(Ticket ticket, long untilMs) implements ClassicReply<T> {}

  /**
   * A request that waits.
   *
   * @param number different for all requests of a coordinator
   */
  record Ticket(String group, ClassicRequest.RequestingMember member, long number) {}

  /**
   * A member's place in a generation.
   *
   * @param leader the id of the member that shares out the partitions
   * @param isUnchanged whether the leader need not share them out again
   * @param members all members for the leader, and nobody for the others
   */
  record Joined(
      String memberId,
      int generation,
      String protocolType,
      String protocolName,
      String leader,
      boolean isUnchanged,
      List<Peer> members) {
    public Joined {
      members = List.copyOf(members);
    }
  }

  /**
   * A member as the leader sees it.
   *
   * @param metadata what the member said about the chosen protocol
   */
  record Peer(String memberId, Optional<String> instanceId, ByteBuffer metadata) {}

  /** A member's assignment in the present generation; empty if the leader gave it none. */
  record Synced(String protocolType, String protocolName, ByteBuffer assignment) {}

  /** The request is done; there is nothing to return. */
  record Acknowledged() {}

  /** The results of leaving, in the order of the request; empty for a member that has left. */
  record Left(List<Optional<ClassicGroupError>> results) {
    public Left {
      results = List.copyOf(results);
    }
  }

  /** Returns a refusal. */
  static <T> ClassicReply<T> refused(ClassicGroupError refusal) {
    return new Refused<>(refusal);
  }
}
