package io.ottla.state.group;

import io.ottla.state.group.GroupReply.PollPlan;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupView;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.TopicPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The sessions of an HTTP group coordinator's members. Sessions are not derived from records, so
 * this class keeps an undo log to roll back the effects of rejected decisions. Not thread-safe;
 * owned by the coordinator.
 *
 * <p>Invariant: within one ownership epoch, a member's position in a partition changes only through
 * delivered events, a new poll or a seek. A decision that changes positions, starts a poll or ends
 * a session passes a savepoint to {@link #recordChanges}. A rollback restores that savepoint
 * regardless of later decisions. Nothing else can change the session in between, because a poll
 * plan is not used until its decision is applied.
 */
final class Sessions {
  private final Map<String, Map<String, Session>> byGroup = new HashMap<>();

  /**
   * The savepoints of decisions not yet known to be applied. Entries of the same group are in
   * decision order.
   */
  private final List<UndoEntry> undoLog = new ArrayList<>();

  private long appliedSequence;

  /**
   * The last poll id issued. One counter serves all members, so that a member that leaves and
   * rejoins never gets the same id twice.
   */
  private long lastPollId;

  /**
   * The state of a member's session before a decision.
   *
   * @param saved empty if the member had no session
   */
  record Savepoint(String group, String memberId, Optional<SavedSession> saved) {}

  record SavedSession(Session session, Session.Snapshot snapshot) {}

  private record UndoEntry(Savepoint savepoint, long sequence) {}

  /** Returns the member's session, creating it if necessary. */
  Session findOrCreate(Group group, String memberId, long nowMs) {
    return byGroup
        .computeIfAbsent(group.name(), _ -> new HashMap<>())
        .computeIfAbsent(memberId, _ -> new Session(group.member(memberId).isEmpty(), nowMs));
  }

  Optional<Session> find(String group, String memberId) {
    return Optional.ofNullable(byGroup.getOrDefault(group, Map.of()).get(memberId));
  }

  /** Captures the current state of the member's session. */
  Savepoint savepoint(String group, String memberId) {
    return new Savepoint(
        group,
        memberId,
        find(group, memberId).map(session -> new SavedSession(session, session.snapshot())));
  }

  /** Removes the member's session and returns a savepoint that restores it. */
  Savepoint end(String group, String memberId) {
    Savepoint savepoint = savepoint(group, memberId);
    remove(group, memberId);
    return savepoint;
  }

  private void remove(String group, String memberId) {
    byGroup.computeIfPresent(
        group,
        (_, members) -> {
          members.remove(memberId);
          return members.isEmpty() ? null : members;
        });
  }

  /** Removes the sessions of all members of the group and returns their savepoints. */
  List<Savepoint> endAll(Group group) {
    return group.members().keySet().stream().map(id -> end(group.name(), id)).toList();
  }

  /** Starts a poll, superseding the member's previous one, and returns its id. */
  long beginPoll(Session session) {
    lastPollId++;
    session.beginPoll(lastPollId);
    return lastPollId;
  }

  /** Invalidates the member's current poll without starting a new one. */
  void supersedePoll(Session session) {
    lastPollId++;
    session.supersedePoll(lastPollId);
  }

  /**
   * Returns the member's session, or empty unless the plan belongs to its current poll.
   *
   * @throws IllegalStateException if the plan is used before its decision is applied
   */
  Optional<Session> findIfCurrent(PollPlan plan) {
    Optional<Session> session =
        find(plan.group(), plan.memberId())
            .filter(candidate -> candidate.isCurrentPoll(plan.pollId()));
    if (session.isPresent() && session.get().requiredSequence() > appliedSequence) {
      throw new IllegalStateException(
          "poll plan used before it was applied: pollId=" + plan.pollId());
    }
    return session;
  }

  /**
   * Records that the client disconnected during the poll. Does nothing if a later poll has started.
   */
  void onDisconnect(PollPlan plan, long nowMs, long graceMs) {
    find(plan.group(), plan.memberId())
        .filter(session -> session.isLastStartedPoll(plan.pollId()))
        .ifPresent(session -> session.onDisconnect(nowMs, graceMs));
  }

  /** Returns whether the member is still marked active although its session has timed out. */
  boolean isExpired(Group group, String memberId, long nowMs) {
    return nowMs > expiresAtMs(group, memberId);
  }

  private long expiresAtMs(Group group, String memberId) {
    return group
        .member(memberId)
        .filter(Member::active)
        .map(member -> member.subscription().sessionTimeoutMs())
        .flatMap(timeoutMs ->
            find(group.name(), memberId).map(session -> session.expiresAtMs(timeoutMs)))
        .orElse(Long.MAX_VALUE);
  }

  /**
   * Returns the earliest expiration time of any session, or {@code Long.MAX_VALUE} if there is
   * none.
   */
  long nextExpirationMs(GroupView groups) {
    return byGroup.keySet().stream()
        .flatMap(name -> groups.group(name).stream())
        .flatMapToLong(
            group -> group.members().keySet().stream().mapToLong(id -> expiresAtMs(group, id)))
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /** Returns how long the member is retained after it becomes inactive. */
  long retentionMs(Group group, Member member) {
    boolean isDisposable =
        group.name().equals(Group.IMPLICIT_PREFIX + member.id()) && group.offsets().isEmpty();
    boolean isUnused = find(group.name(), member.id()).filter(Session::isUnused).isPresent();
    return isDisposable && isUnused
        ? HttpGroupSweeper.UNUSED_RETENTION_MS
        : HttpGroupSweeper.RETENTION_MS;
  }

  /** Returns the groups in which an active member's session has timed out. */
  List<Group> groupsWithExpiredSessions(GroupView groups, long nowMs) {
    List<Group> result = new ArrayList<>();
    byGroup.forEach((name, members) ->
        groups
            .group(name)
            .filter(group -> members.keySet().stream().anyMatch(id -> isExpired(group, id, nowMs)))
            .ifPresent(result::add));
    return result;
  }

  /** Returns the next offset of each of the group's partitions whose owner has a position. */
  Map<TopicPartition, Long> positions(Group group) {
    Map<TopicPartition, Long> positions = new TreeMap<>();
    for (Member member : group.members().values()) {
      find(group.name(), member.id())
          .ifPresent(session ->
              member
                  .owned()
                  .keySet()
                  .forEach(partition ->
                      session
                          .position(member, partition)
                          .ifPresent(position -> positions.put(partition, position.nextOffset()))));
    }
    return positions;
  }

  /**
   * Adds the savepoints of the sessions that a decision changed to the undo log.
   *
   * @param sequence the decision's sequence, or 0 if it depends on no pending records and so cannot
   *     be rolled back
   */
  void recordChanges(List<Savepoint> savepoints, long sequence) {
    if (sequence == 0) {
      return;
    }
    for (Savepoint savepoint : savepoints) {
      undoLog.add(new UndoEntry(savepoint, sequence));
      find(savepoint.group(), savepoint.memberId())
          .ifPresent(session -> session.requireSequence(sequence));
    }
  }

  void markApplied(long sequence) {
    appliedSequence = Math.max(appliedSequence, sequence);
    undoLog.removeIf(undoEntry -> undoEntry.sequence() <= sequence);
  }

  /**
   * Rolls back the session changes of all pending decisions. Positions that belong to a rolled-back
   * assignment are removed, because a later assignment can reuse its epoch. All other positions are
   * restored.
   *
   * @param applied the group state without the rejected decisions
   */
  void rollback(GroupView applied) {
    // Undo in reverse order, so that the oldest savepoint wins.
    undoLog.reversed().forEach(undoEntry -> restore(undoEntry.savepoint()));
    undoLog.clear();
    byGroup
        .entrySet()
        .removeIf(entry -> {
          Optional<Group> group = applied.group(entry.getKey());
          Map<String, Session> members = entry.getValue();
          members
              .keySet()
              .removeIf(id -> group.flatMap(appliedGroup -> appliedGroup.member(id)).isEmpty());
          members.forEach(
              (id, session) -> session.removeStalePositions(group.get().members().get(id)));
          return members.isEmpty();
        });
  }

  /** Restores a member's session from the savepoint. */
  void restore(Savepoint savepoint) {
    if (savepoint.saved().isEmpty()) {
      remove(savepoint.group(), savepoint.memberId());
      return;
    }
    SavedSession saved = savepoint.saved().get();
    saved.session().restore(saved.snapshot());
    byGroup
        .computeIfAbsent(savepoint.group(), _ -> new HashMap<>())
        .put(savepoint.memberId(), saved.session());
  }
}
