package io.ottla.state.group;

import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.TopicPartition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The coordinator's unrecorded knowledge of a member: its last request, its newest poll and its
 * positions. A new coordinator starts without it. Has one owner at a time, the coordinator.
 */
final class Session {
  private final Map<TopicPartition, Position> positions = new HashMap<>();
  private final Set<TopicPartition> toldToLetGo = new HashSet<>();

  /**
   * True if the session began with the member itself. This coordinator then knows every position
   * that the member was given.
   */
  private final boolean complete;

  private long quietSinceMs;

  /**
   * The time at which the session ends because its connection has ended, even if the session
   * timeout is longer.
   */
  private long returnUntilMs = Long.MAX_VALUE;

  private long lastAutoCommitMs;
  private long pollId;
  private boolean polledAgain;

  /**
   * The number of the newest poll. If {@link #pollId} is higher, the positions were moved since.
   */
  private long begunPollId;

  /** The sequence up to which decisions must be applied before this session's state is valid. */
  private long restsOn;

  Session(boolean complete, long nowMs) {
    this.complete = complete;
    this.quietSinceMs = nowMs;
    this.lastAutoCommitMs = nowMs;
  }

  /**
   * The next offset to deliver.
   *
   * @param epoch the epoch of the ownership to which this position belongs
   * @param leaderEpoch see {@link LogBounds#stillIs}
   */
  record Position(int epoch, long nextOffset, int leaderEpoch) {}

  /** The state that a decision may change, at one moment. Immutable. */
  record Snapshot(
      Map<TopicPartition, Position> positions,
      long lastAutoCommitMs,
      long pollId,
      boolean polledAgain,
      long begunPollId) {}

  boolean complete() {
    return complete;
  }

  /** Notes that the member is alive. A poll that may wait longer keeps its time. */
  void touch(long nowMs) {
    quietSinceMs = Math.max(quietSinceMs, nowMs);
    returnUntilMs = Long.MAX_VALUE;
  }

  /** Sets the time until which the newest poll may wait; the present time if the poll has ended. */
  void waitsUntil(long timeMs) {
    quietSinceMs = timeMs;
    returnUntilMs = Long.MAX_VALUE;
  }

  /**
   * Notes that the client no longer waits for the newest poll. The member must return within {@code
   * withinMs}.
   */
  void isAway(long nowMs, long withinMs) {
    quietSinceMs = nowMs;
    returnUntilMs = nowMs + withinMs;
  }

  /** Returns the time of the member's last request. A member whose poll waits is seen now. */
  long lastSeenMs(long nowMs) {
    return Math.min(quietSinceMs, nowMs);
  }

  /** Returns the last moment of the session, unless its member is heard again. */
  long lastsUntilMs(long timeoutMs) {
    return Math.min(quietSinceMs + timeoutMs, returnUntilMs);
  }

  void beginPoll(long poll) {
    polledAgain |= pollId != 0;
    pollId = poll;
    begunPollId = poll;
  }

  /** Ends the current poll, since a request other than a poll moves the positions. */
  void supersedePoll(long number) {
    pollId = number;
  }

  /** Returns whether no newer poll has begun, though the positions may have been moved. */
  boolean isNewestBegun(long poll) {
    return begunPollId == poll;
  }

  /** Returns whether the member was created at this coordinator and has polled at most once. */
  boolean isUnused() {
    return complete && !polledAgain;
  }

  boolean isNewest(long poll) {
    return pollId == poll;
  }

  boolean autoCommitIsDue(long nowMs, long intervalMs) {
    return nowMs - lastAutoCommitMs >= intervalMs;
  }

  void autoCommitted(long nowMs) {
    lastAutoCommitMs = nowMs;
  }

  /** Returns the position under the member's present ownership, if there is one. */
  Optional<Position> position(Member member, TopicPartition partition) {
    Position position = positions.get(partition);
    return position != null && member.owns(partition, position.epoch())
        ? Optional.of(position)
        : Optional.empty();
  }

  Map<TopicPartition, Position> positions() {
    return positions;
  }

  /** Sets a position at which the log was just read or looked at. */
  void moveTo(TopicPartition partition, int epoch, long nextOffset, LogBounds bounds) {
    int leaderEpoch = bounds.epochBefore(partition, nextOffset);
    positions.put(partition, new Position(epoch, nextOffset, leaderEpoch));
  }

  /** Sets a position that was kept elsewhere. The log may have lost records since. */
  void resumeAt(TopicPartition partition, Position kept) {
    positions.put(partition, kept);
  }

  /** Removes positions under ownerships that have ended. */
  void dropStale(Member member) {
    positions.entrySet().removeIf(entry -> !member.owns(entry.getKey(), entry.getValue().epoch()));
  }

  /** Removes positions under ownerships that have ended, both as decided and as applied. */
  void dropStale(Member decided, Member applied) {
    positions
        .entrySet()
        .removeIf(
            entry -> {
              int epoch = entry.getValue().epoch();
              return !decided.owns(entry.getKey(), epoch) && !applied.owns(entry.getKey(), epoch);
            });
  }

  long restsOn() {
    return restsOn;
  }

  /** Notes that the decision with this sequence has changed the session. */
  void restOn(long sequence) {
    restsOn = sequence;
  }

  Snapshot snapshot() {
    return new Snapshot(Map.copyOf(positions), lastAutoCommitMs, pollId, polledAgain, begunPollId);
  }

  /** Restores the state before a refused decision; the time of the last request does not change. */
  void goBack(Snapshot before) {
    positions.clear();
    positions.putAll(before.positions());
    lastAutoCommitMs = before.lastAutoCommitMs();
    pollId = before.pollId();
    polledAgain = before.polledAgain();
    begunPollId = before.begunPollId();
    restsOn = 0;
  }

  /** The partitions that the member was told to release by its last answer. */
  Set<TopicPartition> toldToLetGo() {
    return toldToLetGo;
  }
}
