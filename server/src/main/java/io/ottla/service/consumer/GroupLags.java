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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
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
   * Returns a group's lag in events, by topic name. Covers the topics that its members subscribe to
   * and those in which it has committed offsets, unless it {@link Group#hasLeft has left} them. A
   * lag is empty if a partition of the topic is unavailable.
   */
  public Map<String, OptionalLong> lagByTopic(Group group) {
    Map<UUID, Long> byTopic = new HashMap<>();
    group
        .offsets()
        .forEach(
            (partition, commit) ->
                byTopic.merge(partition.topicId(), lag(partition, commit.offset()), this::sum));
    group
        .header()
        .ifPresent(header -> addLagWithoutCommit(byTopic, group, header.topics().values()));
    Map<String, OptionalLong> byName = new TreeMap<>();
    byTopic.forEach(
        (topicId, lag) ->
            view.topic(topicId)
                .filter(topic -> !group.hasLeft(topic.name()))
                .ifPresent(
                    topic ->
                        byName.put(
                            topic.name(),
                            lag == UNKNOWN ? OptionalLong.empty() : OptionalLong.of(lag))));
    return byName;
  }

  /** Returns the sum of the lags, or empty if any of them is unknown. */
  public static OptionalLong sum(Iterable<OptionalLong> lags) {
    long sum = 0;
    for (OptionalLong lag : lags) {
      if (lag.isEmpty()) {
        return OptionalLong.empty();
      }
      sum += lag.getAsLong();
    }
    return OptionalLong.of(sum);
  }

  private void addLagWithoutCommit(
      Map<UUID, Long> byTopic, Group group, Iterable<GroupTopic> subscribed) {
    for (GroupTopic topic : subscribed) {
      for (int i = 0; i < topic.partitions(); i++) {
        TopicPartition partition = new TopicPartition(topic.id(), i);
        if (!group.offsets().containsKey(partition)) {
          byTopic.merge(topic.id(), lag(partition, 0), this::sum);
        }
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
