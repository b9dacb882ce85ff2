package io.ottla.state.group.model;

import io.ottla.security.authorization.Owner;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The state of a consumer group, produced by applying its records in order. Members with equal
 * lists of topics share one instance. Immutable.
 *
 * @param header the group-level state; empty if there is no group record, although there may be
 *     members or offsets
 * @param members the members by id
 * @param offsets the committed offsets, including negative ones committed by Kafka clients
 */
public record Group(
    String name,
    Optional<GroupHeader> header,
    SortedMap<String, Member> members,
    SortedMap<TopicPartition, CommittedOffset> offsets) {
  /**
   * The name prefix of an <em>implicit group</em>, which is created for a consumer that specifies
   * no group. The prefix is followed by the consumer's id, and no other consumer can join the
   * group.
   */
  public static final String IMPLICIT_PREFIX = "consumer-";

  /** Any number with this many digits fits in a {@code long}. */
  private static final int MAX_CONSUMER_ID_DIGITS = 18;

  public Group {
    members = ImmutableSortedMaps.wrap(members);
    offsets = ImmutableSortedMaps.wrap(offsets);
  }

  /** Returns a group without any records. */
  public static Group empty(String name) {
    return new Group(name, Optional.empty(), new TreeMap<>(), new TreeMap<>());
  }

  /** Returns whether this is an implicit group; see {@link #IMPLICIT_PREFIX}. */
  public boolean isImplicit() {
    return isImplicit(name);
  }

  /** Returns whether the name is that of an implicit group; see {@link #IMPLICIT_PREFIX}. */
  public static boolean isImplicit(String name) {
    return name.startsWith(IMPLICIT_PREFIX)
        && name.substring(IMPLICIT_PREFIX.length()).chars().allMatch(c -> c >= '0' && c <= '9');
  }

  /** Returns the consumer id in the name of an implicit group, or empty if there is none. */
  public static OptionalLong implicitConsumerId(String name) {
    String digits = isImplicit(name) ? name.substring(IMPLICIT_PREFIX.length()) : "";
    return digits.isEmpty() || digits.length() > MAX_CONSUMER_ID_DIGITS
        ? OptionalLong.empty()
        : OptionalLong.of(Long.parseLong(digits));
  }

  /**
   * Returns whether this is an implicit group whose consumer no longer exists. Such a group cannot
   * be joined, and a later consumer with the same id must not inherit its offsets.
   */
  public boolean isOrphaned() {
    return members.isEmpty() && isImplicit();
  }

  /**
   * Returns whether listings show the group by default. Every read without a group creates an
   * implicit one, so those are shown only while they are active, or once they have committed.
   */
  public boolean isListed() {
    return !isImplicit() || hasActiveMembers() || isCommittedConsumer();
  }

  /** Returns whether this is an implicit group whose consumer exists and has committed offsets. */
  public boolean isCommittedConsumer() {
    return isImplicit() && !members.isEmpty() && !offsets.isEmpty();
  }

  /** Returns whether the group has no header, no members and no committed offsets. */
  public boolean isEmpty() {
    return header.isEmpty() && members.isEmpty() && offsets.isEmpty();
  }

  /** Returns the owner that created the group, or the anonymous one if it has no header. */
  public Owner owner() {
    return header.map(GroupHeader::owner).orElse(Owner.ANONYMOUS);
  }

  /** Returns the current generation, or 0 if the group has no header. */
  public int generation() {
    return header.map(GroupHeader::generation).orElse(0);
  }

  public Optional<Member> member(String id) {
    return Optional.ofNullable(members.get(id));
  }

  /**
   * Returns the committed offset from which the group resumes, or empty if it is absent or
   * negative.
   */
  public Optional<CommittedOffset> offset(TopicPartition partition) {
    return Optional.ofNullable(offsets.get(partition)).filter(commit -> commit.offset() >= 0);
  }

  /**
   * Returns whether the group is known to read a partition without a commit from its beginning. An
   * HTTP consumer commits any other start, whereas a Kafka consumer does not tell where it starts.
   */
  public boolean startsAtBeginning() {
    return header.filter(present -> present.protocol().equals(GroupHeader.OTTLA)).isPresent();
  }

  /**
   * Returns the guarded time before which no event of a partition has waited for the group: when
   * the group was created, subscribed to the topic, or was rewound.
   */
  public long dueSinceMs(TopicPartition partition) {
    long subscribedMs =
        header.map(present -> present.subscribedAtMs(partition.topicId())).orElse(0L);
    CommittedOffset commit = offsets.get(partition);
    return commit == null ? subscribedMs : Math.max(subscribedMs, commit.rewoundAtMs());
  }

  /**
   * Returns whether the group has members, and all of them subscribe only to other topics. Inactive
   * members count, so that a crashed consumer does not hide its lag. An empty subscription may be
   * one that the server cannot parse, and so may include any topic.
   */
  public boolean hasLeft(String topic) {
    return !members.isEmpty()
        && members.values().stream()
            .map(Member::subscription)
            .noneMatch(subscribed -> subscribed.topics().isEmpty() || subscribed.includes(topic));
  }

  /**
   * Returns the ids of the topics that the group has subscribed to or committed offsets in, but
   * {@link #hasLeft}.
   */
  public Set<UUID> leftTopics() {
    Map<UUID, String> names = new TreeMap<>();
    offsets.forEach((partition, offset) -> names.put(partition.topicId(), offset.topic()));
    header.ifPresent(
        present -> present.topics().forEach((id, topic) -> names.put(id, topic.name())));
    names.values().removeIf(topic -> !hasLeft(topic));
    return names.keySet();
  }

  /** Returns a new set of the lists of topics that members subscribe to. */
  public TopicLists topicLists() {
    TopicLists lists = new TopicLists();
    members.values().forEach(member -> lists.share(member.subscription().topics()));
    return lists;
  }

  /** Returns the names of the topics that any member subscribes to. */
  public Set<String> subscribedTopics() {
    Set<String> names = new HashSet<>();
    topicLists().distinct().forEach(names::addAll);
    return names;
  }

  public boolean hasActiveMembers() {
    return members.values().stream().anyMatch(Member::active);
  }

  /**
   * Returns the time since the last recorded activity, such as a commit or the end of a session.
   * Returns 0 while a member is active, or if the group has no members but the coordinator has not
   * yet marked it as empty.
   */
  public long idleMs(long nowMs) {
    long lastUsedMs = header.map(GroupHeader::emptySinceMs).orElse(0L);
    if (hasActiveMembers() || (members.isEmpty() && lastUsedMs == 0)) {
      return 0;
    }
    for (Member member : members.values()) {
      lastUsedMs = Math.max(lastUsedMs, member.sinceMs());
    }
    for (CommittedOffset offset : offsets.values()) {
      lastUsedMs = Math.max(lastUsedMs, offset.committedAtMs());
    }
    return Math.max(0, nowMs - lastUsedMs);
  }

  /** Returns a copy with the records applied in order. Records of other groups are ignored. */
  public Group with(List<? extends GroupRecord> records) {
    Optional<GroupHeader> newHeader = header;
    SortedMap<String, Member> newMembers = members;
    SortedMap<TopicPartition, CommittedOffset> newOffsets = offsets;
    TopicLists topicLists = null;
    for (GroupRecord record : records) {
      if (!record.group().equals(name)) {
        continue;
      }
      switch (record) {
        case GroupRecord.GroupSet set -> newHeader = Optional.of(set.header());
        case GroupRecord.GroupRemoved _ -> newHeader = Optional.empty();
        case GroupRecord.MemberSet set -> {
          newMembers = copyOnWrite(newMembers, members);
          topicLists = topicLists == null ? topicLists() : topicLists;
          newMembers.put(set.member().id(), set.member().sharedThrough(topicLists));
        }
        case GroupRecord.MemberRemoved removed -> {
          newMembers = copyOnWrite(newMembers, members);
          newMembers.remove(removed.memberId());
        }
        case GroupRecord.OffsetSet set -> {
          newOffsets = copyOnWrite(newOffsets, offsets);
          newOffsets.merge(set.partition(), set.offset(), CommittedOffset::replacedBy);
        }
        case GroupRecord.OffsetRemoved removed -> {
          newOffsets = copyOnWrite(newOffsets, offsets);
          newOffsets.remove(removed.partition());
        }
      }
    }
    return new Group(name, newHeader, newMembers, newOffsets);
  }

  /**
   * Returns a mutable map, copying {@code original} on the first write. Reference equality shows
   * whether this call of {@link #with(List)} has already made the copy.
   */
  @SuppressWarnings("ReferenceEquality")
  private static <K, V> SortedMap<K, V> copyOnWrite(
      SortedMap<K, V> current, SortedMap<K, V> original) {
    return current == original ? new TreeMap<>(original) : current;
  }
}
