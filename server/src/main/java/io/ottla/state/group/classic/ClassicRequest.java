package io.ottla.state.group.classic;

import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.TopicPartition;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/**
 * A client request to the coordinator of a classic group. Immutable; the contents and positions of
 * its buffers must not be modified.
 */
public sealed interface ClassicRequest {
  /** The generation sent by a client that is not a group member. */
  int NO_GENERATION = -1;

  String group();

  /**
   * Identifies the member that a request is from.
   *
   * @param memberId the id issued by the coordinator; empty if the member has none yet
   * @param instanceId the {@code group.instance.id} of a static member, which is stable across
   *     restarts
   */
  record RequestingMember(String memberId, Optional<String> instanceId) {}

  /**
   * The client details and timeouts of a JoinGroup request.
   *
   * @param host the client's address, for display only
   * @param sessionTimeoutMs the maximum time between heartbeats
   * @param rebalanceTimeoutMs the maximum time the member may take to rejoin during a rebalance
   */
  record JoiningClient(
      String clientId, String host, long sessionTimeoutMs, long rebalanceTimeoutMs) {}

  /**
   * An assignment protocol that a member supports, such as {@code range}.
   *
   * @param metadata the bytes that are passed to the group leader
   */
  record Protocol(String name, ProtocolMetadata metadata) {
    /** Creates a protocol; see {@link ProtocolMetadata#of}. */
    public Protocol(String name, ByteBuffer metadata, List<String> topics) {
      this(name, ProtocolMetadata.of(metadata, topics));
    }

    /**
     * Returns the subscribed topics, sorted and distinct; empty if the member is not a consumer.
     */
    public List<String> topics() {
      return metadata.topics();
    }
  }

  /**
   * A partition identified by topic name rather than topic id. Comparable, so that a hash map stays
   * fast if a client chooses names that collide.
   */
  record NamedTopicPartition(String topic, int partition)
      implements Comparable<NamedTopicPartition> {
    @Override
    public int compareTo(NamedTopicPartition other) {
      int order = topic.compareTo(other.topic);
      return order != 0 ? order : Integer.compare(partition, other.partition);
    }
  }

  /**
   * The assignment that the group leader computed for a member.
   *
   * @param bytes the serialized assignment, which is passed to the member unchanged
   * @param partitions the partitions decoded from it; empty if the member is not a consumer
   */
  record Assignment(ByteBuffer bytes, List<NamedTopicPartition> partitions) {
    /** The empty assignment, for members that the leader omitted. */
    public static final Assignment NONE = new Assignment(ByteBuffer.allocate(0), List.of());

    public Assignment {
      partitions = List.copyOf(partitions);
    }
  }

  /**
   * A JoinGroup request from a new or rejoining member.
   *
   * @param newMemberId the id to issue if the member has none
   * @param requireKnownMemberId whether a new dynamic member must rejoin with its issued id before
   *     it is admitted (KIP-394)
   * @param protocols the supported protocols, in order of preference
   * @param maxSubscriptionBytes the most metadata that the server has memory to send to the leader
   */
  record Join(
      String group,
      RequestingMember member,
      String newMemberId,
      boolean requireKnownMemberId,
      JoiningClient client,
      String protocolType,
      List<Protocol> protocols,
      long maxSubscriptionBytes)
      implements ClassicRequest {
    public Join {
      // A member's record has one list of topics, from which all of its protocols are restored.
      protocols =
          haveEqualTopics(protocols)
              ? List.copyOf(protocols)
              : protocols.stream()
                  .map(protocol -> new Protocol(protocol.name(), protocol.metadata().uncut()))
                  .toList();
    }

    private static boolean haveEqualTopics(List<Protocol> protocols) {
      return protocols.stream()
          .allMatch(next -> next.topics().equals(protocols.getFirst().topics()));
    }
  }

  /**
   * A SyncGroup request, which fetches the member's assignment.
   *
   * @param protocolType empty if the client omitted it
   * @param protocolName empty if the client omitted it
   * @param assignments the assignments by member id if the sender is the leader, otherwise empty
   */
  record Sync(
      String group,
      RequestingMember member,
      int generation,
      Optional<String> protocolType,
      Optional<String> protocolName,
      Map<String, Assignment> assignments)
      implements ClassicRequest {
    public Sync {
      // Map.copyOf takes quadratic time for member ids that collide.
      assignments = Collections.unmodifiableMap(new HashMap<>(assignments));
    }
  }

  /** A Heartbeat request, which keeps the member's session alive. */
  record Heartbeat(String group, RequestingMember member, int generation)
      implements ClassicRequest {}

  /** A LeaveGroup request. Members without a member id are looked up by instance id. */
  record Leave(String group, List<RequestingMember> members) implements ClassicRequest {
    public Leave {
      members = List.copyOf(members);
    }
  }

  /**
   * An OffsetCommit request. The offsets may be lower than the committed ones.
   *
   * @param generation {@link #NO_GENERATION} if the client is not a group member
   */
  record Commit(
      String group,
      RequestingMember member,
      int generation,
      SortedMap<TopicPartition, CommittedOffset> offsets)
      implements ClassicRequest {}
}
