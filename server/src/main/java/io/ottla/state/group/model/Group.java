package io.ottla.state.group.model;

import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A consumer group: the result of its records, applied in order. Immutable.
 *
 * @param header empty if only commits or members of the group are known
 * @param members by id
 * @param offsets the group's commits, including the negative ones of Kafka's clients
 */
public record Group(
    String name,
    Optional<GroupHeader> header,
    SortedMap<String, Member> members,
    SortedMap<TopicPartition, CommittedOffset> offsets) {
  /**
   * The prefix of the group name of a consumer that names no group; the consumer's id follows. No
   * other consumer can use such a group.
   */
  public static final String LONE_PREFIX = "consumer-";

  public Group {
    members = ImmutableSortedMaps.of(members);
    offsets = ImmutableSortedMaps.of(offsets);
  }

  /** Returns a group without any records. */
  public static Group empty(String name) {
    return new Group(name, Optional.empty(), new TreeMap<>(), new TreeMap<>());
  }

  /** Returns whether this is the group of a consumer that named no group. */
  public boolean isOfOneAlone() {
    return isOfOneAlone(name);
  }

  /**
   * Returns whether this is the name of such a group, which belongs to a consumer that named no
   * group.
   */
  public static boolean isOfOneAlone(String name) {
    return name.startsWith(LONE_PREFIX)
        && name.substring(LONE_PREFIX.length()).chars().allMatch(c -> c >= '0' && c <= '9');
  }

  /**
   * Returns whether this is the group of a lone consumer that is gone. Nobody can join such a
   * group. A later consumer with the same number must not find its commits.
   */
  public boolean isOfNobody() {
    return members.isEmpty() && isOfOneAlone();
  }

  /** Returns whether the group has no header, no members and no commits. */
  public boolean isEmpty() {
    return header.isEmpty() && members.isEmpty() && offsets.isEmpty();
  }

  public int generation() {
    return header.map(GroupHeader::generation).orElse(0);
  }

  public Optional<Member> member(String id) {
    return Optional.ofNullable(members.get(id));
  }

  /** Returns the commit from which the group continues. A negative one is none. */
  public Optional<CommittedOffset> offset(TopicPartition partition) {
    return Optional.ofNullable(offsets.get(partition)).filter(commit -> commit.offset() >= 0);
  }

  public boolean hasActiveMembers() {
    return members.values().stream().anyMatch(Member::active);
  }

  /**
   * Returns the milliseconds since the last recorded use: a commit, or the end of a session. It is
   * 0 while a member is active, and until the coordinator notes that the last one has left.
   */
  public long idleMs(long nowMs) {
    long usedAtMs = header.map(GroupHeader::emptySinceMs).orElse(0L);
    if (hasActiveMembers() || (members.isEmpty() && usedAtMs == 0)) {
      return 0;
    }
    for (Member member : members.values()) {
      usedAtMs = Math.max(usedAtMs, member.sinceMs());
    }
    for (CommittedOffset offset : offsets.values()) {
      usedAtMs = Math.max(usedAtMs, offset.committedAtMs());
    }
    return Math.max(0, nowMs - usedAtMs);
  }

  /** Returns the group after one more record. */
  public Group with(GroupRecord record) {
    return with(List.of(record));
  }

  /**
   * Returns the group after more records, in their order; records of other groups change nothing.
   */
  public Group with(List<? extends GroupRecord> records) {
    Optional<GroupHeader> newHeader = header;
    SortedMap<String, Member> newMembers = members;
    SortedMap<TopicPartition, CommittedOffset> newOffsets = offsets;
    for (GroupRecord record : records) {
      if (!record.group().equals(name)) {
        continue;
      }
      switch (record) {
        case GroupRecord.GroupSet set -> newHeader = Optional.of(set.header());
        case GroupRecord.GroupRemoved _ -> newHeader = Optional.empty();
        case GroupRecord.MemberSet set -> {
          newMembers = own(newMembers, members);
          newMembers.put(set.member().id(), set.member());
        }
        case GroupRecord.MemberRemoved removed -> {
          newMembers = own(newMembers, members);
          newMembers.remove(removed.memberId());
        }
        case GroupRecord.OffsetSet set -> {
          newOffsets = own(newOffsets, offsets);
          newOffsets.put(set.partition(), set.offset());
        }
        case GroupRecord.OffsetRemoved removed -> {
          newOffsets = own(newOffsets, offsets);
          newOffsets.remove(removed.partition());
        }
        case GroupRecord.Unknown _ -> {}
      }
    }
    return new Group(name, newHeader, newMembers, newOffsets);
  }

  /**
   * Returns a copy that may be changed. Identity shows whether this call of {@link #with(List)} has
   * already made the copy.
   */
  @SuppressWarnings("ReferenceEquality")
  private static <K, V> SortedMap<K, V> own(SortedMap<K, V> current, SortedMap<K, V> shared) {
    return current == shared ? new TreeMap<>(shared) : current;
  }
}
