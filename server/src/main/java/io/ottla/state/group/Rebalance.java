package io.ottla.state.group;

import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.ExistingTopics.TopicLayout;
import io.ottla.state.group.decision.GroupDraft;
import io.ottla.state.group.decision.Memberships;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupHeader.GroupTopic;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.TopicLists;
import io.ottla.state.group.model.TopicPartition;
import java.util.ArrayList;
import java.util.BitSet;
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
 * Computes the records that move a group's assignment towards the target for its current members
 * and topics.
 *
 * <ul>
 *   <li>An unowned partition is assigned immediately.
 *   <li>A partition that must move from an active member is marked as revoking until the member
 *       releases it.
 *   <li>An inactive member keeps a partition until it is assigned to another member.
 *   <li>An HTTP member immediately loses the partitions of topics it no longer subscribes to. A
 *       member using the Kafka consumer protocol must release them first, because it may still be
 *       reading them. This includes the partitions of deleted topics. If it has not released those
 *       when their topic's name is reused, the member is removed.
 * </ul>
 */
final class Rebalance {
  private final Group group;
  private final Set<String> previouslySubscribed;
  private final ExistingTopics topics;
  private final SortedMap<UUID, GroupTopic> groupTopics;
  private final int nextGeneration;
  private final boolean addsPartitions;
  private final long nowMs;

  /**
   * Creates a rebalance of the group.
   *
   * @param previouslySubscribed the topic names that members subscribed to before this decision; a
   *     topic with such a name that is new to the group was created after the subscription
   * @param addsPartitions whether to assign topics and partitions that are new to the group
   */
  private Rebalance(
      Group group,
      Set<String> previouslySubscribed,
      ExistingTopics topics,
      boolean addsPartitions,
      long nowMs) {
    this.nowMs = nowMs;
    this.addsPartitions = addsPartitions;
    this.group = group;
    this.previouslySubscribed = previouslySubscribed;
    this.topics = topics;
    this.groupTopics = new TreeMap<>(group.header().orElseThrow().topics());
    this.nextGeneration = group.generation() + 1;
  }

  /**
   * Adds the rebalance records to the draft. Adds none if the group is already balanced. If there
   * is no memory for new partitions, only the known ones are assigned.
   */
  static void run(GroupDraft draft, ExistingTopics topics, long nowMs) {
    if (draft.group().header().isPresent()) {
      Set<String> previouslySubscribed = draft.original().subscribedTopics();
      List<GroupRecord> records =
          new Rebalance(draft.group(), previouslySubscribed, topics, true, nowMs).computeRecords();
      if (!draft.admitRebalance(records)) {
        records =
            new Rebalance(draft.group(), previouslySubscribed, topics, false, nowMs)
                .computeRecords();
      }
      draft.addRebalanceRecords(records);
    }
  }

  private List<GroupRecord> computeRecords() {
    List<GroupRecord> records = new ArrayList<>(removeDeletedTopics());
    Map<String, Map<UUID, GroupTopic>> subscribed = new HashMap<>();
    Map<List<String>, Map<UUID, GroupTopic>> resolved = TopicLists.newMap();
    group
        .members()
        .forEach((id, member) -> {
          List<String> names = member.subscription().topics();
          subscribed.put(id, resolved.computeIfAbsent(names, this::resolveTopics));
        });
    SortedMap<TopicPartition, String> target = targetAssignment(resolved);
    Map<String, List<TopicPartition>> gains =
        gainsByMember(target, heldByActiveMembers(subscribed));
    List<Member> changed = new ArrayList<>();
    for (Member member : group.members().values()) {
      List<TopicPartition> gained = gains.getOrDefault(member.id(), List.of());
      SortedMap<TopicPartition, Ownership> owned =
          computeOwnerships(member, subscribed.get(member.id()), target, gained);
      if (!owned.equals(member.owned())) {
        changed.add(member.withOwned(owned));
      }
    }
    GroupHeader header = group.header().orElseThrow().withTopics(groupTopics);
    if (!changed.isEmpty()) {
      header = header.withGeneration(nextGeneration);
    }
    if (!header.equals(group.header().orElseThrow())) {
      records.add(new GroupRecord.GroupSet(group.name(), header));
    }
    // Write removals before additions, so that no prefix of the records gives a partition two
    // owners.
    for (Member member : changed) {
      List<TopicPartition> gained = gains.getOrDefault(member.id(), List.of());
      Member withoutGains = Memberships.withoutPartitions(member, gained);
      if (gained.isEmpty() || losesPartitions(withoutGains)) {
        records.add(new GroupRecord.MemberSet(group.name(), withoutGains));
      }
    }
    changed.removeIf(member -> !gains.containsKey(member.id()));
    changed.forEach(member -> records.add(new GroupRecord.MemberSet(group.name(), member)));
    return records;
  }

  private boolean losesPartitions(Member member) {
    Member previous = group.members().get(member.id());
    return !member.owned().keySet().containsAll(previous.owned().keySet());
  }

  private static Map<String, List<TopicPartition>> gainsByMember(
      SortedMap<TopicPartition, String> target, Set<TopicPartition> held) {
    Map<String, List<TopicPartition>> gains = new HashMap<>();
    target.forEach((partition, memberId) -> {
      if (!held.contains(partition)) {
        gains.computeIfAbsent(memberId, _ -> new ArrayList<>()).add(partition);
      }
    });
    return gains;
  }

  private List<GroupRecord> removeDeletedTopics() {
    if (!topics.isAuthoritative()) {
      return List.of();
    }
    groupTopics.keySet().removeIf(id -> topics.findById(id).isEmpty());
    List<GroupRecord> tombstones = new ArrayList<>();
    group
        .offsets()
        .forEach((partition, offset) -> {
          if (topics.findById(partition.topicId()).isEmpty()) {
            tombstones.add(new GroupRecord.OffsetRemoved(group.name(), partition, offset.topic()));
          }
        });
    return tombstones;
  }

  /**
   * Resolves topic names against the current metadata, and adds new topics and partitions to {@link
   * #groupTopics}.
   */
  private Map<UUID, GroupTopic> resolveTopics(List<String> names) {
    Map<UUID, GroupTopic> resolved = new HashMap<>();
    for (String name : names) {
      Optional<TopicLayout> layout = topics.findByName(name);
      if (layout.isPresent() && addsPartitions) {
        GroupTopic topic = registerTopic(layout.get());
        resolved.put(topic.id(), topic);
      } else if (layout.isPresent() || !topics.isAuthoritative()) {
        groupTopics.values().stream()
            .filter(topic -> topic.name().equals(name))
            .forEach(topic -> resolved.put(topic.id(), topic));
      }
    }
    return resolved;
  }

  private GroupTopic registerTopic(TopicLayout layout) {
    int initialPartitionCount =
        previouslySubscribed.contains(layout.name()) ? 0 : layout.partitions();
    return groupTopics.merge(
        layout.id(),
        new GroupTopic(
            layout.id(), layout.name(), layout.partitions(), initialPartitionCount, nowMs),
        (previous, current) ->
            new GroupTopic(
                previous.id(),
                current.name(),
                Math.max(previous.partitions(), current.partitions()),
                previous.initialPartitionCount(),
                previous.subscribedAtMs()));
  }

  private SortedMap<TopicPartition, String> targetAssignment(
      Map<List<String>, Map<UUID, GroupTopic>> resolved) {
    List<Member> active = group.members().values().stream().filter(Member::active).toList();
    Map<UUID, SortedSet<String>> subscribers = subscribersByTopic(active, resolved);
    SortedMap<UUID, Integer> partitionCounts = new TreeMap<>();
    subscribers.keySet().forEach(id -> partitionCounts.put(id, groupTopics.get(id).partitions()));
    return switch (ServerAssignor.of(group)) {
      case UNIFORM -> Assignor.assign(partitionCounts, subscribers, currentOwners(active));
      case RANGE -> RangeAssignor.assign(partitionCounts, subscribers, instanceIds(active));
    };
  }

  /**
   * Returns the ids of each topic's subscribers. Topics that appear in the same subscriptions share
   * one set, so that the work does not grow with the product of members and topics.
   */
  private static Map<UUID, SortedSet<String>> subscribersByTopic(
      List<Member> members, Map<List<String>, Map<UUID, GroupTopic>> resolved) {
    Map<List<String>, List<String>> idsBySubscription = TopicLists.newMap();
    for (Member member : members) {
      idsBySubscription
          .computeIfAbsent(member.subscription().topics(), _ -> new ArrayList<>())
          .add(member.id());
    }
    List<List<String>> ids = new ArrayList<>();
    Map<UUID, BitSet> subscriptionsByTopic = new HashMap<>();
    idsBySubscription.forEach((names, memberIds) -> {
      for (UUID topicId : resolved.get(names).keySet()) {
        subscriptionsByTopic.computeIfAbsent(topicId, _ -> new BitSet()).set(ids.size());
      }
      ids.add(memberIds);
    });
    Map<BitSet, SortedSet<String>> shared = new HashMap<>();
    Map<UUID, SortedSet<String>> subscribers = new HashMap<>();
    subscriptionsByTopic.forEach((topicId, subscriptions) ->
        subscribers.put(
            topicId, shared.computeIfAbsent(subscriptions, _ -> union(ids, subscriptions))));
    return subscribers;
  }

  private static SortedSet<String> union(List<List<String>> ids, BitSet selected) {
    TreeSet<String> union = new TreeSet<>();
    selected.stream().mapToObj(ids::get).forEach(union::addAll);
    return union;
  }

  private static Map<TopicPartition, Assignor.CurrentOwner> currentOwners(List<Member> members) {
    Map<TopicPartition, Assignor.CurrentOwner> owners = new HashMap<>();
    for (Member member : members) {
      member
          .owned()
          .forEach((partition, ownership) ->
              owners.put(partition, new Assignor.CurrentOwner(member.id(), ownership.revoking())));
    }
    return owners;
  }

  private static Map<String, String> instanceIds(List<Member> members) {
    Map<String, String> instanceIds = new HashMap<>();
    for (Member member : members) {
      ConsumerMetadata.of(member).instanceId().ifPresent(id -> instanceIds.put(member.id(), id));
    }
    return instanceIds;
  }

  private SortedMap<TopicPartition, Ownership> computeOwnerships(
      Member member,
      Map<UUID, GroupTopic> subscribed,
      SortedMap<TopicPartition, String> target,
      List<TopicPartition> gained) {
    SortedMap<TopicPartition, Ownership> owned = new TreeMap<>();
    member
        .owned()
        .forEach((partition, ownership) -> {
          GroupTopic topic = subscribed.get(partition.topicId());
          if (topic == null && mustRelease(member)) {
            owned.put(partition, ownership.withRevoking(true));
            return;
          }
          if (topic == null || partition.partition() >= topic.partitions()) {
            return;
          }
          if (target.getOrDefault(partition, member.id()).equals(member.id())) {
            owned.put(partition, ownership.withRevoking(false));
          } else if (member.active()) {
            owned.put(partition, ownership.withRevoking(true));
          }
        });
    for (TopicPartition partition : gained) {
      String topic = groupTopics.get(partition.topicId()).name();
      owned.put(partition, new Ownership(topic, nextGeneration, false));
    }
    return owned;
  }

  /**
   * Returns whether the member must explicitly release a partition of a topic that was deleted, or
   * that it no longer subscribes to.
   */
  private static boolean mustRelease(Member member) {
    return member.active() && member.protocol().equals(GroupHeader.CONSUMER);
  }

  /** Returns the partitions that cannot be reassigned until their active owner releases them. */
  private Set<TopicPartition> heldByActiveMembers(Map<String, Map<UUID, GroupTopic>> subscribed) {
    Set<TopicPartition> held = new HashSet<>();
    for (Member member : group.members().values()) {
      if (member.active()) {
        Set<UUID> subscribedTopicIds = subscribed.get(member.id()).keySet();
        member.owned().keySet().stream()
            .filter(partition ->
                subscribedTopicIds.contains(partition.topicId()) || mustRelease(member))
            .forEach(held::add);
      }
    }
    return held;
  }
}
