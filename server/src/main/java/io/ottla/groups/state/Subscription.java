package io.ottla.groups.state;

import java.util.List;

/**
 * The topics that a member reads, and its settings. Immutable.
 *
 * @param topics the topics' names, sorted, each once
 * @param from the position at which partitions without a commit start
 * @param sessionTimeoutMs the time that the member may be silent before other members get its
 *     partitions
 * @param autoCommit whether a poll commits the events of earlier answers
 */
public record Subscription(
    List<String> topics, StartFrom from, long sessionTimeoutMs, boolean autoCommit) {
  public Subscription {
    topics = topics.stream().distinct().sorted().toList();
  }

  /** Returns a subscription to other topics with the same settings. */
  public Subscription to(List<String> otherTopics) {
    return new Subscription(otherTopics, from, sessionTimeoutMs, autoCommit);
  }
}
