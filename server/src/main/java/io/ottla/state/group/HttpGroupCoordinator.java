package io.ottla.state.group;

import io.ottla.state.group.GroupReply.Committed;
import io.ottla.state.group.GroupReply.Delivered;
import io.ottla.state.group.GroupReply.Done;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.group.GroupReply.PollPlan;
import io.ottla.state.group.GroupReply.RemovedMembers;
import io.ottla.state.group.Sessions.Savepoint;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.GroupDraft;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.decision.GroupOverlay;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.decision.Memberships;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupView;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.TopicPartition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;

/**
 * The coordinator for the HTTP consumer groups in one partition of {@code __consumer_offsets}. An
 * instance lives until that partition's leader changes.
 *
 * <p>Each request produces a {@link Decision}: records to append, and a result that is valid once
 * they are applied. Requests are evaluated against the applied state plus all pending decisions.
 * Sessions and positions are kept in memory only, so a new coordinator starts without them.
 *
 * <p>Invariants, which also hold for pending decisions: a partition has at most one owner; a commit
 * by position or cursor never lowers the committed offset; the active members of a group have the
 * same filter; and generations never decrease.
 *
 * <p>Not thread-safe. Does no I/O and reads no clock.
 */
public final class HttpGroupCoordinator {
  private final GroupOverlay groups;
  private final GroupView applied;
  private final ProtocolConverter converter;
  private final UnstableOffsets unstableOffsets;
  private final Sessions sessions = new Sessions();
  private final RebalanceTracker rebalances = new RebalanceTracker();
  private final HttpGroupSweeper sweeper;

  /**
   * Creates a coordinator that uses the same overlay as the coordinators of other protocols.
   *
   * @param usedByOtherProtocol tests whether a group has members under another protocol, including
   *     members not yet persisted
   */
  HttpGroupCoordinator(
      GroupView applied,
      GroupOverlay groups,
      Predicate<String> usedByOtherProtocol,
      UnstableOffsets unstableOffsets) {
    this.unstableOffsets = unstableOffsets;
    this.applied = applied;
    this.groups = groups;
    this.converter = new ProtocolConverter(groups, usedByOtherProtocol);
    this.sweeper = new HttpGroupSweeper(groups, sessions, rebalances);
  }

  /** Returns a view of the groups that includes pending decisions. */
  public GroupView latestView() {
    return groups;
  }

  /** Returns the consumers that make way when memory is short. */
  public DisposableConsumers disposableConsumers() {
    return new DisposableConsumers(groups, sessions);
  }

  /** Marks all decisions up to and including the given sequence as applied. */
  public void markApplied(long sequence) {
    groups.markApplied(sequence);
    sessions.markApplied(sequence);
  }

  /** Discards all pending decisions. The coordinator must not be used afterwards. */
  public void shutdown() {
    groups.discardPending();
  }

  /** Rolls back all pending decisions after their records were rejected. */
  public void rollback() {
    groups.discardPending();
    sessions.rollback(applied);
    rebalances.clear();
    sweeper.requestSweep();
  }

  /** Adds a member, or changes its subscription. */
  public Decision<Membership> join(GroupRequest.Join request, ExistingTopics topics, long nowMs) {
    GroupDraft draft = converter.httpDraft(request.group(), nowMs);
    Optional<GroupError> error =
        GroupChecks.checkHttpProtocol(draft.group())
            .or(() -> GroupChecks.checkFilter(draft.group(), request.subscription().filter()));
    if (error.isPresent()) {
      return Decision.denied(error.get());
    }
    Savepoint savepoint = sessions.savepoint(request.group(), request.memberId());
    Session session = sessions.findOrCreate(draft.group(), request.memberId(), nowMs);
    Memberships.ensureGroup(draft, nowMs);
    Member member =
        draft
            .group()
            .member(request.memberId())
            .orElse(
                Member.newHttpMember(
                    request.memberId(), request.subscription(), request.client(), nowMs));
    activateMember(draft, member.withSubscription(request.subscription()), topics, nowMs);
    error = GroupChecks.checkSize(draft);
    if (error.isPresent()) {
      return reject(savepoint, error.get());
    }
    session.touch(nowMs);
    return grant(draft, membership(draft, request.memberId()));
  }

  /**
   * Starts a poll, superseding the member's previous one. It starts at the cursor, or else at the
   * member's last commit or seek. As needed, adds the member, auto-commits that start, and releases
   * revoked partitions.
   */
  public Decision<PollPlan> poll(
      GroupRequest.Poll request, ExistingTopics topics, LogBounds bounds, long nowMs) {
    Set<TopicPartition> unstable = refreshOffsets(request.group());
    GroupDraft draft = converter.httpDraft(request.group(), nowMs);
    Optional<Member> existing = draft.group().member(request.memberId());
    Optional<GroupError> error = GroupChecks.validatePoll(draft.group(), existing, request);
    if (error.isPresent()) {
      return Decision.denied(error.get());
    }
    Savepoint savepoint = sessions.savepoint(request.group(), request.memberId());
    Session session = sessions.findOrCreate(draft.group(), request.memberId(), nowMs);
    Member member =
        existing.orElseGet(() ->
            Member.newHttpMember(
                request.memberId(),
                request.initialSubscription().orElseThrow(),
                request.client(),
                nowMs));
    if (request.cursor().isPresent()) {
      error = Polls.seekToCursor(member, session, request.cursor().get(), bounds);
      if (error.isPresent()) {
        return Decision.denied(error.get());
      }
    } else {
      session.rewind();
    }
    Memberships.ensureGroup(draft, nowMs);
    Set<TopicPartition> released = Polls.releasablePartitions(member, session);
    boolean addsTopics =
        existing.isEmpty() || !request.topics().stream().allMatch(member.subscription()::includes);
    if (request.autoCommit().orElse(member.subscription().autoCommit())) {
      // Always commit before a subscription change, which discards the positions in dropped topics.
      boolean commitAll =
          addsTopics || session.isAutoCommitDue(nowMs, request.autoCommitIntervalMs());
      OffsetCommits.commitPositions(
          draft, member, session, commitAll ? member.owned().keySet() : released, bounds, nowMs);
      if (commitAll) {
        session.recordAutoCommit(nowMs);
      }
    }
    if (addsTopics && existing.isPresent()) {
      member = member.withSubscription(member.subscription().withTopics(request.topics()));
    }
    activateMember(draft, Memberships.withoutPartitions(member, released), topics, nowMs);
    error = addsTopics ? GroupChecks.checkSize(draft) : Optional.empty();
    if (error.isPresent()) {
      return reject(savepoint, error.get());
    }
    session.keepActiveUntil(nowMs + request.maxWaitMs());
    Member updated = draft.group().member(request.memberId()).orElseThrow();
    session.removeStalePositions(updated);
    PollPlan plan =
        Polls.createPlan(draft.group(), updated, session, sessions.beginPoll(session), unstable);
    return grant(draft, plan, List.of(savepoint));
  }

  /**
   * Sets the initial positions of the partitions in {@link PollPlan#unresolvedStarts}, and returns
   * the updated plan. Partitions missing from {@code offsets} remain unresolved.
   */
  public Decision<PollPlan> initializePositions(
      PollPlan plan, Map<TopicPartition, Long> offsets, LogBounds bounds, long nowMs) {
    Set<TopicPartition> unstable = refreshOffsets(plan.group());
    GroupDraft draft = groups.draft(plan.group());
    Optional<Member> member = draft.group().member(plan.memberId());
    Optional<Session> session = sessions.findIfCurrent(plan);
    if (member.isEmpty() || session.isEmpty()) {
      return Decision.denied(GroupChecks.stalePollError(plan, member));
    }
    Savepoint savepoint = sessions.savepoint(plan.group(), plan.memberId());
    Map<TopicPartition, Long> starts = new HashMap<>(offsets);
    starts.keySet().removeAll(unstable);
    Polls.initializePositions(draft, member.get(), session.get(), plan, starts, bounds, nowMs);
    PollPlan updatedPlan =
        Polls.createPlan(draft.group(), member.get(), session.get(), plan.pollId(), unstable);
    return grant(draft, updatedPlan, List.of(savepoint));
  }

  /**
   * Picks up the offsets that transactions have committed, and returns the partitions in which they
   * still may.
   */
  private Set<TopicPartition> refreshOffsets(String group) {
    Set<TopicPartition> unstable = unstableOffsets.partitionsOf(group);
    groups.refreshOffsets(group);
    return unstable;
  }

  /**
   * Returns the status of a poll. If it is no longer current, the caller should finish it with
   * {@link #completePoll}.
   */
  public PollStatus pollStatus(PollPlan plan) {
    return Polls.status(
        plan,
        groups.group(plan.group()).flatMap(group -> group.member(plan.memberId())),
        sessions.find(plan.group(), plan.memberId()));
  }

  /**
   * Completes a poll by advancing the member's positions past the delivered events. A stream may
   * call this repeatedly with the same plan.
   *
   * @param nextOffsets the new positions of the partitions that advanced
   */
  public Decision<Delivered> completePoll(
      PollPlan plan, Map<TopicPartition, Long> nextOffsets, LogBounds bounds, long nowMs) {
    Group group = groups.group(plan.group()).orElse(Group.empty(plan.group()));
    Optional<Member> member = group.member(plan.memberId());
    Optional<Session> session = sessions.findIfCurrent(plan);
    if (member.isEmpty() || session.isEmpty()) {
      return Decision.denied(GroupChecks.stalePollError(plan, member));
    }
    // The response must reflect only applied state, because pending decisions may be rolled back.
    Group appliedGroup = groups.appliedGroup(plan.group());
    if (appliedGroup.member(plan.memberId()).isEmpty()) {
      return Decision.denied(new GroupError.PollSuperseded());
    }
    session.get().keepActiveUntil(nowMs);
    Delivered reply = Polls.complete(appliedGroup, group, session.get(), plan, nextOffsets, bounds);
    return new Decision<>(List.of(), 0, new Decision.Granted<>(reply));
  }

  /**
   * Handles a client disconnect during a poll. Unless the member sends another request, its session
   * expires after {@code graceMs} or the session timeout, whichever is shorter.
   */
  public Decision<Done> onDisconnect(PollPlan plan, long graceMs, long nowMs) {
    sessions.onDisconnect(plan, nowMs, graceMs);
    return new Decision<>(List.of(), 0, new Decision.Granted<>(new Done()));
  }

  /**
   * Keeps a member's session alive, reactivating the member if it had expired, and returns its
   * assignment.
   */
  public Decision<Membership> heartbeat(
      GroupRequest.Heartbeat request, ExistingTopics topics, long nowMs) {
    GroupDraft draft = groups.draft(request.group());
    Optional<GroupError> error = GroupChecks.checkMember(draft.group(), request.memberId());
    if (error.isPresent()) {
      return Decision.denied(error.get());
    }
    Member member = draft.group().member(request.memberId()).orElseThrow();
    error = GroupChecks.checkReactivation(draft.group(), member);
    if (error.isPresent()) {
      return Decision.denied(error.get());
    }
    sessions.findOrCreate(draft.group(), request.memberId(), nowMs).touch(nowMs);
    activateMember(draft, member, topics, nowMs);
    return grant(draft, membership(draft, request.memberId()));
  }

  /** Removes a member and rebalances its group. */
  public Decision<Done> leave(GroupRequest.Leave request, ExistingTopics topics) {
    GroupDraft draft = groups.draft(request.group());
    Optional<GroupError> error = GroupChecks.checkMember(draft.group(), request.memberId());
    if (error.isPresent()) {
      return Decision.denied(error.get());
    }
    Memberships.removeMember(draft, request.memberId());
    // Only a topic that was created after the subscription can be new, and its events are too.
    rebalances.rebalance(draft, topics, /* nowMs= */ 0);
    Savepoint savepoint = sessions.end(request.group(), request.memberId());
    return grant(draft, new Done(), List.of(savepoint));
  }

  /** Commits the member's current positions. Never lowers a committed offset. */
  public Decision<Committed> commit(
      GroupRequest.CommitPosition request, ExistingTopics topics, LogBounds bounds, long nowMs) {
    GroupDraft draft = groups.draft(request.group());
    Optional<GroupError> error = GroupChecks.checkMember(draft.group(), request.memberId());
    if (error.isPresent()) {
      return Decision.denied(error.get());
    }
    Member member = draft.group().member(request.memberId()).orElseThrow();
    Session session = sessions.findOrCreate(draft.group(), member.id(), nowMs);
    session.touch(nowMs);
    error = OffsetCommits.validatePositions(member, session, topics, bounds);
    if (error.isPresent()) {
      return Decision.denied(error.get());
    }
    OffsetCommits.commitPositions(draft, member, session, member.owned().keySet(), bounds, nowMs);
    return grant(draft, OffsetCommits.committedOffsets(draft.group(), member.owned().keySet()));
  }

  /**
   * Returns whether a cursor's input includes committed events, as it does after a seek backwards.
   * A transaction would then store their results a second time. The result includes pending
   * commits, so it is valid only once they are applied. It is false for another member's cursor,
   * which a commit rejects.
   */
  public Decision<Boolean> overlapsCommitted(GroupRequest.CommitCursor request, LogBounds bounds) {
    groups.refreshOffsets(request.group());
    GroupDraft draft = groups.draft(request.group());
    boolean isOwnCursor =
        Polls.validateCursor(draft.group(), request.cursor(), request.memberId()).isEmpty();
    return grant(
        draft,
        isOwnCursor && OffsetCommits.overlapsCommitted(draft.group(), request.cursor(), bounds));
  }

  /** Commits the positions in the cursor. Never lowers a committed offset. */
  public Decision<Committed> commit(
      GroupRequest.CommitCursor request, ExistingTopics topics, LogBounds bounds, long nowMs) {
    GroupDraft draft = groups.draft(request.group());
    Optional<GroupError> error =
        GroupChecks.checkMember(draft.group(), request.memberId())
            .or(() -> Polls.validateCursor(draft.group(), request.cursor(), request.memberId()));
    if (error.isPresent()) {
      return Decision.denied(error.get());
    }
    Member member = draft.group().member(request.memberId()).orElseThrow();
    Session session = sessions.findOrCreate(draft.group(), member.id(), nowMs);
    session.touch(nowMs);
    error =
        OffsetCommits.commitCursor(draft, member, session, request.cursor(), topics, bounds, nowMs);
    return error.isPresent()
        ? Decision.denied(error.get())
        : grant(
            draft,
            OffsetCommits.committedOffsets(draft.group(), request.cursor().positions().keySet()));
  }

  /**
   * Commits the given offsets, even if they are lower than the committed ones. The member must own
   * all the partitions.
   */
  public Decision<Committed> commit(
      GroupRequest.CommitOffsets request, LogBounds bounds, long nowMs) {
    GroupDraft draft = groups.draft(request.group());
    Optional<GroupError> error =
        GroupChecks.checkMember(draft.group(), request.memberId())
            .or(() ->
                GroupChecks.checkOwnership(
                    draft.group(), request.memberId(), request.offsets().keySet()));
    if (error.isPresent()) {
      return Decision.denied(error.get());
    }
    Session session = sessions.findOrCreate(draft.group(), request.memberId(), nowMs);
    session.touch(nowMs);
    error =
        OffsetCommits.commitExact(draft, request.offsets(), bounds, nowMs)
            .or(() -> GroupChecks.checkSize(draft));
    if (error.isPresent()) {
      return Decision.denied(error.get());
    }
    session.seekPositions().keySet().removeAll(request.offsets().keySet());
    return grant(draft, OffsetCommits.committedOffsets(draft.group(), request.offsets().keySet()));
  }

  /**
   * Sets a member's positions and invalidates its current poll. Returns a cursor for the place at
   * which a poll without one would now start.
   */
  public Decision<Cursor> seek(GroupRequest.Seek request, LogBounds bounds, long nowMs) {
    GroupDraft draft = groups.draft(request.group());
    Optional<GroupError> error =
        GroupChecks.checkMember(draft.group(), request.memberId())
            .or(() ->
                GroupChecks.checkOwnership(
                    draft.group(), request.memberId(), request.offsets().keySet()));
    for (Map.Entry<TopicPartition, Long> entry : request.offsets().entrySet()) {
      error =
          error.or(() -> OffsetCommits.checkCommittable(entry.getKey(), entry.getValue(), bounds));
    }
    if (error.isPresent()) {
      return Decision.denied(error.get());
    }
    Member member = draft.group().member(request.memberId()).orElseThrow();
    Savepoint savepoint = sessions.savepoint(request.group(), member.id());
    Session session = sessions.findOrCreate(draft.group(), member.id(), nowMs);
    session.touch(nowMs);
    sessions.supersedePoll(session);
    request
        .offsets()
        .forEach((partition, offset) ->
            session.seek(partition, member.owned().get(partition).epoch(), offset, bounds));
    Cursor cursor = Polls.createCursor(draft.group(), member, session.seekPositions());
    return grant(draft, cursor, List.of(savepoint));
  }

  /**
   * Returns a cursor for what the plan's member has been delivered, as changed by later seeks, or
   * empty if the member has no session.
   */
  public Optional<Cursor> currentCursor(PollPlan plan) {
    Group group = groups.group(plan.group()).orElse(Group.empty(plan.group()));
    Optional<Session> session = sessions.find(plan.group(), plan.memberId());
    return group
        .member(plan.memberId())
        .flatMap(
            member -> session.map(found -> Polls.createCursor(group, member, found.positions())));
  }

  /**
   * Sets the committed offsets of a group that has no active members. Creates the group if it does
   * not exist.
   */
  public Decision<Committed> reset(GroupRequest.Reset request, LogBounds bounds, long nowMs) {
    GroupDraft draft = groups.draft(request.group());
    Optional<GroupError> error =
        request.forRestore() ? Optional.empty() : converter.checkNotInUse(draft.group());
    if (error.isPresent()) {
      return Decision.denied(error.get());
    }
    Memberships.ensureGroup(draft, nowMs);
    error =
        OffsetCommits.commitExact(draft, request.offsets(), bounds, nowMs)
            .or(() -> GroupChecks.checkSize(draft));
    if (error.isPresent()) {
      return Decision.denied(error.get());
    }
    Memberships.releasePartitions(draft, request.offsets().keySet());
    return grant(draft, OffsetCommits.committedOffsets(draft.group(), request.offsets().keySet()));
  }

  /**
   * Commits past the group's next event. Members keep their positions, and their commits by
   * position or cursor cannot undo it.
   */
  public Decision<Committed> skip(GroupRequest.Skip request, LogBounds bounds, long nowMs) {
    groups.refreshOffsets(request.group());
    GroupDraft draft = groups.draft(request.group());
    if (draft.group().isEmpty()) {
      return Decision.denied(new GroupError.UnknownGroup(request.group()));
    }
    Optional<GroupError> error =
        GroupChecks.checkHttpProtocol(draft.group())
            .or(() -> OffsetCommits.skip(draft, request, bounds, nowMs));
    return error.isPresent()
        ? Decision.denied(error.get())
        : grant(draft, OffsetCommits.committedOffsets(draft.group(), Set.of(request.partition())));
  }

  /**
   * Deletes a group, including its inactive members and committed offsets. Rejected if any member
   * is active.
   */
  public Decision<RemovedMembers> delete(GroupRequest.Delete request) {
    GroupDraft draft = groups.draft(request.group());
    if (draft.group().isEmpty()) {
      return Decision.denied(new GroupError.UnknownGroup(request.group()));
    }
    Optional<GroupError> error = converter.checkNotInUse(draft.group());
    if (error.isPresent()) {
      return Decision.denied(error.get());
    }
    List<MemberKey> members = ProtocolConverter.httpMembers(draft.group());
    List<Savepoint> savepoints = sessions.endAll(draft.group());
    Memberships.deleteGroup(draft);
    return grant(draft, new RemovedMembers(members), savepoints);
  }

  /**
   * Expires sessions, removes members that have been inactive for {@link
   * HttpGroupSweeper#RETENTION_MS}, and rebalances groups after topic changes. Should be called
   * several times per second.
   *
   * @param underPressure whether there are too many consumers; if so, an inactive consumer with an
   *     implicit group and no commits is removed after {@link
   *     HttpGroupSweeper#UNUSED_RETENTION_MS}, however often it has polled, and so is an inactive
   *     member of a group with an active one
   * @param ageMs returns the age of a persisted timestamp, excluding untrusted clock jumps
   */
  public Decision<RemovedMembers> tick(
      ExistingTopics topics, long nowMs, boolean underPressure, LongUnaryOperator ageMs) {
    return sweeper.tick(topics, nowMs, underPressure, ageMs);
  }

  /** Returns when the next tick is due, assuming that no request arrives and no topic changes. */
  long nextTickMs() {
    return sweeper.nextTickMs();
  }

  /**
   * Returns the next offset to deliver for each of the group's partitions that has a position on
   * this coordinator.
   */
  public Map<TopicPartition, Long> positions(String group) {
    return groups.group(group).map(sessions::positions).orElse(Map.of());
  }

  /**
   * Returns the time of the member's last request, or empty if it has no session on this
   * coordinator.
   */
  OptionalLong lastSeenMs(MemberKey member, long nowMs) {
    Optional<Session> session = sessions.find(member.group(), member.memberId());
    return session
        .map(found -> OptionalLong.of(found.lastSeenMs(nowMs)))
        .orElse(OptionalLong.empty());
  }

  /** Stores the member as active, and rebalances the group if the member or the topics changed. */
  private void activateMember(GroupDraft draft, Member member, ExistingTopics topics, long nowMs) {
    Member activeMember = member.active() ? member : member.withActive(true, nowMs);
    if (!draft.group().member(activeMember.id()).equals(Optional.of(activeMember))) {
      draft.putMember(activeMember);
      rebalances.rebalance(draft, topics, nowMs);
    } else if (!rebalances.isUpToDate(draft.group().name(), topics)) {
      rebalances.rebalance(draft, topics, nowMs);
    }
  }

  /** Rejects a request and restores the member's session from the savepoint. */
  private <T> Decision<T> reject(Savepoint savepoint, GroupError error) {
    rebalances.invalidate(savepoint.group());
    sessions.restore(savepoint);
    return Decision.denied(error);
  }

  private <T> Decision<T> grant(GroupDraft draft, T value) {
    return new Decision<>(draft.records(), groups.stage(draft), new Decision.Granted<>(value));
  }

  /**
   * Grants a request, and keeps the savepoints of the sessions it changed in case of a rollback.
   */
  private <T> Decision<T> grant(GroupDraft draft, T value, List<Savepoint> savepoints) {
    Decision<T> decision = grant(draft, value);
    sessions.recordChanges(savepoints, decision.sequence());
    return decision;
  }

  private static Membership membership(GroupDraft draft, String memberId) {
    Member member = draft.group().member(memberId).orElseThrow();
    return Membership.of(draft.group().generation(), member);
  }
}
