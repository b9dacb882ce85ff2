package io.ottla.service.consumer;

import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.StartFrom;
import java.util.List;

/**
 * The subscription of a consumer. Immutable.
 *
 * @param topics the names of the subscribed topics
 * @param from the start position in partitions for which the group has no committed offset
 * @param sessionTimeoutMs how long the consumer may send no request before its partitions are
 *     reassigned
 * @param autoCommit whether a poll commits the offsets of the events that previous polls returned
 */
public record ConsumerSettings(
    List<String> topics, StartFrom from, long sessionTimeoutMs, boolean autoCommit) {
  public ConsumerSettings {
    topics = List.copyOf(topics);
  }

  Subscription toSubscription() {
    return new Subscription(topics, from, sessionTimeoutMs, autoCommit);
  }

  static ConsumerSettings fromSubscription(Subscription subscription) {
    return new ConsumerSettings(
        subscription.topics(),
        subscription.from(),
        subscription.sessionTimeoutMs(),
        subscription.autoCommit());
  }
}
