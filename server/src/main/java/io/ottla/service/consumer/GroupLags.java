package io.ottla.service.consumer;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader.GroupTopic;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.PartitionReader.Range;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Computes how far the consumer groups of a cluster are behind, by topic. Each partition's offsets
 * are looked up once, however many groups read it. Reads no file. One owner.
 */
public final class GroupLags {
  /** The lag in a topic of which some partition cannot be asked now. */
  private static final long UNKNOWN = -1;

  private final ClusterView view;
  private final ServingCluster cluster;
  private final Map<Integer, Optional<PartitionReader>> readers = new HashMap<>();

  /** The offsets of the partitions that were looked up, by topic. */
  private final Map<UUID, List<Optional<Range>>> ranges = new HashMap<>();

  /** Creates it for one moment of a cluster. */
  public GroupLags(ServingCluster cluster) {
    this.view = cluster.view();
    this.cluster = cluster;
  }

  /**
   * Returns the number of events that a group has not committed, by the names of its topics. These
   * are the topics that its members read, and those in which it has a commit. The number is empty
   * if a partition of the topic cannot be asked now.
   */
  public Map<String, OptionalLong> of(Group group) {
    Map<UUID, Long> byTopic = new HashMap<>();
    group
        .offsets()
        .forEach(
            (partition, commit) ->
                byTopic.merge(partition.topicId(), lag(partition, commit.offset()), this::sum));
    group.header().ifPresent(header -> addUncommitted(byTopic, group, header.topics().values()));
    Map<String, OptionalLong> byName = new TreeMap<>();
    byTopic.forEach(
        (topicId, events) ->
            view.topic(topicId)
                .ifPresent(
                    topic ->
                        byName.put(
                            topic.name(),
                            events == UNKNOWN ? OptionalLong.empty() : OptionalLong.of(events))));
    return byName;
  }

  /** Returns the sum of the lags in some topics; empty if one of them is not known. */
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

  private void addUncommitted(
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

  private long sum(long one, long other) {
    return one == UNKNOWN || other == UNKNOWN ? UNKNOWN : one + other;
  }

  private long lag(TopicPartition partition, long committed) {
    List<Optional<Range>> ofTopic =
        ranges.computeIfAbsent(
            partition.topicId(), id -> view.topic(id).map(this::ranges).orElse(List.of()));
    if (partition.partition() >= ofTopic.size()) {
      return 0; // the topic is deleted
    }
    return ofTopic
        .get(partition.partition())
        .map(range -> Math.max(0, range.endOffset() - Math.max(committed, range.startOffset())))
        .orElse(UNKNOWN);
  }

  private List<Optional<Range>> ranges(Topic topic) {
    List<Optional<Range>> found = new ArrayList<>();
    for (int i = 0; i < topic.partitions(); i++) {
      int partition = i;
      found.add(
          readers
              .computeIfAbsent(
                  topic.groupOfPartition().get(i), number -> cluster.dataGroup(number).anyReader())
              .flatMap(reader -> reader.stableRange(topic.id(), partition)));
    }
    return found;
  }
}
