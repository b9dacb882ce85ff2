package io.ottla.service.fetch;

import io.ottla.replication.api.ReplicationGroup.Leadership;
import java.util.Optional;

/**
 * The reason why a broker does not answer for a partition. Immutable.
 *
 * @param leader the partition's leader, if it is known and the client may look for it
 */
public record PartitionUnavailable(AbsenceReason reason, Optional<Leadership> leader) {
  /** The kinds of reasons. */
  public enum AbsenceReason {
    /** The caller has no right to consume the topic, whether or not it exists. */
    FORBIDDEN,
    /** There is certainly no topic with this name, or no such partition. */
    NO_SUCH_TOPIC,
    /** There is certainly no topic with this id. */
    NO_SUCH_TOPIC_ID,
    /** Another broker leads the partition, or none does at the moment. */
    NOT_LEADER,
    /** The client knows an older leader. */
    OLD_EPOCH,
    /** The client knows a leader that this broker has not heard of. */
    UNKNOWN_EPOCH
  }

  static PartitionUnavailable of(AbsenceReason reason) {
    return new PartitionUnavailable(reason, Optional.empty());
  }
}
