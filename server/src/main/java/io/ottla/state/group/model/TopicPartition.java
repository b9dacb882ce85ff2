package io.ottla.state.group.model;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.UUID;

/**
 * Identifies a partition by topic id and partition number. A topic that is recreated under the same
 * name has a new id, so its partitions are distinct from the old ones. Immutable.
 */
public record TopicPartition(
    @JsonProperty("topic_id") UUID topicId, @JsonProperty("partition") int partition)
    implements Comparable<TopicPartition> {
  @Override
  public int compareTo(TopicPartition other) {
    int order = topicId.compareTo(other.topicId);
    return order != 0 ? order : Integer.compare(partition, other.partition);
  }
}
