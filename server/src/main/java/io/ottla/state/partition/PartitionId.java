package io.ottla.state.partition;

import java.util.UUID;

/**
 * Identifies a partition by topic id and partition number. Comparable, so that a hash map stays
 * fast if a client chooses ids that collide. Immutable.
 */
public record PartitionId(UUID topicId, int partition) implements Comparable<PartitionId> {
  @Override
  public int compareTo(PartitionId other) {
    int order = topicId.compareTo(other.topicId);
    return order != 0 ? order : Integer.compare(partition, other.partition);
  }
}
