package io.ottla.kafka.server;

import java.time.Duration;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Tells clients how long to send nothing, as their caller has used up its limits (KIP-219). The
 * server also reads nothing for this time. Stateless.
 */
final class Throttling {
  /**
   * The requests by which a member of a group lives. They wait for one short pause at most. A
   * member that reads more than its caller may would lose its partitions otherwise.
   */
  static final Set<ApiKeys> OF_MEMBERS =
      Set.of(
          ApiKeys.JOIN_GROUP,
          ApiKeys.SYNC_GROUP,
          ApiKeys.HEARTBEAT,
          ApiKeys.CONSUMER_GROUP_HEARTBEAT,
          ApiKeys.LEAVE_GROUP,
          ApiKeys.SHARE_GROUP_HEARTBEAT,
          ApiKeys.OFFSET_COMMIT);

  private static final Duration SHORT = Duration.ofSeconds(1);

  private Throttling() {}

  /**
   * Returns the time for which the client of a request has to wait.
   *
   * @param owed the time until the caller is within its limits again
   */
  static Duration pauseAfter(ApiKeys key, Duration owed) {
    return OF_MEMBERS.contains(key) && owed.compareTo(SHORT) > 0 ? SHORT : owed;
  }
}
