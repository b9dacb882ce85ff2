package io.ottla.kafka.handler.fetch;

import io.ottla.service.fetch.PartitionUnavailable;
import java.util.OptionalInt;
import org.apache.kafka.common.protocol.Errors;

/** Converts partition errors and leader epochs for the handlers in this package. */
final class PartitionErrors {
  private PartitionErrors() {}

  /** Returns the Kafka error for a partition that this broker cannot serve. */
  static Errors of(PartitionUnavailable unavailable) {
    return switch (unavailable.reason()) {
      case FORBIDDEN -> Errors.TOPIC_AUTHORIZATION_FAILED;
      case NO_SUCH_TOPIC -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
      case NO_SUCH_TOPIC_ID -> Errors.UNKNOWN_TOPIC_ID;
      case NOT_LEADER -> Errors.NOT_LEADER_OR_FOLLOWER;
      case FENCED_EPOCH -> Errors.FENCED_LEADER_EPOCH;
      case UNKNOWN_EPOCH -> Errors.UNKNOWN_LEADER_EPOCH;
      case BUCKET_UNAVAILABLE -> Errors.KAFKA_STORAGE_ERROR;
    };
  }

  /** Returns the leader epoch from a request, or empty if the client did not specify one. */
  static OptionalInt epoch(int currentLeaderEpoch) {
    return currentLeaderEpoch < 0 ? OptionalInt.empty() : OptionalInt.of(currentLeaderEpoch);
  }
}
