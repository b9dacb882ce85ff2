package io.ottla.service.consumer;

import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.StartFrom;
import java.util.List;
import java.util.Optional;

/**
 * The subscription of a consumer. Immutable.
 *
 * @param topics the names of the subscribed topics
 * @param from the start position in partitions for which the group has no committed offset
 * @param sessionTimeoutMs how long the consumer may send no request before its partitions are
 *     reassigned
 * @param autoCommit whether a poll commits the offsets of the events that previous polls returned
 * @param filter the text of the filter that selects the events to deliver
 */
public record ConsumerSettings(
    List<String> topics,
    StartFrom from,
    long sessionTimeoutMs,
    boolean autoCommit,
    Optional<String> filter) {
  public ConsumerSettings {
    topics = List.copyOf(topics);
  }

  Subscription toSubscription() {
    return new Subscription(topics, from, sessionTimeoutMs, autoCommit, filter);
  }

  static ConsumerSettings fromSubscription(Subscription subscription) {
    return new ConsumerSettings(
        subscription.topics(),
        subscription.from(),
        subscription.sessionTimeoutMs(),
        subscription.autoCommit(),
        subscription.filter());
  }
}
