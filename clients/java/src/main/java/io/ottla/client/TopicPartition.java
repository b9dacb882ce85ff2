package io.ottla.client;

import java.util.Objects;

/**
 * A partition of a topic. Immutable.
 *
 * @param topic the topic name
 * @param partition the partition number, starting at 0
 */
@Stable
public record TopicPartition(String topic, int partition) {
  /** Rejects a null topic. */
  public TopicPartition {
    Objects.requireNonNull(topic, "topic");
  }

  @Override
  public String toString() {
    return topic + "-" + partition;
  }
}
