package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * One topic. Immutable.
 *
 * @param id the topic's id for ever; a topic created again under the same name gets another id
 * @param groupOfPartition element p is the number of the data group that holds partition p
 */
public record Topic(
    @JsonProperty("id") UUID id,
    @JsonProperty("name") String name,
    @JsonProperty("group_of_partition") List<Integer> groupOfPartition,
    @JsonProperty("config") TopicConfig config,
    @JsonProperty("created_at_ms") long createdAtMs) {
  /** The most partitions a topic may have. */
  public static final int MAX_PARTITIONS = 1000;

  /** Stands for a data group where the cluster is to choose one. */
  public static final int ANY_GROUP = 0;

  public Topic {
    Objects.requireNonNull(id, "id");
    config.check();
    groupOfPartition = List.copyOf(groupOfPartition);
    Arguments.check("partitions", groupOfPartition.size(), 1, MAX_PARTITIONS);
    if (!Names.isTopicName(name)) {
      throw new IllegalArgumentException("not a topic name: " + name);
    }
  }

  /**
   * Returns the data groups of a topic's partitions. The groups take turns, from the first one on.
   */
  public static List<Integer> groupsFrom(int firstGroup, int partitions, int dataGroups) {
    return IntStream.range(0, partitions)
        .mapToObj(p -> 1 + (firstGroup - 1 + p) % dataGroups)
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

  /** Returns whether the topic is internal, that is, the system's own. */
  public boolean internal() {
    return Names.isInternal(name);
  }
}
