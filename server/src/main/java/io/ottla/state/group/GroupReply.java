package io.ottla.state.group;

import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** The value of a granted request. Immutable. */
public sealed interface GroupReply {
  /**
   * The partitions of a member.
   *
   * @param assigned the partitions that it owns and reads
   * @param revoking the partitions that it owns and must release
   */
  record Membership(
      int generation,
      SortedMap<TopicPartition, Ownership> assigned,
      SortedMap<TopicPartition, Ownership> revoking)
      implements GroupReply {

    /** Returns the partitions of a member, in a group of this generation. */
    public static Membership of(int generation, Member member) {
      SortedMap<TopicPartition, Ownership> assigned = new TreeMap<>();
      SortedMap<TopicPartition, Ownership> revoking = new TreeMap<>();
      member.owned().forEach((p, o) -> (o.revoking() ? revoking : assigned).put(p, o));
      return new Membership(generation, assigned, revoking);
    }
  }

  /**
   * The partitions and offsets that a poll may read now.
   *
   * @param pollId the number of the member's poll; a newer poll has a higher number
   * @param positions the next offset of each assigned partition that has a position
   * @param leaderEpochs the leader epoch of each position. Before the first read, {@link
   *     io.ottla.state.group.decision.LogBounds#stillIs} has to be asked
   * @param starts the other assigned partitions. The caller looks up their first offsets and passes
   *     them to {@link HttpGroupCoordinator#started}
   */
  record PollPlan(
      String group,
      String memberId,
      long pollId,
      Membership membership,
      SortedMap<TopicPartition, Long> positions,
      SortedMap<TopicPartition, Integer> leaderEpochs,
      SortedMap<TopicPartition, StartFrom> starts)
      implements GroupReply {}

  /**
   * The end of a poll.
   *
   * @param accepted the partitions whose events may be delivered; the member no longer owns the
   *     others
   * @param cursor the member's positions after this answer
   */
  record Delivered(Membership membership, Set<TopicPartition> accepted, Cursor cursor)
      implements GroupReply {}

  /** The group's commits after a commit. */
  record Committed(SortedMap<TopicPartition, CommittedOffset> offsets) implements GroupReply {}

  /** The request is done; there is nothing to return. */
  record Done() implements GroupReply {}

  /** Former members, which were silent for too long or were removed with their group. */
  record Forgotten(List<MemberName> members) implements GroupReply {}

  /** The name of a member and its group. */
  record MemberName(String group, String memberId) {}
}
