package io.ottla.state.group;

import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.TopicPartition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The in-memory state of an HTTP group member: its last activity, current poll and positions. It is
 * not persisted, so it is lost on a coordinator change. Not thread-safe; owned by the coordinator.
 */
final class Session {
  private final Map<TopicPartition, Position> positions = new HashMap<>();

  /**
   * For each partition in which the member has seeked, the position of its last seek or commit. A
   * poll without a cursor starts there, and not at the committed offset, which may be higher.
   */
  private final Map<TopicPartition, Position> seekPositions = new HashMap<>();

  private final Set<TopicPartition> announcedRevocations = new HashSet<>();

  /**
   * True if the member joined through this coordinator, so that none of its positions can have been
   * lost in a coordinator change.
   */
  private final boolean hasAllPositions;

  /** The offsets that record where the member started, if that was not the beginning. */
  private Map<TopicPartition, CommittedOffset> startOffsets = Map.of();

  private long idleSinceMs;

  /**
   * The time by which a disconnected member must send another request, even if its session timeout
   * is longer. {@code Long.MAX_VALUE} unless it is disconnected.
   */
  private long reconnectDeadlineMs = Long.MAX_VALUE;

  private long lastAutoCommitMs;
  private long pollId;
  private boolean polledAgain;

  /**
   * The id of the last poll that started. If {@link #pollId} is higher, a seek has invalidated that
   * poll.
   */
  private long lastStartedPollId;

  /** The sequence up to which decisions must be applied before this session's state is valid. */
  private long requiredSequence;

  Session(boolean hasAllPositions, long nowMs) {
    this.hasAllPositions = hasAllPositions;
    this.idleSinceMs = nowMs;
    this.lastAutoCommitMs = nowMs;
  }

  /**
   * The next offset to deliver from a partition.
   *
   * @param epoch the ownership epoch in which this position is valid
   * @param leaderEpoch the leader epoch used to detect truncation; see {@link
   *     LogBounds#validatedOffset}
   * @param isReplayed whether the member reached this position by reading from below the committed
   *     offset
   */
  record Position(int epoch, long nextOffset, int leaderEpoch, boolean isReplayed) {
    /** Returns the position of a cursor in one of its partitions. */
    static Position of(Cursor cursor, TopicPartition partition) {
      Cursor.CursorPosition position = Objects.requireNonNull(cursor.positions().get(partition));
      return new Position(
          position.epoch(),
          position.nextOffset(),
          position.leaderEpoch(),
          cursor.input().replayed().contains(partition));
    }
  }

  /** A copy of the session state that a decision can change, used for rollback. Immutable. */
  record Snapshot(
      Map<TopicPartition, Position> positions,
      Map<TopicPartition, Position> seekPositions,
      long lastAutoCommitMs,
      long pollId,
      boolean polledAgain,
      long lastStartedPollId) {}

  boolean hasAllPositions() {
    return hasAllPositions;
  }

  /**
   * Restarts the session timeout, unless a waiting poll has already extended it further. A member
   * that commits or sends heartbeats relies on its start, so that counts as a commit from now on.
   */
  void touch(long nowMs) {
    startOffsets = Map.of();
    idleSinceMs = Math.max(idleSinceMs, nowMs);
    reconnectDeadlineMs = Long.MAX_VALUE;
  }

  /**
   * Makes the session timeout count from the given time: the deadline of a waiting poll, or the
   * current time once the poll has completed.
   */
  void keepActiveUntil(long timeMs) {
    idleSinceMs = timeMs;
    reconnectDeadlineMs = Long.MAX_VALUE;
  }

  /**
   * Records that the client disconnected during its latest poll. The member must send another
   * request within {@code graceMs}.
   */
  void onDisconnect(long nowMs, long graceMs) {
    idleSinceMs = nowMs;
    reconnectDeadlineMs = nowMs + graceMs;
  }

  /** Returns the time of the member's last request, or {@code nowMs} while a poll is waiting. */
  long lastSeenMs(long nowMs) {
    return Math.min(idleSinceMs, nowMs);
  }

  /** Returns the time after which the session expires unless the member sends another request. */
  long expiresAtMs(long timeoutMs) {
    return Math.min(idleSinceMs + timeoutMs, reconnectDeadlineMs);
  }

  void beginPoll(long id) {
    polledAgain |= pollId != 0;
    pollId = id;
    lastStartedPollId = id;
  }

  /** Invalidates the current poll because a seek is changing the positions. */
  void supersedePoll(long newPollId) {
    pollId = newPollId;
  }

  /**
   * Returns whether no later poll has started. The poll may still have been invalidated by a seek.
   */
  boolean isLastStartedPoll(long id) {
    return lastStartedPollId == id;
  }

  /** Returns whether the member joined through this coordinator and has polled at most once. */
  boolean isUnused() {
    return hasAllPositions && !polledAgain;
  }

  /** Returns whether the group's offsets are only those of the member's start, or none. */
  boolean startedAt(Map<TopicPartition, CommittedOffset> offsets) {
    return offsets.equals(startOffsets);
  }

  void recordStart(Map<TopicPartition, CommittedOffset> offsets) {
    startOffsets = offsets;
  }

  boolean isCurrentPoll(long id) {
    return pollId == id;
  }

  boolean isAutoCommitDue(long nowMs, long intervalMs) {
    return nowMs - lastAutoCommitMs >= intervalMs;
  }

  void recordAutoCommit(long nowMs) {
    lastAutoCommitMs = nowMs;
  }

  /**
   * Returns the partition's position, or empty if there is none for the member's current ownership
   * epoch.
   */
  Optional<Position> position(Member member, TopicPartition partition) {
    Position position = positions.get(partition);
    return position != null && member.owns(partition, position.epoch())
        ? Optional.of(position)
        : Optional.empty();
  }

  Map<TopicPartition, Position> positions() {
    return positions;
  }

  /** Sets a position that was just obtained from the log, and looks up its leader epoch. */
  void moveTo(TopicPartition partition, int epoch, long nextOffset, LogBounds bounds) {
    int leaderEpoch = bounds.epochBefore(partition, nextOffset);
    positions.put(partition, new Position(epoch, nextOffset, leaderEpoch, false));
  }

  /** Like {@link #moveTo}, but a poll without a cursor also starts at the new position. */
  void seek(TopicPartition partition, int epoch, long nextOffset, LogBounds bounds) {
    moveTo(partition, epoch, nextOffset, bounds);
    seekPositions.put(partition, positions.get(partition));
  }

  Map<TopicPartition, Position> seekPositions() {
    return seekPositions;
  }

  /** Records that the member has committed a position, even if the group's offset is higher. */
  void onCommit(TopicPartition partition, Position position) {
    seekPositions.replace(partition, position);
  }

  /** Forgets what has been delivered, because the client may not have received it. */
  void rewind() {
    positions.clear();
    positions.putAll(seekPositions);
  }

  /** Marks a partition's position as replayed, until the position is next set. */
  void markReplayed(TopicPartition partition) {
    positions.computeIfPresent(
        partition,
        (_, position) ->
            new Position(position.epoch(), position.nextOffset(), position.leaderEpoch(), true));
  }

  /**
   * Sets a position from a cursor or committed offset. Keeps its leader epoch, because the log may
   * have been truncated since.
   */
  void resumeAt(TopicPartition partition, Position position) {
    positions.put(partition, position);
  }

  /** Removes the positions whose ownership epoch has ended. */
  void removeStalePositions(Member member) {
    removeStalePositions(member, member);
  }

  /**
   * Removes the positions whose ownership epoch is in neither the latest nor the applied state of
   * the member.
   */
  void removeStalePositions(Member latest, Member applied) {
    Predicate<Map.Entry<TopicPartition, Position>> isStale =
        entry -> {
          int epoch = entry.getValue().epoch();
          return !latest.owns(entry.getKey(), epoch) && !applied.owns(entry.getKey(), epoch);
        };
    positions.entrySet().removeIf(isStale);
    seekPositions.entrySet().removeIf(isStale);
  }

  long requiredSequence() {
    return requiredSequence;
  }

  /** Records that the decision with the given sequence changed this session. */
  void requireSequence(long sequence) {
    requiredSequence = sequence;
  }

  Snapshot snapshot() {
    return new Snapshot(
        Map.copyOf(positions),
        Map.copyOf(seekPositions),
        lastAutoCommitMs,
        pollId,
        polledAgain,
        lastStartedPollId);
  }

  /**
   * Restores the state from before a rejected decision. The time of the last request is preserved.
   */
  void restore(Snapshot snapshot) {
    positions.clear();
    positions.putAll(snapshot.positions());
    seekPositions.clear();
    seekPositions.putAll(snapshot.seekPositions());
    lastAutoCommitMs = snapshot.lastAutoCommitMs();
    pollId = snapshot.pollId();
    polledAgain = snapshot.polledAgain();
    lastStartedPollId = snapshot.lastStartedPollId();
    requiredSequence = 0;
  }

  /** Returns the mutable set of partitions that the member's last response listed as revoking. */
  Set<TopicPartition> announcedRevocations() {
    return announcedRevocations;
  }
}
