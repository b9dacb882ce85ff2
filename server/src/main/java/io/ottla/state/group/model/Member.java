package io.ottla.state.group.model;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * One member of a group, as in its record. Immutable.
 *
 * @param id for Ottla's own consumers the consumer id in decimal
 * @param protocol the protocol that the member follows: {@link GroupHeader#OTTLA}, later Kafka's
 * @param active whether the member's session is running. An inactive member keeps its partitions
 *     until another member takes them
 * @param sinceMs the time at which {@code active} took its value, milliseconds since the epoch
 * @param owned the partitions that the member owns
 * @param metadata JSON with its {@link MemberClient} and the fields of its protocol; may be empty
 * @param other fields of a newer version, name to JSON text, kept as they are
 */
public record Member(
    String id,
    String protocol,
    Subscription subscription,
    boolean active,
    long sinceMs,
    SortedMap<TopicPartition, Ownership> owned,
    String metadata,
    Map<String, String> other) {
  public Member {
    owned = ImmutableSortedMaps.copyOf(owned);
    other = ImmutableSortedMaps.copyOf(other);
  }

  /** Returns a member of Ottla's own protocol that owns nothing yet. */
  public static Member joining(
      String id, Subscription subscription, MemberClient client, long nowMs) {
    return new Member(
        id,
        GroupHeader.OTTLA,
        subscription,
        true,
        nowMs,
        new TreeMap<>(),
        client.toMetadata(),
        Map.of());
  }

  /** Returns whether the member owns the partition under exactly this epoch. */
  public boolean owns(TopicPartition partition, int epoch) {
    Ownership ownership = owned.get(partition);
    return ownership != null && ownership.epoch() == epoch;
  }

  public Member withSubscription(Subscription wanted) {
    return new Member(id, protocol, wanted, active, sinceMs, owned, metadata, other);
  }

  public Member withMetadata(String text) {
    return new Member(id, protocol, subscription, active, sinceMs, owned, text, other);
  }

  public Member withActive(boolean isActive, long nowMs) {
    return new Member(id, protocol, subscription, isActive, nowMs, owned, metadata, other);
  }

  public Member withOwned(SortedMap<TopicPartition, Ownership> nowOwned) {
    return new Member(id, protocol, subscription, active, sinceMs, nowOwned, metadata, other);
  }

  /** Returns the member without its subscriptions and partitions of all other topics. */
  public Member withOnly(Predicate<String> topics) {
    SortedMap<TopicPartition, Ownership> kept = new TreeMap<>(owned);
    kept.values().removeIf(ownership -> !topics.test(ownership.topic()));
    return withOwned(kept)
        .withSubscription(subscription.to(subscription.topics().stream().filter(topics).toList()));
  }

  /**
   * A member's ownership of a partition. Immutable.
   *
   * @param topic the topic's name when the partition was assigned
   * @param epoch the group's generation when the partition was assigned. Every new ownership has
   *     another epoch, even if a former owner returns
   * @param revoking whether the partition must move: the owner may still commit, but gets no
   *     further events
   */
  public record Ownership(String topic, int epoch, boolean revoking) {
    public Ownership revoked(boolean isRevoking) {
      return new Ownership(topic, epoch, isRevoking);
    }
  }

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
}
