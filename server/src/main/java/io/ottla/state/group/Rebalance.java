package io.ottla.state.group;

import io.ottla.state.group.decision.Draft;
import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.ExistingTopics.TopicLayout;
import io.ottla.state.group.decision.Memberships;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupHeader.GroupTopic;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.TopicPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Adapts a group's ownerships to its members and topics. A partition without an owner is assigned
 * at once. A partition that must move away from an active member is marked as revoking, until this
 * member has released it. A silent member keeps a partition until another member needs it. A member
 * loses the partitions of topics outside its subscription at once. A member of Kafka's consumer
 * protocol has to release these, too, as it may still read them.
 */
final class Rebalance {
  private final Group before;
  private final Set<String> followed;
  private final ExistingTopics topics;
  private final SortedMap<UUID, GroupTopic> known;
  private final int nextGeneration;

  /**
   * @param followed the topic names to which members had already subscribed. If a topic is new to
   *     the group but its name is one of these, it was created since
   */
  private Rebalance(Group before, Set<String> followed, ExistingTopics topics) {
    this.before = before;
    this.followed = followed;
    this.topics = topics;
    this.known = new TreeMap<>(before.header().orElseThrow().topics());
    this.nextGeneration = before.generation() + 1;
  }

  /** Adds the necessary changes to the draft; none if the group is balanced. */
  static void run(Draft draft, ExistingTopics topics) {
    if (draft.group().header().isPresent()) {
      Set<String> followed = new HashSet<>();
      draft.before().members().values().stream()
          .map(member -> member.subscription().topics())
          .forEach(followed::addAll);
      draft.balance(new Rebalance(draft.group(), followed, topics).records());
    }
  }

  private List<GroupRecord> records() {
    List<GroupRecord> records = new ArrayList<>(forgetDeletedTopics());
    Map<String, Map<UUID, GroupTopic>> subscribed = new HashMap<>();
    Map<List<String>, Map<UUID, GroupTopic>> resolved = new HashMap<>();
    before
        .members()
        .forEach(
            (id, member) -> {
              List<String> names = member.subscription().topics();
              subscribed.put(id, resolved.computeIfAbsent(names, this::resolve));
            });
    SortedMap<TopicPartition, String> target = target(subscribed);
    Map<String, List<TopicPartition>> gains = gains(target, activelyHeld(subscribed));
    List<Member> changed = new ArrayList<>();
    for (Member member : before.members().values()) {
      List<TopicPartition> gained = gains.getOrDefault(member.id(), List.of());
      SortedMap<TopicPartition, Ownership> owned =
          owned(member, subscribed.get(member.id()), target, gained);
      if (!owned.equals(member.owned())) {
        changed.add(member.withOwned(owned));
      }
    }
    GroupHeader header = before.header().orElseThrow().withTopics(known);
    if (!changed.isEmpty()) {
      header = header.withGeneration(nextGeneration);
    }
    if (!header.equals(before.header().orElseThrow())) {
      records.add(new GroupRecord.GroupSet(before.name(), header));
    }
    // Losses come before gains, so that no prefix of the records gives a partition two owners.
    for (Member member : changed) {
      List<TopicPartition> gained = gains.getOrDefault(member.id(), List.of());
      Member losing = Memberships.without(member, gained);
      if (gained.isEmpty() || losesSome(losing)) {
        records.add(new GroupRecord.MemberSet(before.name(), losing));
      }
    }
    changed.removeIf(member -> !gains.containsKey(member.id()));
    changed.forEach(m -> records.add(new GroupRecord.MemberSet(before.name(), m)));
    return records;
  }

  private boolean losesSome(Member member) {
    Member now = before.members().get(member.id());
    return !member.owned().keySet().containsAll(now.owned().keySet());
  }

  private static Map<String, List<TopicPartition>> gains(
      SortedMap<TopicPartition, String> target, Set<TopicPartition> held) {
    Map<String, List<TopicPartition>> gains = new HashMap<>();
    target.forEach(
        (partition, memberId) -> {
          if (!held.contains(partition)) {
            gains.computeIfAbsent(memberId, _ -> new ArrayList<>()).add(partition);
          }
        });
    return gains;
  }

  private List<GroupRecord> forgetDeletedTopics() {
    if (!topics.certain()) {
      return List.of();
    }
    known.keySet().removeIf(id -> topics.withId(id).isEmpty());
    List<GroupRecord> gone = new ArrayList<>();
    before
        .offsets()
        .forEach(
            (partition, offset) -> {
              if (topics.withId(partition.topicId()).isEmpty()) {
                gone.add(new GroupRecord.OffsetRemoved(before.name(), partition, offset.topic()));
              }
            });
    return gone;
  }

  /**
   * Returns the named topics as they are now. Adds new and grown topics to the group's known ones.
   */
  private Map<UUID, GroupTopic> resolve(List<String> names) {
    Map<UUID, GroupTopic> resolved = new HashMap<>();
    for (String name : names) {
      Optional<TopicLayout> layout = topics.named(name);
      if (layout.isPresent()) {
        GroupTopic topic = meet(layout.get());
        resolved.put(topic.id(), topic);
      } else if (!topics.certain()) {
        known.values().stream()
            .filter(topic -> topic.name().equals(name))
            .forEach(topic -> resolved.put(topic.id(), topic));
      }
    }
    return resolved;
  }

  private GroupTopic meet(TopicLayout layout) {
    int firstPartitions = followed.contains(layout.name()) ? 0 : layout.partitions();
    return known.merge(
        layout.id(),
        new GroupTopic(layout.id(), layout.name(), layout.partitions(), firstPartitions),
        (old, now) ->
            new GroupTopic(
                old.id(),
                now.name(),
                Math.max(old.partitions(), now.partitions()),
                old.firstPartitions()));
  }

  private SortedMap<TopicPartition, String> target(Map<String, Map<UUID, GroupTopic>> subscribed) {
    SortedMap<UUID, Integer> partitions = new TreeMap<>();
    Map<UUID, SortedSet<String>> subscribers = new HashMap<>();
    Map<TopicPartition, Assignor.Holder> holders = new HashMap<>();
    for (Member member : before.members().values()) {
      if (!member.active()) {
        continue;
      }
      for (GroupTopic topic : subscribed.get(member.id()).values()) {
        partitions.put(topic.id(), topic.partitions());
        subscribers.computeIfAbsent(topic.id(), _ -> new TreeSet<>()).add(member.id());
      }
      member
          .owned()
          .forEach((p, o) -> holders.put(p, new Assignor.Holder(member.id(), o.revoking())));
    }
    return Assignor.assign(partitions, subscribers, holders);
  }

  private SortedMap<TopicPartition, Ownership> owned(
      Member member,
      Map<UUID, GroupTopic> subscribed,
      SortedMap<TopicPartition, String> target,
      List<TopicPartition> gained) {
    SortedMap<TopicPartition, Ownership> owned = new TreeMap<>();
    member
        .owned()
        .forEach(
            (partition, ownership) -> {
              GroupTopic topic = subscribed.get(partition.topicId());
              if (topic == null && mustRelease(member, partition)) {
                owned.put(partition, ownership.revoked(true));
                return;
              }
              if (topic == null || partition.partition() >= topic.partitions()) {
                return;
              }
              if (target.getOrDefault(partition, member.id()).equals(member.id())) {
                owned.put(partition, ownership.revoked(false));
              } else if (member.active()) {
                owned.put(partition, ownership.revoked(true));
              }
            });
    for (TopicPartition partition : gained) {
      String topic = known.get(partition.topicId()).name();
      owned.put(partition, new Ownership(topic, nextGeneration, false));
    }
    return owned;
  }

  /** Returns whether a member has to let go of a partition of a topic that it reads no more. */
  private boolean mustRelease(Member member, TopicPartition partition) {
    return member.active()
        && member.protocol().equals(GroupHeader.CONSUMER)
        && known.containsKey(partition.topicId());
  }

  /** Returns the partitions that active members own and may keep. */
  private Set<TopicPartition> activelyHeld(Map<String, Map<UUID, GroupTopic>> subscribed) {
    Set<TopicPartition> held = new HashSet<>();
    for (Member member : before.members().values()) {
      if (member.active()) {
        Set<UUID> allowed = subscribed.get(member.id()).keySet();
        member.owned().keySet().stream()
            .filter(p -> allowed.contains(p.topicId()) || mustRelease(member, p))
            .forEach(held::add);
      }
    }
    return held;
  }
}
