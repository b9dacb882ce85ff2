package io.ottla.service.consumer.offset;

import java.util.List;

/**
 * The new positions of the partitions affected by a seek.
 *
 * @param cursor the cursor for the next poll, in which other partitions start at their last commit
 */
public record SeekResult(
    long consumerId, String group, List<PartitionPosition> positions, String cursor) {
  /**
   * The consumer's position in one partition.
   *
   * @param offset the next offset to read
   */
  public record PartitionPosition(String topic, int partition, long offset) {}
}
