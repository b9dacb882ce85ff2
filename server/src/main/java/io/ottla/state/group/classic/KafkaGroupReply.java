package io.ottla.state.group.classic;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * A coordinator's reply to a Kafka group request. Immutable.
 *
 * @param <T> the result type of a successful request
 */
public sealed interface KafkaGroupReply<T> {
  /** The request succeeded. */
  record Ready<T>(T value) implements KafkaGroupReply<T> {}

  /** The request was rejected. */
  record Rejected<T>(KafkaGroupError error) implements KafkaGroupReply<T> {}

  /**
   * The request is waiting for other members. The caller polls again with the ticket when it is
   * woken, or at {@code retryAtMs}.
   *
   * @param retryAtMs the time at which the request may complete even if no other request arrives
   */
  record Waiting<T>(Ticket ticket, long retryAtMs) implements KafkaGroupReply<T> {}

  /**
   * A handle to a waiting request.
   *
   * @param id unique among the requests of one coordinator
   */
  record Ticket(String group, ClassicRequest.RequestingMember member, long id) {}

  /**
   * The result of a JoinGroup request.
   *
   * @param leaderId the id of the member that assigns the partitions
   * @param skipAssignment whether the existing assignment remains valid, so that the leader need
   *     not compute one
   * @param members all members if the recipient is the leader, otherwise empty
   */
  record JoinResult(
      String memberId,
      int generation,
      String protocolType,
      String protocolName,
      String leaderId,
      boolean skipAssignment,
      List<MemberMetadata> members) {
    public JoinResult {
      members = List.copyOf(members);
    }
  }

  /**
   * A member as listed in the leader's JoinGroup response.
   *
   * @param metadata the member's metadata for the selected protocol
   */
  record MemberMetadata(String memberId, Optional<String> instanceId, ProtocolMetadata metadata) {}

  /**
   * The result of a SyncGroup request.
   *
   * @param assignment the member's assignment in the current generation; empty if the leader sent
   *     none
   */
  record SyncResult(String protocolType, String protocolName, ByteBuffer assignment) {}

  /** Success without a value. */
  record Acknowledged() {}

  /**
   * The result of a LeaveGroup request.
   *
   * @param results one entry per member, in request order: an error, or empty on success
   */
  record LeaveResult(List<Optional<KafkaGroupError>> results) {
    public LeaveResult {
      results = List.copyOf(results);
    }
  }

  /** Returns a reply that rejects the request. */
  static <T> KafkaGroupReply<T> rejected(KafkaGroupError error) {
    return new Rejected<>(error);
  }
}
