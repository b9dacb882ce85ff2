package io.ottla.state.group.decision;

import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupHeader.GroupTopic;
import io.ottla.state.group.model.GroupRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongUnaryOperator;

/**
 * Expires empty Kafka groups, and the committed offsets of deleted and unsubscribed topics.
 * Stateless.
 *
 * <p>Invariant: the committed offsets of an existing topic expire only under pressure, which means
 * that groups or consumers use more than half of their limit. A group that returns without its
 * offsets would repeat or skip events unnoticed.
 */
public final class GroupExpiration {
  /** How long a group with neither members nor committed offsets is retained. */
  private static final long UNUSED_RETENTION_MS = 10 * 60_000;

  /** How long unused committed offsets are retained under pressure. */
  private static final long RETENTION_MS = 7L * 24 * 3600 * 1000;

  private GroupExpiration() {}

  /**
   * Removes the committed offsets of deleted and unsubscribed topics, and deletes the group if it
   * has had no members and no new commits for its retention time.
   *
   * @param isUnused whether the group currently has no members
   * @param ageMs returns the age of a persisted timestamp, excluding untrusted clock jumps
   */
  public static void expire(
      GroupDraft draft,
      boolean isUnused,
      ExistingTopics topics,
      long nowMs,
      boolean underPressure,
      LongUnaryOperator ageMs) {
    Group group = draft.group();
    if (topics.isAuthoritative()) {
      List<GroupRecord> tombstones = new ArrayList<>();
      group
          .offsets()
          .forEach((partition, offset) -> {
            if (topics.findById(partition.topicId()).isEmpty()) {
              tombstones.add(
                  new GroupRecord.OffsetRemoved(group.name(), partition, offset.topic()));
            }
          });
      draft.addAll(tombstones);
    }
    expireLeftTopics(draft, nowMs, underPressure, ageMs);
    if (!isUnused || group.header().isEmpty()) {
      return;
    }
    GroupHeader header = group.header().get();
    if (header.emptySinceMs() == 0) {
      draft.add(new GroupRecord.GroupSet(group.name(), header.withEmptySince(nowMs)));
      return;
    }
    long lastUsedMs = header.emptySinceMs();
    for (CommittedOffset offset : group.offsets().values()) {
      lastUsedMs = Math.max(lastUsedMs, offset.committedAtMs());
    }
    long idleMs = ageMs.applyAsLong(lastUsedMs);
    if (draft.group().offsets().isEmpty()
        ? idleMs > UNUSED_RETENTION_MS
        : underPressure && idleMs > RETENTION_MS) {
      Memberships.deleteGroup(draft);
    }
  }

  /**
   * Removes a topic and its committed offsets once the group has neither subscribed to it nor
   * committed in it for the retention time. Unlike in KIP-496, an old commit alone is not
   * sufficient, or restarting the only consumer of an idle topic would lose its offsets.
   */
  public static void expireLeftTopics(
      GroupDraft draft, long nowMs, boolean underPressure, LongUnaryOperator ageMs) {
    Group group = draft.group();
    if (group.header().isEmpty()) {
      return;
    }
    SortedMap<UUID, GroupTopic> topics = new TreeMap<>(group.header().get().topics());
    for (UUID topicId : group.leftTopics()) {
      GroupTopic topic = topics.get(topicId);
      if (topic != null && topic.unsubscribedSinceMs() == 0) {
        topics.put(topicId, topic.withUnsubscribedSince(nowMs));
        continue;
      }
      long lastUsedMs = topic == null ? 0 : topic.unsubscribedSinceMs();
      List<GroupRecord> tombstones = new ArrayList<>();
      for (var commit : group.offsets().entrySet()) {
        if (commit.getKey().topicId().equals(topicId)) {
          lastUsedMs = Math.max(lastUsedMs, commit.getValue().committedAtMs());
          tombstones.add(
              new GroupRecord.OffsetRemoved(
                  group.name(), commit.getKey(), commit.getValue().topic()));
        }
      }
      if ((underPressure || tombstones.isEmpty()) && ageMs.applyAsLong(lastUsedMs) > RETENTION_MS) {
        topics.remove(topicId);
        draft.addAll(tombstones);
      }
    }
    updateTopics(draft, topics);
  }

  /**
   * Removes those of the named topics that have neither a committed offset nor a subscriber, so
   * that the group has no lag in them.
   */
  public static void removeUnusedTopics(GroupDraft draft, Collection<String> names) {
    Group group = draft.group();
    if (group.header().isEmpty()) {
      return;
    }
    Set<String> unused = new HashSet<>(names);
    group.offsets().values().forEach(offset -> unused.remove(offset.topic()));
    group
        .members()
        .values()
        .forEach(member -> member.subscription().topics().forEach(unused::remove));
    SortedMap<UUID, GroupTopic> topics = new TreeMap<>(group.header().get().topics());
    topics.values().removeIf(topic -> unused.contains(topic.name()));
    updateTopics(draft, topics);
  }

  private static void updateTopics(GroupDraft draft, SortedMap<UUID, GroupTopic> topics) {
    GroupHeader header = draft.group().header().orElseThrow();
    if (!topics.equals(header.topics())) {
      draft.add(new GroupRecord.GroupSet(draft.group().name(), header.withTopics(topics)));
    }
  }
}
