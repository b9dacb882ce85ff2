package io.ottla.service.consumer;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader.GroupTopic;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Computes the per-topic lag of a cluster's consumer groups. The offset range of each partition is
 * looked up once and cached for all groups. Does no file I/O. Not thread-safe.
 */
public final class GroupLags {
  /** Sentinel for the lag of a topic that has an unavailable partition. */
  private static final long UNKNOWN = -1;

  private final ClusterView view;
  private final ServingCluster cluster;
  private final Map<Integer, Optional<PartitionReader>> readers = new HashMap<>();

  /** Cached offset ranges by topic id, indexed by partition. Empty for an unavailable partition. */
  private final Map<UUID, List<Optional<LogOffsets>>> rangesByTopic = new HashMap<>();

  /** Creates a short-lived instance for the current snapshot of the cluster's metadata. */
  public GroupLags(ServingCluster cluster) {
    this.view = cluster.view();
    this.cluster = cluster;
  }

  /**
   * Returns the sorted names of the topics that a group's members subscribe to, and of those in
   * which it has committed offsets, unless it {@link Group#hasLeft has left} them.
   */
  public Set<String> topicsOf(Group group) {
    Set<UUID> ids = new HashSet<>();
    group.offsets().keySet().forEach(partition -> ids.add(partition.topicId()));
    group.header().ifPresent(header -> ids.addAll(header.topics().keySet()));
    Set<String> names = new TreeSet<>();
    ids.forEach(id -> consumedTopic(group, id).ifPresent(names::add));
    return names;
  }

  private Optional<String> consumedTopic(Group group, UUID topicId) {
    return view.topic(topicId).map(Topic::name).filter(name -> !group.hasLeft(name));
  }

  /**
   * Returns a group's lag in events, in each of {@link #topicsOf its topics}. A partition counts
   * only if it is known where the group reads it, and a topic with events and without such a
   * partition is omitted. A lag is empty if a partition that counts is unavailable.
   */
  public Map<String, OptionalLong> lagByTopic(Group group) {
    Map<UUID, Long> byTopic = new HashMap<>();
    group
        .offsets()
        .forEach((partition, commit) -> {
          if (commit.offset() >= 0) {
            byTopic.merge(partition.topicId(), lag(partition, commit.offset()), this::sum);
          }
        });
    group
        .header()
        .ifPresent(header -> addLagWithoutCommit(byTopic, group, header.topics().values()));
    Map<String, OptionalLong> byName = new TreeMap<>();
    byTopic.forEach((topicId, lag) ->
        consumedTopic(group, topicId)
            .ifPresent(name ->
                byName.put(name, lag == UNKNOWN ? OptionalLong.empty() : OptionalLong.of(lag))));
    return byName;
  }

  /** Returns the sum of a group's lags in some topics, or empty if none counts or any is empty. */
  public static OptionalLong sum(Map<String, OptionalLong> lags, Set<String> topics) {
    return lags.containsValue(OptionalLong.empty()) || (lags.isEmpty() && !topics.isEmpty())
        ? OptionalLong.empty()
        : OptionalLong.of(lags.values().stream().mapToLong(OptionalLong::getAsLong).sum());
  }

  private void addLagWithoutCommit(
      Map<UUID, Long> byTopic, Group group, Iterable<GroupTopic> subscribed) {
    for (GroupTopic topic : subscribed) {
      boolean isEmpty = true;
      for (int i = 0; i < topic.partitions(); i++) {
        TopicPartition partition = new TopicPartition(topic.id(), i);
        if (group.offset(partition).isEmpty() && group.startsAtBeginning()) {
          byTopic.merge(topic.id(), lag(partition, 0), this::sum);
        }
        isEmpty = isEmpty && lag(partition, 0) == 0;
      }
      if (isEmpty) {
        byTopic.putIfAbsent(topic.id(), 0L);
      }
    }
  }

  private long sum(long first, long second) {
    return first == UNKNOWN || second == UNKNOWN ? UNKNOWN : first + second;
  }

  private long lag(TopicPartition partition, long committed) {
    List<Optional<LogOffsets>> topicRanges =
        rangesByTopic.computeIfAbsent(
            partition.topicId(), id -> view.topic(id).map(this::lookUpRanges).orElse(List.of()));
    if (partition.partition() >= topicRanges.size()) {
      return 0; // the topic was deleted
    }
    return topicRanges
        .get(partition.partition())
        .map(offsets -> offsets.lag(committed))
        .orElse(UNKNOWN);
  }

  private List<Optional<LogOffsets>> lookUpRanges(Topic topic) {
    List<Optional<LogOffsets>> ranges = new ArrayList<>();
    for (int i = 0; i < topic.partitions(); i++) {
      int partition = i;
      ranges.add(
          readers
              .computeIfAbsent(
                  topic.groupOfPartition().get(i),
                  dataGroupId -> cluster.dataGroup(dataGroupId).anyReader())
              .flatMap(reader -> reader.offsets(topic.id(), partition)));
    }
    return ranges;
  }
}
