package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * The metadata of a topic. Immutable.
 *
 * @param id the permanent id; a topic that is recreated under the same name gets a new one
 * @param groupOfPartition the data group that holds each partition, indexed by partition number
 */
public record Topic(
    @JsonProperty("id") UUID id,
    @JsonProperty("name") String name,
    @JsonProperty("group_of_partition") List<Integer> groupOfPartition,
    @JsonProperty("config") TopicConfig config,
    @JsonProperty("created_at_ms") long createdAtMs) {
  /** The maximum number of partitions per topic. */
  public static final int MAX_PARTITIONS = 1000;

  /** A placeholder for a data group number that requests automatic placement. */
  public static final int ANY_GROUP = 0;

  public Topic {
    Objects.requireNonNull(id, "id");
    config.requireValid();
    groupOfPartition = List.copyOf(groupOfPartition);
    Arguments.checkRange("partitions", groupOfPartition.size(), 1, MAX_PARTITIONS);
    if (!Names.isTopicName(name)) {
      throw new IllegalArgumentException("invalid topic name: " + name);
    }
  }

  /**
   * Returns the data group of each partition, assigned round-robin starting at {@code firstGroup}.
   * Groups are numbered from 1.
   */
  public static List<Integer> assignRoundRobin(int firstGroup, int partitions, int groupCount) {
    return IntStream.range(0, partitions)
        .mapToObj(p -> 1 + (firstGroup - 1 + p) % groupCount)
        .toList();
  }

  /** Returns the number of partitions. */
  public int partitions() {
    return groupOfPartition.size();
  }

  /** Returns whether the topic has a partition with this number. */
  public boolean hasPartition(int partition) {
    return partition >= 0 && partition < partitions();
  }

  /** Returns whether this is an internal topic, which only the server writes to. */
  public boolean internal() {
    return Names.isInternal(name);
  }
}
