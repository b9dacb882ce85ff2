package io.ottla.storage.catalog;

import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The rows of a snapshot, indexed by key and adjusted to satisfy the table constraints, as
 * described in {@link CatalogSnapshot}. Effectively immutable: callers must not modify the maps.
 */
record ConsistentRows(
    Map<UUID, ClusterRow> clusters,
    Map<Integer, BrokerRow> brokers,
    Map<UUID, TopicRow> topics,
    Map<PartitionKey, PartitionRow> partitions,
    Map<Long, ProducerRow> producers,
    Map<Long, ConsumerRow> consumers,
    Map<GroupKey, ConsumerGroupRow> consumerGroups,
    Map<GroupKey, OffsetCommitmentRow> offsetCommitments) {

  /** The key of a row of {@code partitions}. */
  record PartitionKey(UUID topicId, int partitionNumber) {}

  /** The key of a row of {@code consumer_groups} and of the corresponding offset commit. */
  record GroupKey(String groupName, UUID topicId, int partitionNumber) {}

  private record TopicName(UUID clusterId, String name) {}

  static ConsistentRows of(CatalogSnapshot snapshot) {
    Map<UUID, ClusterRow> clusters =
        distinctByName(
            indexByKey(snapshot.clusters(), ClusterRow::id, row -> true), ClusterRow::name);
    Map<Integer, BrokerRow> brokers =
        indexByKey(snapshot.brokers(), BrokerRow::id, row -> clusters.containsKey(row.clusterId()));
    Map<UUID, TopicRow> topics =
        distinctByName(
            indexByKey(
                snapshot.topics(), TopicRow::id, row -> clusters.containsKey(row.clusterId())),
            row -> new TopicName(row.clusterId(), row.name()));
    Map<PartitionKey, PartitionRow> partitions =
        indexByKey(
            snapshot.partitions(),
            row -> new PartitionKey(row.topicId(), row.partitionNumber()),
            row -> topics.containsKey(row.topicId()));
    partitions.replaceAll((key, row) -> withKnownLeader(row, brokers));
    Map<GroupKey, ConsumerGroupRow> groups =
        indexByKey(
            snapshot.consumerGroups(),
            row -> new GroupKey(row.groupName(), row.topicId(), row.partitionNumber()),
            row -> topics.containsKey(row.topicId()));
    Map<GroupKey, OffsetCommitmentRow> commits =
        indexByKey(
            snapshot.offsetCommitments(),
            row -> new GroupKey(row.groupName(), row.topicId(), row.partitionNumber()),
            row -> topics.containsKey(row.topicId()));
    commits.forEach(
        (key, row) -> groups.computeIfAbsent(key, missingKey -> unassignedGroupRow(row)));
    return new ConsistentRows(
        clusters,
        brokers,
        topics,
        partitions,
        indexByKey(
            snapshot.producers(), ProducerRow::id, row -> clusters.containsKey(row.clusterId())),
        indexByKey(
            snapshot.consumers(), ConsumerRow::id, row -> clusters.containsKey(row.clusterId())),
        groups,
        commits);
  }

  private static <K, R> Map<K, R> indexByKey(
      Collection<R> rows, Function<R, K> keyOf, Predicate<R> hasParent) {
    Map<K, R> rowsByKey = LinkedHashMap.newLinkedHashMap(rows.size());
    for (R row : rows) {
      if (hasParent.test(row)) {
        rowsByKey.put(keyOf.apply(row), row);
      }
    }
    return rowsByKey;
  }

  /** Removes all but the last row for each name, in place. */
  private static <K, R> Map<K, R> distinctByName(Map<K, R> rows, Function<R, Object> nameOf) {
    Map<Object, K> lastKeyByName = HashMap.newHashMap(rows.size());
    rows.forEach((key, row) -> lastKeyByName.put(nameOf.apply(row), key));
    if (lastKeyByName.size() < rows.size()) {
      rows.entrySet()
          .removeIf(row -> !lastKeyByName.get(nameOf.apply(row.getValue())).equals(row.getKey()));
    }
    return rows;
  }

  private static PartitionRow withKnownLeader(PartitionRow row, Map<Integer, BrokerRow> brokers) {
    if (row.leaderBrokerId().isEmpty() || brokers.containsKey(row.leaderBrokerId().getAsInt())) {
      return row;
    }
    return new PartitionRow(
        row.topicId(),
        row.partitionNumber(),
        OptionalInt.empty(),
        row.replicas(),
        row.createdAtMs());
  }

  private static ConsumerGroupRow unassignedGroupRow(OffsetCommitmentRow commit) {
    return new ConsumerGroupRow(
        commit.groupName(),
        Optional.empty(),
        commit.topicId(),
        commit.partitionNumber(),
        OptionalLong.of(commit.offset()),
        commit.createdAtMs());
  }
}
