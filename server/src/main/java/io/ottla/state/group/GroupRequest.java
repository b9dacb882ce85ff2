package io.ottla.state.group;

import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.TopicPartition;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/** A request of a member or an operator to a group's coordinator. Immutable. */
public sealed interface GroupRequest {
  String group();

  /** Adds a member, or changes its subscription. */
  record Join(String group, String memberId, Subscription subscription, MemberClient client)
      implements GroupRequest {}

  /**
   * Begins a poll.
   *
   * @param topics the topics to read; empty for the member's subscription. If the member has not
   *     subscribed to all of them, they replace its subscription
   * @param ifNew the subscription of a new member; if it is empty, an unknown member is refused
   * @param autoCommit overrides the subscription's
   * @param autoCommitIntervalMs the minimum time between two automatic commits
   * @param cursor the answer after which reading continues
   * @param waitMs the longest time that the poll may wait; the session does not end meanwhile
   * @param client the program behind a new member
   */
  record Poll(
      String group,
      String memberId,
      List<String> topics,
      Optional<Subscription> ifNew,
      Optional<Boolean> autoCommit,
      long autoCommitIntervalMs,
      Optional<Cursor> cursor,
      long waitMs,
      MemberClient client)
      implements GroupRequest {}

  /** Keeps the member's session alive. */
  record Heartbeat(String group, String memberId) implements GroupRequest {}

  /**
   * Leaves at once. Events that the member received since its last commit go to other members
   * again.
   */
  record Leave(String group, String memberId) implements GroupRequest {}

  /** Commits the events that the member has received so far; never lowers a commit. */
  record CommitPosition(String group, String memberId) implements GroupRequest {}

  /** Commits up to the answer that contained the cursor; never lowers a commit. */
  record CommitCursor(String group, String memberId, Cursor cursor) implements GroupRequest {}

  /** Commits exactly these offsets; may lower a commit. */
  record CommitOffsets(String group, String memberId, SortedMap<TopicPartition, Target> offsets)
      implements GroupRequest {}

  /** Moves the member's positions; commits do not change. */
  record Seek(String group, String memberId, SortedMap<TopicPartition, Long> offsets)
      implements GroupRequest {}

  /**
   * Sets the commits of a group without active members.
   *
   * @param ofHiddenTopics whether no member can own the partitions yet, since their topics are
   *     being restored. Active members are no obstacle then
   */
  record Reset(String group, SortedMap<TopicPartition, Target> offsets, boolean ofHiddenTopics)
      implements GroupRequest {
    public Reset(String group, SortedMap<TopicPartition, Target> offsets) {
      this(group, offsets, false);
    }
  }

  /** Forgets a group without active members. */
  record Delete(String group) implements GroupRequest {}

  /**
   * An offset to commit.
   *
   * @param topic the topic's name
   * @param offset the next offset to read, from 0
   * @param metadata the caller's own text; empty if there is none
   */
  record Target(String topic, long offset, String metadata) {}
}
