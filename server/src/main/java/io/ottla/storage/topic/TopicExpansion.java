package io.ottla.storage.topic;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * An increase of a topic's partition count. Event ids from before it are stored in the partitions
 * that the previous count selected, so backups include it with the ids. Immutable.
 *
 * @param previousPartitions the partition count before the increase, at least 1
 * @param timeMs the time of the increase, in milliseconds since the epoch
 */
public record TopicExpansion(
    @JsonProperty("previous_partitions") int previousPartitions,
    @JsonProperty("time_ms") long timeMs) {
  public TopicExpansion {
    if (previousPartitions < 1) {
      throw new IllegalArgumentException("invalid partition count: " + previousPartitions);
    }
  }
}
