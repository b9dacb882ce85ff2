package io.ottla.storage.catalog;

import java.util.List;

/**
 * All rows that a catalog should contain. Immutable.
 *
 * <p>A snapshot is not collected atomically, so inconsistencies are resolved when it is written:
 *
 * <ul>
 *   <li>A row whose parent is missing is dropped.
 *   <li>A partition whose leader is not a known broker is written without a leader.
 *   <li>An offset commit without a group row gets a group row without a member.
 *   <li>If two rows have the same key, the later one wins. Otherwise, order is irrelevant.
 * </ul>
 */
public record CatalogSnapshot(
    List<ClusterRow> clusters,
    List<BrokerRow> brokers,
    List<TopicRow> topics,
    List<PartitionRow> partitions,
    List<ProducerRow> producers,
    List<ConsumerRow> consumers,
    List<ConsumerGroupRow> consumerGroups,
    List<OffsetCommitmentRow> offsetCommitments) {
  public CatalogSnapshot {
    clusters = List.copyOf(clusters);
    brokers = List.copyOf(brokers);
    topics = List.copyOf(topics);
    partitions = List.copyOf(partitions);
    producers = List.copyOf(producers);
    consumers = List.copyOf(consumers);
    consumerGroups = List.copyOf(consumerGroups);
    offsetCommitments = List.copyOf(offsetCommitments);
  }
}
