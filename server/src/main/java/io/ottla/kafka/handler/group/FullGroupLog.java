package io.ottla.kafka.handler.group;

import io.ottla.platform.result.ServiceError;
import io.ottla.state.group.classic.KafkaGroupError;
import io.ottla.state.group.classic.KafkaGroupReply;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs why a group has rejected a member, which {@code GROUP_MAX_SIZE_REACHED} does not tell the
 * client. Logs each reason at most once per minute. Thread-safe.
 */
final class FullGroupLog {
  private static final Logger LOG = LoggerFactory.getLogger(FullGroupLog.class);
  private static final Duration INTERVAL = Duration.ofMinutes(1);

  private static final Map<KafkaGroupError, String> REASONS =
      Map.of(
          KafkaGroupError.GROUP_FULL,
          "no memory for its members and partitions; see the limit on consumer_groups",
          KafkaGroupError.TOO_MANY_MEMBERS,
          "it has the maximum number of members",
          KafkaGroupError.MEMBER_TOO_LARGE,
          "the subscription or assignment of one member is too large",
          KafkaGroupError.SUBSCRIPTIONS_TOO_LARGE,
          "no memory to send the subscriptions of all members in one response; raise --memory");

  // Guarded by this.
  private final Map<KafkaGroupError, Long> lastLoggedNanos = new EnumMap<>(KafkaGroupError.class);

  /** Logs the reply if it is a rejection at one of the group's limits. */
  void report(String group, KafkaGroupReply<?> reply) {
    if (reply instanceof KafkaGroupReply.Rejected<?>(var error)
        && REASONS.containsKey(error)
        && isDue(error)) {
      LOG.warn(
          "consumer group is full: group={} reason=\"{}\"",
          ServiceError.abbreviate(group),
          REASONS.get(error));
    }
  }

  private synchronized boolean isDue(KafkaGroupError error) {
    long nowNanos = System.nanoTime();
    Long loggedNanos = lastLoggedNanos.get(error);
    if (loggedNanos != null && nowNanos - loggedNanos < INTERVAL.toNanos()) {
      return false;
    }
    lastLoggedNanos.put(error, nowNanos);
    return true;
  }
}
