package io.ottla.state.group.decision;

import io.ottla.state.group.model.CommittedOffset;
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

/**
 * Operations that change a group's members and their partitions in a {@link GroupDraft}. Stateless.
 */
public final class Memberships {
  private Memberships() {}

  /** Creates the group if it does not exist, and clears its empty-since timestamp. */
  public static void ensureGroup(GroupDraft draft, long nowMs) {
    GroupHeader header =
        draft.group().header().orElseGet(() -> GroupHeader.initial(nowMs, draft.owner()));
    GroupHeader updated = header.withEmptySince(0);
    if (!Optional.of(updated).equals(draft.group().header())) {
      draft.add(new GroupRecord.GroupSet(draft.group().name(), updated));
    }
  }

  /**
   * Returns whether the member owns a partition of a deleted topic whose name now belongs to a
   * restored or recreated one. Kafka clients keep their positions by name, so such a member would
   * skip the new events below its position. It must be removed, and then resumes from the group's
   * committed offsets.
   */
  public static boolean ownsReplacedPartition(Member member, ExistingTopics topics) {
    return member.owned().entrySet().stream()
        .anyMatch(owned ->
            topics
                .findByName(owned.getValue().topic())
                .filter(topic -> !topic.id().equals(owned.getKey().topicId()))
                .isPresent());
  }

  /**
   * Commits the start of each partition that replaces one of the member's, unless the group has an
   * offset there. A member that resets to the latest offset would otherwise skip the events that
   * arrive before it notices its removal.
   */
  public static void commitStartOfReplacements(
      GroupDraft draft, Member member, ExistingTopics topics, long nowMs) {
    List<GroupRecord> records = new ArrayList<>();
    for (Map.Entry<TopicPartition, Ownership> owned : member.owned().entrySet()) {
      TopicPartition old = owned.getKey();
      String name = owned.getValue().topic();
      topics
          .findByName(name)
          .filter(topic -> !topic.id().equals(old.topicId()))
          .filter(topic -> old.partition() < topic.partitions())
          .map(topic -> new TopicPartition(topic.id(), old.partition()))
          .filter(replacement -> draft.group().offset(replacement).isEmpty())
          .ifPresent(replacement ->
              records.add(
                  new GroupRecord.OffsetSet(
                      draft.group().name(), replacement, CommittedOffset.atLogStart(name, nowMs))));
    }
    draft.addAll(records);
  }

  /** Returns a copy of the member that does not own the given partitions. */
  public static Member withoutPartitions(Member member, Iterable<TopicPartition> partitions) {
    Map<TopicPartition, Ownership> owned = new HashMap<>(member.owned());
    partitions.forEach(owned::remove);
    return member.withOwned(new TreeMap<>(owned));
  }

  /**
   * Unassigns the partitions from their owners, which must be inactive, so that their old positions
   * cannot override newly committed offsets.
   */
  public static void releasePartitions(GroupDraft draft, Iterable<TopicPartition> partitions) {
    for (Member member : List.copyOf(draft.group().members().values())) {
      Member updated = withoutPartitions(member, partitions);
      if (!updated.equals(member)) {
        draft.putMember(updated);
      }
    }
  }

  /**
   * Switches a group without active members to another protocol. Removes the inactive members,
   * increments the generation and keeps the committed offsets.
   */
  public static void switchProtocol(GroupDraft draft, String protocol, long nowMs) {
    Group group = draft.group();
    List<GroupRecord> records = new ArrayList<>();
    group
        .members()
        .keySet()
        .forEach(id -> records.add(new GroupRecord.MemberRemoved(group.name(), id)));
    GroupHeader previous =
        group.header().orElseGet(() -> GroupHeader.initial(nowMs, draft.owner()));
    GroupHeader updated =
        new GroupHeader(
            protocol,
            previous.generation() + 1,
            previous.createdAtMs(),
            0,
            previous.topics(),
            "",
            previous.owner());
    records.add(new GroupRecord.GroupSet(group.name(), updated));
    draft.addAll(records);
  }

  /**
   * Removes the member. If the group is that member's implicit group, deletes the group as well.
   */
  public static void removeMember(GroupDraft draft, String memberId) {
    if (draft.group().name().equals(Group.IMPLICIT_PREFIX + memberId)) {
      deleteGroup(draft);
    } else {
      draft.add(new GroupRecord.MemberRemoved(draft.group().name(), memberId));
    }
  }

  /** Deletes the group with all its members and committed offsets. */
  public static void deleteGroup(GroupDraft draft) {
    Group group = draft.group();
    List<GroupRecord> records = new ArrayList<>();
    group
        .members()
        .keySet()
        .forEach(id -> records.add(new GroupRecord.MemberRemoved(group.name(), id)));
    group
        .offsets()
        .forEach((partition, offset) ->
            records.add(new GroupRecord.OffsetRemoved(group.name(), partition, offset.topic())));
    records.add(new GroupRecord.GroupRemoved(group.name()));
    draft.addAll(records);
  }
}
