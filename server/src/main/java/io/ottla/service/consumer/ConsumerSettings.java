package io.ottla.service.consumer;

import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.StartFrom;
import java.util.List;

/**
 * The subscription of a consumer. Immutable.
 *
 * @param topics the names of the topics
 * @param from the start position in partitions for which the group has no commit
 * @param sessionTimeoutMs the time without a request after which other members get the partitions
 * @param autoCommit whether a poll commits the offsets of the events that earlier answers delivered
 */
public record ConsumerSettings(
    List<String> topics, StartFrom from, long sessionTimeoutMs, boolean autoCommit) {
  public ConsumerSettings {
    topics = List.copyOf(topics);
  }

  Subscription toGroups() {
    return new Subscription(topics, from, sessionTimeoutMs, autoCommit);
  }

  static ConsumerSettings ofGroups(Subscription subscription) {
    return new ConsumerSettings(
        subscription.topics(),
        subscription.from(),
        subscription.sessionTimeoutMs(),
        subscription.autoCommit());
  }
}
