package io.ottla.cluster.backup.restore;

import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Makes the members of a restored consumer group resume from its committed offsets. A member that
 * outlives the restore may have processed events whose results were lost. If it kept its position,
 * its next commit would skip them. Stateless.
 *
 * <p>Kafka members are removed, and join again. HTTP members keep their consumer ids and
 * partitions, but get a new ownership epoch, which invalidates the positions in their cursors.
 */
final class ConsumerFencing {
  /** Exceeds the number of rebalances that a group can have had after the restore point. */
  private static final int MIN_GENERATION_GAP = 100_000;

  private ConsumerFencing() {}

  /**
   * Returns the records that fence a group's members.
   *
   * @param term the term of the restore, which gives two restores of one point different epochs
   */
  static List<GroupRecord> recordsFor(Group group, long term) {
    GroupHeader header = group.header().orElse(null);
    if (header == null || group.members().isEmpty()) {
      return List.of();
    }
    int generation =
        Math.addExact(
            header.generation(), MIN_GENERATION_GAP + Math.floorMod(term, MIN_GENERATION_GAP));
    List<GroupRecord> records = new ArrayList<>();
    records.add(new GroupRecord.GroupSet(group.name(), header.withGeneration(generation)));
    for (Member member : group.members().values()) {
      records.add(
          member.protocol().equals(GroupHeader.OTTLA)
              ? new GroupRecord.MemberSet(group.name(), withEpoch(member, generation))
              : new GroupRecord.MemberRemoved(group.name(), member.id()));
    }
    return records;
  }

  /**
   * Returns offsets for the partitions that Kafka members own without a commit. A member that
   * resets to the latest offset would otherwise skip the events that arrive before it notices the
   * restore. An HTTP member commits such a start in its first poll.
   *
   * <p>The offset is the start of the log, because the member's {@code auto.offset.reset} is
   * unknown, and any later one would make a member with {@code earliest} skip events.
   */
  static List<GroupRecord> missingCommits(Group group, long nowMs) {
    List<GroupRecord> records = new ArrayList<>();
    for (Member member : group.members().values()) {
      if (member.protocol().equals(GroupHeader.OTTLA)) {
        continue;
      }
      for (Map.Entry<TopicPartition, Member.Ownership> owned : member.owned().entrySet()) {
        TopicPartition partition = owned.getKey();
        if (group.offset(partition).isEmpty()) {
          var commit = CommittedOffset.atLogStart(owned.getValue().topic(), nowMs);
          records.add(new GroupRecord.OffsetSet(group.name(), partition, commit));
        }
      }
    }
    return records;
  }

  private static Member withEpoch(Member member, int epoch) {
    SortedMap<TopicPartition, Member.Ownership> owned = new TreeMap<>(member.owned());
    owned.replaceAll((_, old) -> new Member.Ownership(old.topic(), epoch, old.revoking()));
    return member.withOwned(owned);
  }
}
