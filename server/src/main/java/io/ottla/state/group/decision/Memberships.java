package io.ottla.state.group.decision;

import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.TopicPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Changes of a group's members and their ownerships. Stateless. */
public final class Memberships {
  private Memberships() {}

  /** Creates the group if it does not exist, and marks it as used. */
  public static void create(Draft draft, long nowMs) {
    GroupHeader header = draft.group().header().orElseGet(() -> GroupHeader.created(nowMs));
    GroupHeader used = header.withEmptySince(0);
    if (!Optional.of(used).equals(draft.group().header())) {
      draft.add(new GroupRecord.GroupSet(draft.group().name(), used));
    }
  }

  /** Returns the member without these partitions. */
  public static Member without(Member member, Iterable<TopicPartition> partitions) {
    Map<TopicPartition, Ownership> owned = new HashMap<>(member.owned());
    partitions.forEach(owned::remove);
    return member.withOwned(new TreeMap<>(owned));
  }

  /**
   * Takes these partitions from the group's silent members, whose positions there must not outlive
   * new commits.
   */
  public static void release(Draft draft, Iterable<TopicPartition> partitions) {
    for (Member member : List.copyOf(draft.group().members().values())) {
      Member without = without(member, partitions);
      if (!without.equals(member)) {
        draft.put(without);
      }
    }
  }

  /** Makes a group without active members one of another protocol. Its commits stay. */
  public static void takeOver(Draft draft, String protocol, long nowMs) {
    Group group = draft.group();
    List<GroupRecord> records = new ArrayList<>();
    group
        .members()
        .keySet()
        .forEach(id -> records.add(new GroupRecord.MemberRemoved(group.name(), id)));
    GroupHeader before = group.header().orElseGet(() -> GroupHeader.created(nowMs));
    GroupHeader next =
        new GroupHeader(
            protocol,
            before.generation() + 1,
            before.createdAtMs(),
            before.topics(),
            "",
            before.other());
    records.add(new GroupRecord.GroupSet(group.name(), next));
    draft.addAll(records);
  }

  /** Removes the member. Also removes its group if only this member could ever use it. */
  public static void remove(Draft draft, String memberId) {
    if (draft.group().name().equals(Group.LONE_PREFIX + memberId)) {
      removeAll(draft);
    } else {
      draft.add(new GroupRecord.MemberRemoved(draft.group().name(), memberId));
    }
  }

  /** Removes the group, with every member and commit. */
  public static void removeAll(Draft draft) {
    Group group = draft.group();
    List<GroupRecord> records = new ArrayList<>();
    group
        .members()
        .keySet()
        .forEach(id -> records.add(new GroupRecord.MemberRemoved(group.name(), id)));
    group
        .offsets()
        .forEach(
            (partition, offset) ->
                records.add(
                    new GroupRecord.OffsetRemoved(group.name(), partition, offset.topic())));
    records.add(new GroupRecord.GroupRemoved(group.name()));
    draft.addAll(records);
  }
}
