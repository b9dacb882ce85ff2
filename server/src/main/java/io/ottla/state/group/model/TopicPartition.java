package io.ottla.state.group.model;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.UUID;

/**
 * One partition of one topic. The topic's id identifies it, so that a topic created again under an
 * old name is a different one. Immutable.
 */
public record TopicPartition(
    @JsonProperty("topicId") UUID topicId, @JsonProperty("partition") int partition)
    implements Comparable<TopicPartition> {
  @Override
  public int compareTo(TopicPartition other) {
    int order = topicId.compareTo(other.topicId);
    return order != 0 ? order : Integer.compare(partition, other.partition);
  }
}
