package io.ottla.state.metadata;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import org.pcollections.TreePMap;

/**
 * The topics of a {@link ClusterView}, and a bounded number of deleted and rejected names.
 * Immutable.
 *
 * @param restoring the topics of the restore in progress, which are in no other map
 * @param deletions oldest first
 * @param partitionUsage the sum of {@link Topic#partitionUsage} over {@code byName}
 */
record TopicIndex(
    TreePMap<String, Topic> byName,
    TreePMap<UUID, Topic> byId,
    TreePMap<UUID, Topic> restoring,
    TreePMap<String, DeletedTopic> deleted,
    List<TopicDeletion> deletions,
    TreePMap<String, RejectedTopic> rejected,
    long partitionUsage,
    TopicChanges changes) {
  static final TopicIndex EMPTY =
      new TopicIndex(
          TreePMap.empty(),
          TreePMap.empty(),
          TreePMap.empty(),
          TreePMap.empty(),
          List.of(),
          TreePMap.empty(),
          0,
          TopicChanges.startingAt(0));

  /** Returns a copy in which the entry at a journal index has added or replaced the topic. */
  TopicIndex with(Topic topic, long index) {
    return new TopicIndex(
        byName.plus(topic.name(), topic),
        byId.plus(topic.id(), topic),
        restoring,
        deleted,
        deletions,
        rejected,
        partitionUsage - usageOf(topic.name()) + topic.partitionUsage(),
        changes.plus(index, topic.id()));
  }

  /** Returns a copy in which the entry at a journal index has removed the topic. */
  TopicIndex without(Topic topic, long index) {
    return new TopicIndex(
        byName.minus(topic.name()),
        byId.minus(topic.id()),
        restoring,
        deleted,
        deletions,
        rejected,
        partitionUsage - usageOf(topic.name()),
        changes.plus(index, topic.id()));
  }

  private int usageOf(String name) {
    Topic topic = byName.get(name);
    return topic == null ? 0 : topic.partitionUsage();
  }

  TopicIndex with(TopicChanges newChanges) {
    return new TopicIndex(
        byName, byId, restoring, deleted, deletions, rejected, partitionUsage, newChanges);
  }

  TopicIndex withRestoring(List<Topic> topics) {
    TreePMap<UUID, Topic> updated = TreePMap.empty();
    for (Topic topic : topics) {
      updated = updated.plus(topic.id(), topic);
    }
    return new TopicIndex(
        byName, byId, updated, deleted, deletions, rejected, partitionUsage, changes);
  }

  /** Returns a copy that tracks a deletion, and evicts the oldest one if there are too many. */
  TopicIndex with(DeletedTopic topic) {
    TreePMap<String, DeletedTopic> updated = deleted.plus(topic.name(), topic);
    if (updated.size() > DeletedTopic.MAX_TRACKED_NAMES) {
      updated =
          updated.minus(
              Collections.min(updated.values(), Comparator.comparingLong(DeletedTopic::index))
                  .name());
    }
    return new TopicIndex(
        byName, byId, restoring, updated, deletions, rejected, partitionUsage, changes);
  }

  /** Returns a copy with the newest of these deletions that fit. */
  TopicIndex withDeletions(List<TopicDeletion> oldestFirst) {
    int weight = oldestFirst.stream().mapToInt(TopicDeletion::weight).sum();
    int first = 0;
    while (weight > TopicDeletion.MAX_TOTAL_WEIGHT) {
      weight -= oldestFirst.get(first++).weight();
    }
    List<TopicDeletion> kept = List.copyOf(oldestFirst.subList(first, oldestFirst.size()));
    return new TopicIndex(
        byName, byId, restoring, deleted, kept, rejected, partitionUsage, changes);
  }

  /** Returns a copy that tracks a rejection, and evicts the oldest one if there are too many. */
  TopicIndex with(RejectedTopic topic) {
    TreePMap<String, RejectedTopic> others = rejected.minus(topic.name());
    if (others.size() >= RejectedTopic.MAX_TRACKED_NAMES) {
      others =
          others.minus(
              Collections.min(others.values(), Comparator.comparingLong(RejectedTopic::timeMs))
                  .name());
    }
    return withRejected(others.plus(topic.name(), topic));
  }

  TopicIndex withoutRejected(String name) {
    return withRejected(rejected.minus(name));
  }

  private TopicIndex withRejected(TreePMap<String, RejectedTopic> updated) {
    return new TopicIndex(
        byName, byId, restoring, deleted, deletions, updated, partitionUsage, changes);
  }
}
