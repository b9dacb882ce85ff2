package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.storage.topic.TopicExpansion;
import io.ottla.storage.topic.TopicOrigin;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * The metadata of a topic. Immutable.
 *
 * @param id the permanent id; a topic that is recreated under the same name gets a new one
 * @param groupOfPartition the data group that holds each partition, indexed by partition number
 * @param origins the topics from which this one was restored, directly or through earlier restores,
 *     oldest first. An event was first published to the first origin whose end offset exceeds the
 *     event's offset, or else to this topic
 * @param expansions the most recent increases of the partition count, oldest first: the last
 *     {@value #MAX_EXPANSIONS}, and those that were then within {@link TopicConfig#heapIdWindowMs}
 * @param precedence a copy of the deployment's {@link TopicClaims} to the name when the topic was
 *     created. It is read only if the deployment has no entry, as after the loss of all disks
 */
public record Topic(
    @JsonProperty("id") UUID id,
    @JsonProperty("name") String name,
    @JsonProperty("group_of_partition") List<Integer> groupOfPartition,
    @JsonProperty("config") TopicConfig config,
    @JsonProperty("created_at_ms") long createdAtMs,
    @JsonProperty("origins") List<TopicOrigin> origins,
    @JsonProperty("expansions") List<TopicExpansion> expansions,
    @JsonProperty("precedence") Precedence precedence) {
  /** The maximum number of partitions per topic. */
  public static final int MAX_PARTITIONS = 1000;

  /** A placeholder for a data group number that requests automatic placement. */
  public static final int ANY_GROUP = 0;

  /** The number of expansions that a topic records regardless of their age. */
  public static final int MAX_EXPANSIONS = 8;

  private static final int OVERRIDE_OVERHEAD_BYTES = 64;
  private static final int OVERRIDE_BYTES_PER_PARTITION = 1024;

  /** Creates a topic that has been neither restored nor expanded. */
  public Topic(
      UUID id, String name, List<Integer> groupOfPartition, TopicConfig config, long createdAtMs) {
    this(id, name, groupOfPartition, config, createdAtMs, List.of(), List.of(), Precedence.FIRST);
  }

  public Topic {
    Objects.requireNonNull(id, "id");
    Objects.requireNonNull(config, "config");
    groupOfPartition = List.copyOf(groupOfPartition);
    origins = List.copyOf(origins);
    expansions = List.copyOf(expansions);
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

  /** Returns a copy with the same partitions in other data groups. */
  public Topic withGroups(List<Integer> groups) {
    return new Topic(id, name, groups, config, createdAtMs, origins, expansions, precedence);
  }

  /** Returns a copy with another precedence. */
  public Topic with(Precedence newPrecedence) {
    return new Topic(
        id, name, groupOfPartition, config, createdAtMs, origins, expansions, newPrecedence);
  }

  /**
   * Returns a copy with a new configuration and possibly more partitions.
   *
   * @param groups the data group of each partition, including any new ones
   * @param nowMs the guarded time of the change
   */
  public Topic altered(TopicConfig newConfig, List<Integer> groups, long nowMs) {
    List<TopicExpansion> updated = new ArrayList<>(expansions);
    if (groups.size() > partitions()) {
      updated.add(new TopicExpansion(partitions(), nowMs));
    }
    while (updated.size() > MAX_EXPANSIONS
        && updated.getFirst().timeMs() < nowMs - newConfig.heapIdWindowMs()) {
      updated.removeFirst();
    }
    return new Topic(id, name, groups, newConfig, createdAtMs, origins, updated, precedence);
  }

  /**
   * Returns the recorded partition counts that the topic has had after a time in epoch
   * milliseconds, newest first.
   */
  public List<Integer> partitionCountsAfter(long timeMs) {
    List<Integer> counts = new ArrayList<>(List.of(partitions()));
    for (TopicExpansion expansion : expansions.reversed()) {
      if (expansion.timeMs() > timeMs) {
        counts.add(expansion.previousPartitions());
      }
    }
    return counts;
  }

  /**
   * Returns every partition count that the topic may have had after a time in epoch milliseconds.
   * If some are no longer recorded, these are all smaller counts.
   */
  public List<Integer> possibleCountsAfter(long timeMs) {
    List<Integer> counts = partitionCountsAfter(timeMs);
    if (counts.size() > Math.max(MAX_EXPANSIONS, expansions.size())) {
      IntStream.range(1, counts.getLast()).forEach(counts::add);
    }
    return counts;
  }

  /**
   * Returns the age in milliseconds up to which feature level 1 finds the partition of an id,
   * because the partition count of its time is still recorded. It is at most 24 hours.
   */
  public long maxIdWindowMs(long nowMs) {
    return expansions.size() < MAX_EXPANSIONS
        ? TopicConfig.MAX_HEAP_ID_WINDOW_MS
        : Math.clamp(
            nowMs - expansions.getFirst().timeMs(),
            config.heapIdWindowMs(),
            TopicConfig.MAX_HEAP_ID_WINDOW_MS);
  }

  /** Returns the number of partitions. */
  public int partitions() {
    return groupOfPartition.size();
  }

  /**
   * Returns the topic's usage of the limit on partitions. Each full KiB of overrides counts as one
   * more partition.
   */
  int partitionUsage() {
    int overrideBytes =
        config.overrides().values().stream()
            .mapToInt(value -> OVERRIDE_OVERHEAD_BYTES + value.length())
            .sum();
    return partitions() + overrideBytes / OVERRIDE_BYTES_PER_PARTITION;
  }

  /** Returns whether the topic has a partition with this number. */
  public boolean hasPartition(int partition) {
    return partition >= 0 && partition < partitions();
  }

  /** Returns {@code NAME-ID}, which tells a topic from the others that have had its name. */
  public static String uniqueName(String name, UUID id) {
    return name + "-" + id;
  }

  /** Returns whether a text is this topic's name, or its {@link #uniqueName}. */
  public boolean isNamed(String text) {
    return text.startsWith(name) && (text.equals(name) || text.equals(uniqueName(name, id)));
  }

  /** Returns the subject for a topic's keys, as Confluent's {@code TopicNameStrategy} does. */
  public static String keySubject(String topicName) {
    return topicName + "-key";
  }

  /** Returns the subject that holds the schemas of this topic's values. */
  public String valueSubject() {
    return valueSubject(name);
  }

  /** Returns the subject for a topic's values, as Confluent's {@code TopicNameStrategy} does. */
  public static String valueSubject(String topicName) {
    return topicName + "-value";
  }

  /** Returns whether this is an internal topic, which only the server writes to. */
  public boolean internal() {
    return Names.isInternal(name);
  }
}
