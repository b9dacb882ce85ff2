package io.ottla.storage.catalog;

import java.util.List;

/**
 * All rows that a catalog must show. Immutable.
 *
 * <p>The parts of a snapshot may have changed while it was put together. So a row without its
 * parent is left out, and a leader that is not a known broker is shown as none. A commit without
 * its group row gets a group row without an owner. Of two rows with the same key, the later one
 * counts. Otherwise the order does not matter.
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
