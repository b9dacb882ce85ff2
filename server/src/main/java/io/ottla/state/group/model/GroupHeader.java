package io.ottla.state.group.model;

import io.ottla.security.authorization.Owner;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The group-level state of a consumer group, excluding its members and offsets. Immutable.
 *
 * @param protocol the group protocol in use
 * @param generation incremented for each new assignment, the first of which is 1; never decreases
 * @param createdAtMs the creation time in milliseconds by the guarded clock, which distinguishes
 *     the group from a recreated one with the same name
 * @param emptySinceMs when the group was first found without members; 0 if it has members or has
 *     not been checked yet
 * @param topics the resolved topics that members have subscribed to, by id
 * @param metadata opaque protocol-specific state; empty for the HTTP protocol
 * @param owner the owner that created the group, against whose share its memory counts
 */
public record GroupHeader(
    String protocol,
    int generation,
    long createdAtMs,
    long emptySinceMs,
    SortedMap<UUID, GroupTopic> topics,
    String metadata,
    Owner owner) {
  /** Ottla's HTTP protocol: members poll, and the server assigns partitions. */
  public static final String OTTLA = "ottla";

  /** The Kafka classic protocol: members join and sync, and the group leader assigns partitions. */
  public static final String CLASSIC = "classic";

  /**
   * The Kafka consumer protocol (KIP-848): members send heartbeats, and the server assigns
   * partitions.
   */
  public static final String CONSUMER = "consumer";

  public GroupHeader {
    topics = ImmutableSortedMaps.copyOf(topics);
  }

  /** Returns the header of a new HTTP group, at generation 0. */
  public static GroupHeader initial(long nowMs, Owner owner) {
    return new GroupHeader(OTTLA, 0, nowMs, 0, new TreeMap<>(), "", owner);
  }

  /** Returns when the group subscribed to a topic, or else when it was created. */
  long subscribedAtMs(UUID topicId) {
    GroupTopic topic = topics.get(topicId);
    return topic == null ? createdAtMs : Math.max(createdAtMs, topic.subscribedAtMs());
  }

  public GroupHeader withGeneration(int newGeneration) {
    return new GroupHeader(
        protocol, newGeneration, createdAtMs, emptySinceMs, topics, metadata, owner);
  }

  public GroupHeader withTopics(SortedMap<UUID, GroupTopic> newTopics) {
    return new GroupHeader(
        protocol, generation, createdAtMs, emptySinceMs, newTopics, metadata, owner);
  }

  public GroupHeader withEmptySince(long sinceMs) {
    return new GroupHeader(protocol, generation, createdAtMs, sinceMs, topics, metadata, owner);
  }

  /**
   * A subscribed topic as recorded in the group. Immutable.
   *
   * @param partitions the partition count at the last rebalance
   * @param initialPartitionCount the partition count when the group first subscribed, or 0 if the
   *     topic was created later; partitions added since are read from the beginning, regardless of
   *     the subscription's start position
   * @param subscribedAtMs when the group first subscribed, by the guarded clock; 0 if unknown
   * @param unsubscribedSinceMs when the group was first found to have left the topic (see {@link
   *     Group#hasLeft}); 0 if it has not
   */
  public record GroupTopic(
      UUID id,
      String name,
      int partitions,
      int initialPartitionCount,
      long subscribedAtMs,
      long unsubscribedSinceMs) {
    /** Creates a topic that a member subscribes to. */
    public GroupTopic(
        UUID id, String name, int partitions, int initialPartitionCount, long subscribedAtMs) {
      this(id, name, partitions, initialPartitionCount, subscribedAtMs, 0);
    }

    public GroupTopic withUnsubscribedSince(long sinceMs) {
      return new GroupTopic(id, name, partitions, initialPartitionCount, subscribedAtMs, sinceMs);
    }
  }
}
