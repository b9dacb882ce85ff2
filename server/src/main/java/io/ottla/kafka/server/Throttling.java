package io.ottla.kafka.server;

import java.time.Duration;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Computes the throttle time for clients whose principal has exceeded its quota (KIP-219). The
 * server also stops reading from the connection for that time. Stateless.
 */
final class Throttling {
  /**
   * The APIs that a group member needs to stay in its group. They are throttled only once and
   * briefly, so that a consumer that exceeds its quota does not lose its partitions.
   */
  static final Set<ApiKeys> MEMBERSHIP_APIS =
      Set.of(
          ApiKeys.JOIN_GROUP,
          ApiKeys.SYNC_GROUP,
          ApiKeys.HEARTBEAT,
          ApiKeys.CONSUMER_GROUP_HEARTBEAT,
          ApiKeys.LEAVE_GROUP,
          ApiKeys.SHARE_GROUP_HEARTBEAT,
          ApiKeys.OFFSET_COMMIT);

  private static final Duration MAX_MEMBERSHIP_THROTTLE = Duration.ofSeconds(1);

  private Throttling() {}

  /**
   * Returns how long the client must wait after a request to the given API.
   *
   * @param quotaDelay the time until the principal is within its quota again
   */
  static Duration throttleTime(ApiKeys key, Duration quotaDelay) {
    return MEMBERSHIP_APIS.contains(key) && quotaDelay.compareTo(MAX_MEMBERSHIP_THROTTLE) > 0
        ? MAX_MEMBERSHIP_THROTTLE
        : quotaDelay;
  }
}
