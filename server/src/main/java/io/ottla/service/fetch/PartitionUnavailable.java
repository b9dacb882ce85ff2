package io.ottla.service.fetch;

import io.ottla.replication.api.ReplicationGroup.Leadership;
import java.util.Optional;

/**
 * The reason why a broker cannot serve a partition. Immutable.
 *
 * @param leader the current leader, if it is known and the client may be redirected to it
 */
public record PartitionUnavailable(UnavailableReason reason, Optional<Leadership> leader) {
  /** The possible causes, each of which maps to a Kafka error code. */
  public enum UnavailableReason {
    /** The principal is not authorized to access the topic, whether or not it exists. */
    FORBIDDEN,
    /** The topic name or partition does not exist in up-to-date metadata. */
    NO_SUCH_TOPIC,
    /** The topic id does not exist in up-to-date metadata. */
    NO_SUCH_TOPIC_ID,
    /** Another broker is the partition's leader, or there is currently no leader. */
    NOT_LEADER,
    /** The client's leader epoch is older than the broker's. */
    FENCED_EPOCH,
    /** The client's leader epoch is newer than the broker's. */
    UNKNOWN_EPOCH,

    /** The records are offloaded, and cannot be read from the bucket now. */
    BUCKET_UNAVAILABLE
  }

  static PartitionUnavailable of(UnavailableReason reason) {
    return new PartitionUnavailable(reason, Optional.empty());
  }
}
