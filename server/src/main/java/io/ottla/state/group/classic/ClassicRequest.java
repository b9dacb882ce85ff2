package io.ottla.state.group.classic;

import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.TopicPartition;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;

/**
 * A request of a client to the coordinator of a classic group. Immutable; nobody changes the
 * buffers or their positions.
 */
public sealed interface ClassicRequest {
  /** The generation of a request that belongs to no generation. */
  int NO_GENERATION = -1;

  String group();

  /**
   * The member that sends a request.
   *
   * @param memberId the id that the coordinator gave it; empty if it has none yet
   * @param instanceId the name that a static member keeps when it is restarted
   */
  record RequestingMember(String memberId, Optional<String> instanceId) {}

  /**
   * The description that a client gives of itself when it joins.
   *
   * @param host its address, for people
   * @param sessionTimeoutMs the time for which it may be silent
   * @param rebalanceTimeoutMs the time that it may take to join again
   */
  record JoiningClient(
      String clientId, String host, long sessionTimeoutMs, long rebalanceTimeoutMs) {}

  /**
   * A way to share out partitions that a member supports.
   *
   * @param metadata what the member tells the leader. Only clients understand it
   * @param topics the topics that the metadata names; empty if it is not a consumer's
   */
  record Protocol(String name, ByteBuffer metadata, List<String> topics) {
    public Protocol {
      topics = List.copyOf(topics);
    }
  }

  /** A partition by the name of its topic. */
  record CommittedPartition(String topic, int partition) {}

  /**
   * The partitions that the leader gives a member.
   *
   * @param bytes the assignment as clients understand it
   * @param partitions the partitions that it names; empty if it is not a consumer's
   */
  record Assignment(ByteBuffer bytes, List<CommittedPartition> partitions) {
    /** The assignment of a member that the leader gave none. */
    public static final Assignment NONE = new Assignment(ByteBuffer.allocate(0), List.of());

    public Assignment {
      partitions = List.copyOf(partitions);
    }
  }

  /**
   * Joins the group, or joins it again.
   *
   * @param newMemberId the id for a member that has none
   * @param idFirst whether a new member must learn its id before it is let in
   * @param protocols the supported protocols, the preferred one first
   */
  record Join(
      String group,
      RequestingMember caller,
      String newMemberId,
      boolean idFirst,
      JoiningClient client,
      String protocolType,
      List<Protocol> protocols)
      implements ClassicRequest {
    public Join {
      protocols = List.copyOf(protocols);
    }
  }

  /**
   * Asks for the member's assignment.
   *
   * @param protocolType empty if the client does not say
   * @param protocolName empty if the client does not say
   * @param assignments what the leader gives each member, by member id; empty for all others
   */
  record Sync(
      String group,
      RequestingMember caller,
      int generation,
      Optional<String> protocolType,
      Optional<String> protocolName,
      Map<String, Assignment> assignments)
      implements ClassicRequest {
    public Sync {
      assignments = Map.copyOf(assignments);
    }
  }

  /** Keeps the member's session alive. */
  record Heartbeat(String group, RequestingMember caller, int generation)
      implements ClassicRequest {}

  /** Removes members. A caller without a member id is found by its instance id. */
  record Leave(String group, List<RequestingMember> callers) implements ClassicRequest {
    public Leave {
      callers = List.copyOf(callers);
    }
  }

  /**
   * Commits exactly these offsets.
   *
   * @param generation {@link #NO_GENERATION} if the caller is no member
   */
  record Commit(
      String group,
      RequestingMember caller,
      int generation,
      SortedMap<TopicPartition, CommittedOffset> offsets)
      implements ClassicRequest {}
}
