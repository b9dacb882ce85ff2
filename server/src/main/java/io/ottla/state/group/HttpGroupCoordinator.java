package io.ottla.state.group;

import io.ottla.state.group.GroupReply.Committed;
import io.ottla.state.group.GroupReply.Delivered;
import io.ottla.state.group.GroupReply.Done;
import io.ottla.state.group.GroupReply.Forgotten;
import io.ottla.state.group.GroupReply.MemberName;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.group.GroupReply.PollPlan;
import io.ottla.state.group.Sessions.EarlierSession;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.Draft;
import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.decision.Memberships;
import io.ottla.state.group.decision.Overlay;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupView;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongUnaryOperator;
import java.util.function.Predicate;

/**
 * Decides for the groups of one partition of {@code __consumer_offsets}, as long as that partition
 * keeps its leader. A decision sees the applied groups, changed by all earlier decisions. It
 * consists of records and an answer, which is valid once the records are applied. Nothing here is
 * durable: a new coordinator starts without sessions and positions.
 *
 * <p>Always true of the decided groups: a partition has one owner. A commit by position or cursor
 * never lowers the committed offset. Generations only grow.
 *
 * <p>Has one owner at a time, which calls it from one thread or under one lock. Uses no I/O and no
 * clock.
 */
public final class HttpGroupCoordinator {
  /** The time after which a silent member, or a group without members, is forgotten. */
  public static final long FORGET_AFTER_MS = 7L * 24 * 3600 * 1000;

  /**
   * The time after which an unused member is forgotten. Such a member is alone in its group, has
   * committed nothing and has polled at most once. So it loses nothing.
   */
  public static final long FORGET_UNUSED_AFTER_MS = 3600 * 1000;

  private static final long SWEEP_EVERY_MS = 30_000;

  private final Overlay groups;
  private final GroupView applied;
  private final GroupMemoryLimit room;
  private final ProtocolChange protocols;
  private final Sessions sessions = new Sessions();
  private final BalancedGroups balanced = new BalancedGroups();

  private long sweptAtMs = Long.MIN_VALUE;
  private long sweptTopics = Long.MIN_VALUE;

  public HttpGroupCoordinator(GroupView applied) {
    this(applied, GroupMemoryLimit.ENDLESS);
  }

  /** Creates a coordinator with a bound on the heap that groups may take. */
  public HttpGroupCoordinator(GroupView applied, GroupMemoryLimit room) {
    this(applied, new Overlay(applied, room), room, _ -> false);
  }

  /**
   * Creates a coordinator that shares the decided groups with those of other protocols.
   *
   * @param inOtherUse whether a group has members of another protocol, which may not be recorded
   *     yet
   */
  HttpGroupCoordinator(
      GroupView applied, Overlay groups, GroupMemoryLimit room, Predicate<String> inOtherUse) {
    this.applied = applied;
    this.groups = groups;
    this.room = room;
    this.protocols = new ProtocolChange(groups, inOtherUse);
  }

  /** The groups as decided, applied or not. */
  public GroupView decided() {
    return groups;
  }

  /** Notes that all decisions up to this sequence are applied. */
  public void appliedUpTo(long sequence) {
    groups.appliedUpTo(sequence);
    sessions.appliedUpTo(sequence);
  }

  /** Ends this coordinator, which must not decide anything afterwards. */
  public void end() {
    groups.drop();
  }

  /** Discards all decisions that are not applied, since they were refused. */
  public void refused() {
    groups.drop();
    sessions.refused(applied);
    balanced.clear();
    sweptTopics = Long.MIN_VALUE;
  }

  /** Adds a member, or changes its subscription. */
  public Decision<Membership> join(GroupRequest.Join request, ExistingTopics topics, long nowMs) {
    Draft draft = protocols.draft(request.group(), nowMs);
    Optional<GroupError> refusal = GroupChecks.otherProtocol(draft.group());
    if (refusal.isPresent()) {
      return Decision.denied(refusal.get());
    }
    EarlierSession before = sessions.before(request.group(), request.memberId());
    Session session = sessions.of(draft.group(), request.memberId(), nowMs);
    Memberships.create(draft, nowMs);
    Member member =
        draft
            .group()
            .member(request.memberId())
            .orElse(
                Member.joining(
                    request.memberId(), request.subscription(), request.client(), nowMs));
    enter(draft, member.withSubscription(request.subscription()), topics, nowMs);
    refusal = GroupChecks.tooLarge(draft, room);
    if (refusal.isPresent()) {
      return deny(before, refusal.get());
    }
    session.touch(nowMs);
    return decide(draft, membership(draft, request.memberId()));
  }

  /** Begins a member's poll, which ends the member's older poll. */
  public Decision<PollPlan> poll(
      GroupRequest.Poll request, ExistingTopics topics, LogBounds bounds, long nowMs) {
    Draft draft = protocols.draft(request.group(), nowMs);
    Optional<Member> known = draft.group().member(request.memberId());
    Optional<GroupError> refusal = GroupChecks.pollRefusal(draft.group(), known, request);
    if (refusal.isPresent()) {
      return Decision.denied(refusal.get());
    }
    EarlierSession before = sessions.before(request.group(), request.memberId());
    Session session = sessions.of(draft.group(), request.memberId(), nowMs);
    Member member =
        known.orElseGet(
            () ->
                Member.joining(
                    request.memberId(), request.ifNew().orElseThrow(), request.client(), nowMs));
    if (request.cursor().isPresent()) {
      refusal = Polls.takeCursor(member, session, request.cursor().get(), bounds);
      if (refusal.isPresent()) {
        return Decision.denied(refusal.get());
      }
    }
    Memberships.create(draft, nowMs);
    Set<TopicPartition> going = Polls.letGo(member, session);
    boolean wantsMore =
        known.isEmpty() || !member.subscription().topics().containsAll(request.topics());
    if (request.autoCommit().orElse(member.subscription().autoCommit())) {
      // With the topics that it leaves, the member loses its positions in them.
      boolean due = wantsMore || session.autoCommitIsDue(nowMs, request.autoCommitIntervalMs());
      Commits.positions(
          draft, member, session, due ? member.owned().keySet() : going, bounds, nowMs);
      if (due) {
        session.autoCommitted(nowMs);
      }
    }
    if (wantsMore && known.isPresent()) {
      member = member.withSubscription(member.subscription().to(request.topics()));
    }
    enter(draft, Memberships.without(member, going), topics, nowMs);
    refusal = wantsMore ? GroupChecks.tooLarge(draft, room) : Optional.empty();
    if (refusal.isPresent()) {
      return deny(before, refusal.get());
    }
    session.waitsUntil(nowMs + request.waitMs());
    Member after = draft.group().member(request.memberId()).orElseThrow();
    session.dropStale(after);
    PollPlan plan = Polls.plan(draft.group(), after, session, sessions.beginPoll(session));
    return decide(draft, plan, List.of(before));
  }

  /**
   * Sets the first offsets of a plan's {@link PollPlan#starts}. Partitions without an offset keep
   * waiting.
   */
  public Decision<PollPlan> started(
      PollPlan plan, Map<TopicPartition, Long> offsets, LogBounds bounds, long nowMs) {
    Draft draft = groups.draft(plan.group());
    Optional<Member> member = draft.group().member(plan.memberId());
    Optional<Session> session = sessions.newest(plan);
    if (member.isEmpty() || session.isEmpty()) {
      return Decision.denied(GroupChecks.ended(plan, member));
    }
    EarlierSession before = sessions.before(plan.group(), plan.memberId());
    Polls.start(draft, member.get(), session.get(), plan, offsets, bounds, nowMs);
    PollPlan begun = Polls.plan(draft.group(), member.get(), session.get(), plan.pollId());
    return decide(draft, begun, List.of(before));
  }

  /** Returns the standing of a poll. One that is not current should end by {@link #delivered}. */
  public PollStatus standing(PollPlan plan) {
    return Polls.standing(
        plan,
        groups.group(plan.group()).flatMap(group -> group.member(plan.memberId())),
        sessions.find(plan.group(), plan.memberId()));
  }

  /**
   * Ends a poll: the member's positions move behind the delivered events. A stream may call this
   * several times.
   *
   * @param nextOffsets of the partitions whose positions have moved
   */
  public Decision<Delivered> delivered(
      PollPlan plan, Map<TopicPartition, Long> nextOffsets, LogBounds bounds, long nowMs) {
    Group group = groups.group(plan.group()).orElse(Group.empty(plan.group()));
    Optional<Member> member = group.member(plan.memberId());
    Optional<Session> session = sessions.newest(plan);
    if (member.isEmpty() || session.isEmpty()) {
      return Decision.denied(GroupChecks.ended(plan, member));
    }
    // An answer describes only the applied state, since decisions may still be refused.
    Group told = groups.applied(plan.group());
    if (told.member(plan.memberId()).isEmpty()) {
      return Decision.denied(new GroupError.PollSuperseded());
    }
    session.get().waitsUntil(nowMs);
    Delivered reply = Polls.deliver(told, member.get(), session.get(), plan, nextOffsets, bounds);
    return new Decision<>(List.of(), 0, new Decision.Granted<>(reply));
  }

  /**
   * Notes that the connection of a waiting poll has ended. The member's session ends after {@code
   * withinMs} or its session timeout, whichever is shorter, unless the member sends another
   * request.
   */
  public Decision<Done> disconnected(PollPlan plan, long withinMs, long nowMs) {
    sessions.isAway(plan, nowMs, withinMs);
    return new Decision<>(List.of(), 0, new Decision.Granted<>(new Done()));
  }

  /** Keeps a member's session alive. */
  public Decision<Membership> heartbeat(
      GroupRequest.Heartbeat request, ExistingTopics topics, long nowMs) {
    Draft draft = groups.draft(request.group());
    Optional<GroupError> refusal = GroupChecks.notAMember(draft.group(), request.memberId());
    if (refusal.isPresent()) {
      return Decision.denied(refusal.get());
    }
    sessions.of(draft.group(), request.memberId(), nowMs).touch(nowMs);
    enter(draft, draft.group().member(request.memberId()).orElseThrow(), topics, nowMs);
    return decide(draft, membership(draft, request.memberId()));
  }

  /** Removes a member that leaves. */
  public Decision<Done> leave(GroupRequest.Leave request, ExistingTopics topics) {
    Draft draft = groups.draft(request.group());
    Optional<GroupError> refusal = GroupChecks.notAMember(draft.group(), request.memberId());
    if (refusal.isPresent()) {
      return Decision.denied(refusal.get());
    }
    Memberships.remove(draft, request.memberId());
    balanced.balance(draft, topics);
    EarlierSession ended = sessions.end(request.group(), request.memberId());
    return decide(draft, new Done(), List.of(ended));
  }

  /** Commits the events that the member has received so far. */
  public Decision<Committed> commit(
      GroupRequest.CommitPosition request, ExistingTopics topics, LogBounds bounds, long nowMs) {
    Draft draft = groups.draft(request.group());
    Optional<GroupError> refusal = GroupChecks.notAMember(draft.group(), request.memberId());
    if (refusal.isPresent()) {
      return Decision.denied(refusal.get());
    }
    Member member = draft.group().member(request.memberId()).orElseThrow();
    Session session = sessions.of(draft.group(), member.id(), nowMs);
    session.touch(nowMs);
    refusal = Commits.positionRefusal(member, session, topics, bounds);
    if (refusal.isPresent()) {
      return Decision.denied(refusal.get());
    }
    Commits.positions(draft, member, session, member.owned().keySet(), bounds, nowMs);
    return decide(draft, Commits.committed(draft.group(), member.owned().keySet()));
  }

  /** Commits up to the answer that contained the cursor. */
  public Decision<Committed> commit(
      GroupRequest.CommitCursor request, ExistingTopics topics, LogBounds bounds, long nowMs) {
    Draft draft = groups.draft(request.group());
    Optional<GroupError> refusal =
        GroupChecks.notAMember(draft.group(), request.memberId())
            .or(() -> Polls.cursorRefusal(draft.group(), request.cursor(), request.memberId()));
    if (refusal.isPresent()) {
      return Decision.denied(refusal.get());
    }
    Member member = draft.group().member(request.memberId()).orElseThrow();
    sessions.of(draft.group(), member.id(), nowMs).touch(nowMs);
    refusal = Commits.cursor(draft, member, request.cursor(), topics, bounds, nowMs);
    return refusal.isPresent()
        ? Decision.denied(refusal.get())
        : decide(draft, Commits.committed(draft.group(), request.cursor().places().keySet()));
  }

  /** Commits exactly the offsets that the member gives. */
  public Decision<Committed> commit(
      GroupRequest.CommitOffsets request, LogBounds bounds, long nowMs) {
    Draft draft = groups.draft(request.group());
    Optional<GroupError> refusal =
        GroupChecks.notAMember(draft.group(), request.memberId())
            .or(
                () ->
                    GroupChecks.notOwned(
                        draft.group(), request.memberId(), request.offsets().keySet()));
    if (refusal.isPresent()) {
      return Decision.denied(refusal.get());
    }
    sessions.of(draft.group(), request.memberId(), nowMs).touch(nowMs);
    refusal =
        Commits.exactly(draft, request.offsets(), bounds, nowMs)
            .or(() -> GroupChecks.tooLarge(draft, room));
    return refusal.isPresent()
        ? Decision.denied(refusal.get())
        : decide(draft, Commits.committed(draft.group(), request.offsets().keySet()));
  }

  /** Moves a member's positions, which ends its current poll. */
  public Decision<Done> seek(GroupRequest.Seek request, LogBounds bounds, long nowMs) {
    Draft draft = groups.draft(request.group());
    Optional<GroupError> refusal =
        GroupChecks.notAMember(draft.group(), request.memberId())
            .or(
                () ->
                    GroupChecks.notOwned(
                        draft.group(), request.memberId(), request.offsets().keySet()));
    for (Map.Entry<TopicPartition, Long> entry : request.offsets().entrySet()) {
      refusal = refusal.or(() -> Commits.isCommittable(entry.getKey(), entry.getValue(), bounds));
    }
    if (refusal.isPresent()) {
      return Decision.denied(refusal.get());
    }
    Member member = draft.group().member(request.memberId()).orElseThrow();
    EarlierSession before = sessions.before(request.group(), member.id());
    Session session = sessions.of(draft.group(), member.id(), nowMs);
    session.touch(nowMs);
    sessions.supersedePoll(session);
    request
        .offsets()
        .forEach((p, offset) -> session.moveTo(p, member.owned().get(p).epoch(), offset, bounds));
    return decide(draft, new Done(), List.of(before));
  }

  /** Sets the commits of a group without active members. Creates the group if it does not exist. */
  public Decision<Committed> reset(GroupRequest.Reset request, LogBounds bounds, long nowMs) {
    Draft draft = groups.draft(request.group());
    Optional<GroupError> refusal =
        request.ofHiddenTopics() ? Optional.empty() : protocols.activeRefusal(draft.group());
    if (refusal.isPresent()) {
      return Decision.denied(refusal.get());
    }
    Memberships.create(draft, nowMs);
    refusal =
        Commits.exactly(draft, request.offsets(), bounds, nowMs)
            .or(() -> GroupChecks.tooLarge(draft, room));
    if (refusal.isPresent()) {
      return Decision.denied(refusal.get());
    }
    Memberships.release(draft, request.offsets().keySet());
    return decide(draft, Commits.committed(draft.group(), request.offsets().keySet()));
  }

  /** Forgets a group without active members, together with its silent members. */
  public Decision<Forgotten> delete(GroupRequest.Delete request) {
    Draft draft = groups.draft(request.group());
    if (draft.group().isEmpty()) {
      return Decision.denied(new GroupError.UnknownGroup(request.group()));
    }
    Optional<GroupError> refusal = protocols.activeRefusal(draft.group());
    if (refusal.isPresent()) {
      return Decision.denied(refusal.get());
    }
    List<MemberName> members = ProtocolChange.ownMembers(draft.group());
    List<EarlierSession> ended = sessions.endAll(draft.group());
    Memberships.removeAll(draft);
    return decide(draft, new Forgotten(members), ended);
  }

  /**
   * Applies the passing of time: ends sessions, forgets members silent for {@link
   * #FORGET_AFTER_MS}, and adapts groups to their topics. To be called a few times a second.
   *
   * @param crowded whether there are too many consumers. A lone consumer without a commit is then
   *     forgotten after {@link #FORGET_UNUSED_AFTER_MS} of silence, however often it has polled
   * @param ageMs gives the age of a time in the log, as far as that time is trusted
   */
  public Decision<Forgotten> tick(
      ExistingTopics topics, long nowMs, boolean crowded, LongUnaryOperator ageMs) {
    Forgetting forgetting = new Forgetting(sessions, crowded, ageMs);
    if (sweptTopics != topics.version() || nowMs - sweptAtMs > SWEEP_EVERY_MS) {
      sweptTopics = topics.version();
      sweptAtMs = nowMs;
      return sweep(topics, nowMs, forgetting);
    }
    return pass(sessions.groupsWithSilentMembers(groups, nowMs), topics, nowMs, forgetting);
  }

  /**
   * Returns the time up to which a tick does nothing, unless a request comes or a topic changes.
   */
  long dueMs() {
    return Math.min(sweptAtMs + SWEEP_EVERY_MS, sessions.firstEndMs(groups));
  }

  /** Runs the slow tick, which checks every group, even those without requests. */
  private Decision<Forgotten> sweep(ExistingTopics topics, long nowMs, Forgetting forgetting) {
    List<Group> all = new ArrayList<>(groups.groups());
    all.removeIf(group -> GroupChecks.otherProtocol(group).isPresent());
    balanced.keepOnly(all);
    for (Group group : all) {
      group.members().values().stream()
          .filter(Member::active)
          .forEach(member -> sessions.of(group, member.id(), nowMs));
    }
    return pass(all, topics, nowMs, forgetting);
  }

  private Decision<Forgotten> pass(
      List<Group> passed, ExistingTopics topics, long nowMs, Forgetting forgetting) {
    List<GroupRecord> records = new ArrayList<>();
    List<MemberName> forgotten = new ArrayList<>();
    long sequence = 0;
    for (Group group : passed) {
      Draft draft = new Draft(group);
      forgetting.lookAtEmpty(draft, nowMs);
      List<EarlierSession> ended = new ArrayList<>();
      for (Member member : group.members().values()) {
        if (member.active() && sessions.isOver(group, member.id(), nowMs)) {
          draft.put(member.withActive(false, nowMs));
        } else if (forgetting.isDue(group, member)) {
          Memberships.remove(draft, member.id());
          forgotten.add(new MemberName(group.name(), member.id()));
          ended.add(sessions.end(group.name(), member.id()));
        }
      }
      if (!draft.records().isEmpty() || !balanced.contains(group.name(), topics)) {
        balanced.balance(draft, topics);
      }
      long taken = groups.take(draft);
      sessions.changed(ended, taken);
      sequence = Math.max(sequence, taken);
      records.addAll(draft.records());
    }
    return new Decision<>(records, sequence, new Decision.Granted<>(new Forgotten(forgotten)));
  }

  /** Returns the next offset of each of the group's partitions, where this coordinator knows it. */
  public Map<TopicPartition, Long> positions(String group) {
    return groups.group(group).map(sessions::positions).orElse(Map.of());
  }

  /** Returns the time of the member's last request; empty if there was none here. */
  OptionalLong lastSeenMs(MemberName member, long nowMs) {
    Optional<Session> session = sessions.find(member.group(), member.memberId());
    return session.map(s -> OptionalLong.of(s.lastSeenMs(nowMs))).orElse(OptionalLong.empty());
  }

  /** Puts the member into the group as active, and balances the group if that changed anything. */
  private void enter(Draft draft, Member member, ExistingTopics topics, long nowMs) {
    Member alive = member.active() ? member : member.withActive(true, nowMs);
    if (!draft.group().member(alive.id()).equals(Optional.of(alive))) {
      draft.put(alive);
      balanced.balance(draft, topics);
    } else if (!balanced.contains(draft.group().name(), topics)) {
      balanced.balance(draft, topics);
    }
  }

  /** Refuses a request, and restores the member's session. */
  private <T> Decision<T> deny(EarlierSession before, GroupError refusal) {
    balanced.forget(before.group());
    sessions.undo(before);
    return Decision.denied(refusal);
  }

  private <T> Decision<T> decide(Draft draft, T value) {
    return new Decision<>(draft.records(), groups.take(draft), new Decision.Granted<>(value));
  }

  /** Decides, and notes the earlier state of the sessions that the decision has changed. */
  private <T> Decision<T> decide(Draft draft, T value, List<EarlierSession> before) {
    Decision<T> decision = decide(draft, value);
    sessions.changed(before, decision.sequence());
    return decision;
  }

  private static Membership membership(Draft draft, String memberId) {
    Member member = draft.group().member(memberId).orElseThrow();
    return Membership.of(draft.group().generation(), member);
  }

  /**
   * The rules by which silent members and unused groups are forgotten. Immutable, except for the
   * sessions that it reads.
   *
   * @param crowded whether there are so many consumers that unused ones are forgotten sooner
   * @param ageMs gives the age of a time in the log, as far as that time is trusted
   */
  private record Forgetting(Sessions sessions, boolean crowded, LongUnaryOperator ageMs) {
    boolean isDue(Group group, Member member) {
      return !member.active()
          && ageMs.applyAsLong(member.sinceMs()) > sessions.forgetAfterMs(group, member, crowded);
    }

    /**
     * Notes the time since which the group is empty. Removes the group if that time is long ago, or
     * if nobody can join the group.
     */
    void lookAtEmpty(Draft draft, long nowMs) {
      Group group = draft.group();
      if (group.isOfNobody()) {
        Memberships.removeAll(draft);
        return;
      }
      if (group.header().isEmpty() || !group.members().isEmpty()) {
        return;
      }
      GroupHeader header = group.header().get();
      long usedAtMs = header.emptySinceMs();
      for (CommittedOffset offset : group.offsets().values()) {
        usedAtMs = Math.max(usedAtMs, offset.committedAtMs());
      }
      if (header.emptySinceMs() == 0) {
        draft.add(new GroupRecord.GroupSet(group.name(), header.withEmptySince(nowMs)));
      } else if (ageMs.applyAsLong(usedAtMs) > HttpGroupCoordinator.FORGET_AFTER_MS) {
        Memberships.removeAll(draft);
      }
    }
  }
}
