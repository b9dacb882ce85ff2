package io.ottla.state.group;

import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** The result of a successful {@link GroupRequest}. Immutable. */
public sealed interface GroupReply {
  /**
   * A member's assignment.
   *
   * @param assigned the partitions that the member owns and may read
   * @param revoking the partitions that it still owns but must release
   */
  record Membership(
      int generation,
      SortedMap<TopicPartition, Ownership> assigned,
      SortedMap<TopicPartition, Ownership> revoking)
      implements GroupReply {

    /** Splits the member's partitions into assigned and revoking ones. */
    public static Membership of(int generation, Member member) {
      SortedMap<TopicPartition, Ownership> assigned = new TreeMap<>();
      SortedMap<TopicPartition, Ownership> revoking = new TreeMap<>();
      member
          .owned()
          .forEach((partition, ownership) ->
              (ownership.revoking() ? revoking : assigned).put(partition, ownership));
      return new Membership(generation, assigned, revoking);
    }
  }

  /**
   * The partitions that a poll may read, and the offsets to read from.
   *
   * @param pollId identifies the poll; later polls have higher ids
   * @param positions the next offset of each assigned partition that has a position
   * @param leaderEpochs the leader epoch of each position; before the first read, the caller must
   *     check for truncation with {@link io.ottla.state.group.decision.LogBounds#validatedOffset}
   * @param unresolvedStarts the start policy of each assigned partition without a position or an
   *     unstable offset; the caller resolves these to offsets and passes them to {@link
   *     HttpGroupCoordinator#initializePositions}
   */
  record PollPlan(
      String group,
      String memberId,
      long pollId,
      Membership membership,
      SortedMap<TopicPartition, Long> positions,
      SortedMap<TopicPartition, Integer> leaderEpochs,
      SortedMap<TopicPartition, StartFrom> unresolvedStarts,
      Optional<String> filter)
      implements GroupReply {}

  /**
   * The result of completing a poll.
   *
   * @param accepted the partitions whose events may be sent to the client; the others were revoked
   *     during the poll
   * @param cursor the member's positions after this response
   */
  record Delivered(Membership membership, Set<TopicPartition> accepted, Cursor cursor)
      implements GroupReply {}

  /** The committed offsets of the requested partitions after a commit. */
  record Committed(SortedMap<TopicPartition, CommittedOffset> offsets) implements GroupReply {}

  /** Success without a value. */
  record Done() implements GroupReply {}

  /**
   * The members that were removed because they were inactive for too long or their group was
   * deleted.
   */
  record RemovedMembers(List<MemberKey> members) implements GroupReply {}

  /** Identifies a member by group name and member id. */
  record MemberKey(String group, String memberId) {}
}
