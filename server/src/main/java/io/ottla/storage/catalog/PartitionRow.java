package io.ottla.storage.catalog;

import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * A row of {@code partitions}. Immutable.
 *
 * @param leaderBrokerId the id of the leader, or empty if there is none
 * @param replicas the ids of the brokers that host a replica; stored as a JSON array
 */
public record PartitionRow(
    UUID topicId,
    int partitionNumber,
    OptionalInt leaderBrokerId,
    List<Integer> replicas,
    long createdAtMs) {
  public PartitionRow {
    replicas = List.copyOf(replicas);
  }
}
