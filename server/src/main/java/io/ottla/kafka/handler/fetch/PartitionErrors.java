package io.ottla.kafka.handler.fetch;

import io.ottla.service.fetch.PartitionUnavailable;
import java.util.OptionalInt;
import org.apache.kafka.common.protocol.Errors;

/** The errors and the epochs of single partitions, for all requests of this package. */
final class PartitionErrors {
  private PartitionErrors() {}

  /** Returns the error for a partition that the broker does not answer for. */
  static Errors of(PartitionUnavailable absence) {
    return switch (absence.reason()) {
      case FORBIDDEN -> Errors.TOPIC_AUTHORIZATION_FAILED;
      case NO_SUCH_TOPIC -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
      case NO_SUCH_TOPIC_ID -> Errors.UNKNOWN_TOPIC_ID;
      case NOT_LEADER -> Errors.NOT_LEADER_OR_FOLLOWER;
      case FENCED_EPOCH -> Errors.FENCED_LEADER_EPOCH;
      case UNKNOWN_EPOCH -> Errors.UNKNOWN_LEADER_EPOCH;
    };
  }

  /** Returns the leader's epoch that a client names; empty if it names none. */
  static OptionalInt epoch(int currentLeaderEpoch) {
    return currentLeaderEpoch < 0 ? OptionalInt.empty() : OptionalInt.of(currentLeaderEpoch);
  }
}
