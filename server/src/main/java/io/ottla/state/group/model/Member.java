package io.ottla.state.group.model;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The persisted state of a group member. Immutable.
 *
 * @param id the member id; for an HTTP consumer, its consumer id in decimal
 * @param protocol {@link GroupHeader#OTTLA}, {@link GroupHeader#CLASSIC} or {@link
 *     GroupHeader#CONSUMER}
 * @param active whether the member has a live session; an inactive member keeps its partitions
 *     until they are assigned to another member
 * @param sinceMs when {@code active} last changed, in milliseconds since the epoch
 * @param owned the partitions that the member owns, including those being revoked
 * @param metadata JSON containing the {@link MemberClient} and protocol-specific fields; may be
 *     empty
 */
public record Member(
    String id,
    String protocol,
    Subscription subscription,
    boolean active,
    long sinceMs,
    SortedMap<TopicPartition, Ownership> owned,
    String metadata) {
  public Member {
    owned = ImmutableSortedMaps.copyOf(owned);
  }

  /** Creates an active HTTP member that owns no partitions. */
  public static Member newHttpMember(
      String id, Subscription subscription, MemberClient client, long nowMs) {
    return new Member(
        id, GroupHeader.OTTLA, subscription, true, nowMs, new TreeMap<>(), client.toMetadata());
  }

  /** Returns whether the member owns the partition with exactly the given ownership epoch. */
  public boolean owns(TopicPartition partition, int epoch) {
    Ownership ownership = owned.get(partition);
    return ownership != null && ownership.epoch() == epoch;
  }

  public Member withSubscription(Subscription newSubscription) {
    return new Member(id, protocol, newSubscription, active, sinceMs, owned, metadata);
  }

  /** Returns a copy that uses the set's instance of its list of topics. */
  Member sharedThrough(TopicLists lists) {
    return withSubscription(subscription.withTopics(lists.share(subscription.topics())));
  }

  public Member withMetadata(String newMetadata) {
    return new Member(id, protocol, subscription, active, sinceMs, owned, newMetadata);
  }

  public Member withActive(boolean isActive, long nowMs) {
    return new Member(id, protocol, subscription, isActive, nowMs, owned, metadata);
  }

  public Member withOwned(SortedMap<TopicPartition, Ownership> newOwned) {
    return new Member(id, protocol, subscription, active, sinceMs, newOwned, metadata);
  }

  /**
   * Returns a copy whose subscription and partitions are restricted to the topics that match the
   * filter.
   */
  public Member filterTopics(Predicate<String> topicFilter) {
    SortedMap<TopicPartition, Ownership> retained = new TreeMap<>(owned);
    retained.values().removeIf(ownership -> !topicFilter.test(ownership.topic()));
    List<String> topics = subscription.topics().stream().filter(topicFilter).toList();
    // If all topics match, keep the list that the members share.
    return topics.size() == subscription.topics().size()
        ? withOwned(retained)
        : withOwned(retained).withSubscription(subscription.withTopics(topics));
  }

  /**
   * A member's ownership of a partition. Immutable.
   *
   * @param topic the topic name at the time of assignment
   * @param epoch the group's generation at the time of assignment; every reassignment has a new
   *     epoch, even if the partition returns to a previous owner
   * @param revoking whether the partition is being revoked; the owner may still commit, but
   *     receives no further events
   */
  public record Ownership(String topic, int epoch, boolean revoking) {
    public Ownership withRevoking(boolean isRevoking) {
      return new Ownership(topic, epoch, isRevoking);
    }
  }

  /**
   * A member's subscribed topics and consumer settings. Immutable.
   *
   * @param topics the topic names, sorted and distinct
   * @param from where to start in partitions without a committed offset
   * @param sessionTimeoutMs how long the member may go without a request before its partitions are
   *     reassigned
   * @param autoCommit whether a poll commits the cursor from which it resumes
   * @param filter the text of the filter that selects the events to deliver; only for HTTP members
   */
  public record Subscription(
      List<String> topics,
      StartFrom from,
      long sessionTimeoutMs,
      boolean autoCommit,
      Optional<String> filter) {
    public Subscription {
      topics = TopicLists.sorted(topics);
    }

    /** Creates a subscription without a filter. */
    public Subscription(
        List<String> topics, StartFrom from, long sessionTimeoutMs, boolean autoCommit) {
      this(topics, from, sessionTimeoutMs, autoCommit, Optional.empty());
    }

    /** Returns whether a topic is subscribed, in logarithmic time. */
    public boolean includes(String topic) {
      return Collections.binarySearch(topics, topic) >= 0;
    }

    /** Returns a copy with different topics and the same settings. */
    public Subscription withTopics(List<String> newTopics) {
      return new Subscription(newTopics, from, sessionTimeoutMs, autoCommit, filter);
    }
  }
}
