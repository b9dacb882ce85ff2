package io.ottla.state.group;

import io.ottla.state.group.model.TopicPartition;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Computes the target assignment of {@link ServerAssignor#RANGE}, with the same result as Kafka.
 * Stateless.
 *
 * <p>Each topic is divided into consecutive ranges, one for each subscriber, and the first ranges
 * get the remainder. All topics order the members in the same way, so topics with equal subscribers
 * and partition counts are co-partitioned. Static members come first, by instance id, and so keep
 * their ranges when they restart with a new member id.
 */
final class RangeAssignor {
  private RangeAssignor() {}

  /**
   * Returns the id of the target owner of each partition.
   *
   * @param partitionCounts the partition count of each topic
   * @param subscribers the ids of the eligible members, by topic; topics may share a set
   * @param instanceIds the instance ids of the static members, by member id
   */
  static SortedMap<TopicPartition, String> assign(
      SortedMap<UUID, Integer> partitionCounts,
      Map<UUID, SortedSet<String>> subscribers,
      Map<String, String> instanceIds) {
    Comparator<String> order =
        Comparator.<String, Boolean>comparing(id -> !instanceIds.containsKey(id))
            .thenComparing(id -> instanceIds.getOrDefault(id, id));
    IdentityHashMap<SortedSet<String>, List<String>> ordered = new IdentityHashMap<>();
    SortedMap<TopicPartition, String> owners = new TreeMap<>();
    subscribers.forEach((topicId, ids) -> {
      List<String> members = ordered.computeIfAbsent(ids, _ -> ids.stream().sorted(order).toList());
      int count = partitionCounts.get(topicId);
      int partition = 0;
      for (int i = 0; i < Math.min(members.size(), count); i++) {
        int end = partition + count / members.size() + (i < count % members.size() ? 1 : 0);
        for (; partition < end; partition++) {
          owners.put(new TopicPartition(topicId, partition), members.get(i));
        }
      }
    });
    return owners;
  }
}
