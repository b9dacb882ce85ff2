package io.ottla.state.group.model;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The content of a group's own record. Immutable.
 *
 * @param protocol the protocol that the group follows
 * @param generation counts the group's assignments, from 1; never decreases
 * @param createdAtMs milliseconds since the epoch; distinguishes a group from a later one of the
 *     same name
 * @param emptySinceMs the time at which the group was first seen without members; 0 if it has
 *     members or was not checked yet
 * @param topics the known topics to which the group's members subscribed
 * @param metadata opaque, for other protocols; empty for Ottla's own
 * @param other fields of a newer version, name to JSON text, kept as they are
 */
public record GroupHeader(
    String protocol,
    int generation,
    long createdAtMs,
    long emptySinceMs,
    SortedMap<UUID, GroupTopic> topics,
    String metadata,
    Map<String, String> other) {
  /** Ottla's own protocol: members poll, the server assigns. */
  public static final String OTTLA = "ottla";

  /** Kafka's classic protocol: members join and sync, one of them assigns. */
  public static final String CLASSIC = "classic";

  /** Kafka's consumer protocol: members send heartbeats, the server assigns. */
  public static final String CONSUMER = "consumer";

  public GroupHeader {
    topics = ImmutableSortedMaps.copyOf(topics);
    other = ImmutableSortedMaps.copyOf(other);
  }

  /** Returns whether this version knows the group's protocol. */
  public boolean isKnown() {
    return protocol.equals(OTTLA) || protocol.equals(CLASSIC) || protocol.equals(CONSUMER);
  }

  /** Creates the header of a group with members. */
  public GroupHeader(
      String protocol,
      int generation,
      long createdAtMs,
      SortedMap<UUID, GroupTopic> topics,
      String metadata,
      Map<String, String> other) {
    this(protocol, generation, createdAtMs, 0, topics, metadata, other);
  }

  public static GroupHeader created(long nowMs) {
    return new GroupHeader(OTTLA, 0, nowMs, new TreeMap<>(), "", Map.of());
  }

  public GroupHeader withGeneration(int next) {
    return new GroupHeader(protocol, next, createdAtMs, emptySinceMs, topics, metadata, other);
  }

  public GroupHeader withTopics(SortedMap<UUID, GroupTopic> known) {
    return new GroupHeader(protocol, generation, createdAtMs, emptySinceMs, known, metadata, other);
  }

  public GroupHeader withEmptySince(long sinceMs) {
    return new GroupHeader(protocol, generation, createdAtMs, sinceMs, topics, metadata, other);
  }

  /**
   * A topic as a group knows it. Immutable.
   *
   * @param partitions the topic's number of partitions when the group last checked
   * @param firstPartitions the number of partitions when the group first subscribed; 0 if the topic
   *     was created later. Partitions added since are read from their first event, wherever the
   *     group started
   */
  public record GroupTopic(UUID id, String name, int partitions, int firstPartitions) {}
}
