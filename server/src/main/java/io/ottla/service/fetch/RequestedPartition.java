package io.ottla.service.fetch;

import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * A partition as a client names it to the broker that it takes for the leader. Immutable. Exactly
 * one of {@code topic} and {@code topicId} is present.
 *
 * @param topic the topic's name
 * @param topicId the topic's id
 * @param leaderEpoch the leader's epoch as the client knows it; empty if any leader will do
 */
public record RequestedPartition(
    Optional<String> topic,
    Optional<UUID> topicId,
    int partition,
    OptionalInt leaderEpoch,
    boolean readsCommitted) {
  /** Returns a partition of the topic that has this name now. */
  public static RequestedPartition of(String topic, int partition, OptionalInt leaderEpoch) {
    return new RequestedPartition(
        Optional.of(topic), Optional.empty(), partition, leaderEpoch, false);
  }

  /** Returns a partition of the topic with this id. */
  public static RequestedPartition of(UUID topicId, int partition, OptionalInt leaderEpoch) {
    return new RequestedPartition(
        Optional.empty(), Optional.of(topicId), partition, leaderEpoch, false);
  }

  /**
   * Returns the same partition for Kafka's isolation level, of which 1 is {@code read_committed}.
   */
  public RequestedPartition atIsolation(byte level) {
    return new RequestedPartition(topic, topicId, partition, leaderEpoch, level == 1);
  }
}
