package io.ottla.state.group;

import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.TopicPartition;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/** A request from a member or an operator to the {@link HttpGroupCoordinator}. Immutable. */
public sealed interface GroupRequest {

  /** Adds a member, or changes its subscription. */
  record Join(String group, String memberId, Subscription subscription, MemberClient client)
      implements GroupRequest {}

  /**
   * Starts a poll.
   *
   * @param topics the topics to read, or empty to use the member's subscription; they replace the
   *     subscription unless it already includes them all
   * @param initialSubscription the subscription with which an unknown member joins; if it is absent
   *     or has no topics, an unknown member is rejected. If it has a filter, a known member must
   *     have the same one
   * @param autoCommit if present, overrides the subscription's setting
   * @param autoCommitIntervalMs the minimum interval between automatic commits
   * @param cursor the cursor of an earlier response from which to resume; if absent, the poll
   *     starts at the member's last commit or seek
   * @param maxWaitMs the maximum time the poll may wait for events; the session does not expire
   *     during the wait
   * @param client the client details to record for a new member
   */
  record Poll(
      String group,
      String memberId,
      List<String> topics,
      Optional<Subscription> initialSubscription,
      Optional<Boolean> autoCommit,
      long autoCommitIntervalMs,
      Optional<Cursor> cursor,
      long maxWaitMs,
      MemberClient client)
      implements GroupRequest {
    /** Returns a copy with another cursor. */
    public Poll withCursor(Optional<Cursor> newCursor) {
      return new Poll(
          group,
          memberId,
          topics,
          initialSubscription,
          autoCommit,
          autoCommitIntervalMs,
          newCursor,
          maxWaitMs,
          client);
    }
  }

  /** Keeps the member's session alive. */
  record Heartbeat(String group, String memberId) implements GroupRequest {}

  /**
   * Removes the member immediately. Events that it received since its last commit are redelivered
   * to other members.
   */
  record Leave(String group, String memberId) implements GroupRequest {}

  /** Commits the member's current positions. Never lowers a committed offset. */
  record CommitPosition(String group, String memberId) implements GroupRequest {}

  /** Commits the positions in the cursor. Never lowers a committed offset. */
  record CommitCursor(String group, String memberId, Cursor cursor) implements GroupRequest {}

  /** Commits the given offsets, even if they are lower than the committed ones. */
  record CommitOffsets(
      String group, String memberId, SortedMap<TopicPartition, OffsetToCommit> offsets)
      implements GroupRequest {}

  /** Sets the member's positions without changing the committed offsets. */
  record Seek(String group, String memberId, SortedMap<TopicPartition, Long> offsets)
      implements GroupRequest {}

  /**
   * Sets the committed offsets of a group that has no active members.
   *
   * @param forRestore whether the topics are hidden because they are being restored; no member can
   *     own their partitions yet, so the group may have active members
   */
  record Reset(String group, SortedMap<TopicPartition, OffsetToCommit> offsets, boolean forRestore)
      implements GroupRequest {
    public Reset(String group, SortedMap<TopicPartition, OffsetToCommit> offsets) {
      this(group, offsets, false);
    }
  }

  /**
   * Commits past the group's next event in a partition, whether or not the group is active.
   *
   * @param next the offset after the skipped event
   */
  record Skip(String group, TopicPartition partition, OffsetToCommit next)
      implements GroupRequest {}

  /** Deletes a group that has no active members. */
  record Delete(String group) implements GroupRequest {}

  /**
   * An offset to commit.
   *
   * @param topic the topic name
   * @param offset the next offset to read, at least 0
   * @param metadata an opaque string from the client; empty if there is none
   */
  record OffsetToCommit(String topic, long offset, String metadata) {}
}
