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
 * The sessions of a coordinator's members. No record contains them, so the effects of a refused
 * decision must be undone here. Has one owner at a time, the coordinator.
 *
 * <p>Always true: while a member owns a partition under one epoch, its position there changes only
 * by delivered events, its cursor or its seek. Some decisions move positions, begin a poll or end a
 * session. They pass the earlier state to {@link #changed}. A refusal restores this state, whatever
 * was decided later. Nothing else changes the state meanwhile, since no plan is used before it is
 * applied.
 */
final class Sessions {
  private final Map<String, Map<String, Session>> byGroup = new HashMap<>();

  /**
   * The changes by decisions that are not known to be applied. Those of one group are in the order
   * of the decisions.
   */
  private final List<SessionChange> changes = new ArrayList<>();

  private long appliedUpTo;

  /**
   * The number of the last poll, counted over all members. So a member that leaves and returns
   * never gets the same number twice.
   */
  private long polls;

  /** A member's session as it was before a decision; empty if there was none. */
  record EarlierSession(String group, String memberId, Optional<Was> was) {}

  record Was(Session session, Session.Snapshot snapshot) {}

  private record SessionChange(EarlierSession before, long sequence) {}

  /** Returns the member's session; begins one if there is none. */
  Session of(Group group, String memberId, long nowMs) {
    return byGroup
        .computeIfAbsent(group.name(), _ -> new HashMap<>())
        .computeIfAbsent(memberId, _ -> new Session(group.member(memberId).isEmpty(), nowMs));
  }

  Optional<Session> find(String group, String memberId) {
    return Optional.ofNullable(byGroup.getOrDefault(group, Map.of()).get(memberId));
  }

  /** Returns the present state of the member's session. */
  EarlierSession before(String group, String memberId) {
    return new EarlierSession(
        group, memberId, find(group, memberId).map(s -> new Was(s, s.snapshot())));
  }

  /** Ends the member's session; returns its last state. */
  EarlierSession end(String group, String memberId) {
    EarlierSession ended = before(group, memberId);
    remove(group, memberId);
    return ended;
  }

  private void remove(String group, String memberId) {
    byGroup.computeIfPresent(
        group,
        (_, members) -> {
          members.remove(memberId);
          return members.isEmpty() ? null : members;
        });
  }

  /** Ends the sessions of the group's members; returns their last states. */
  List<EarlierSession> endAll(Group group) {
    return group.members().keySet().stream().map(id -> end(group.name(), id)).toList();
  }

  /** Begins a poll, which ends the member's older poll. */
  long beginPoll(Session session) {
    polls++;
    session.beginPoll(polls);
    return polls;
  }

  /** Ends the member's current poll for a reason other than a newer poll. */
  void supersedePoll(Session session) {
    polls++;
    session.supersedePoll(polls);
  }

  /**
   * Returns the session whose newest poll has this plan.
   *
   * @throws IllegalStateException when the plan is not applied, since its member must not have it
   *     yet
   */
  Optional<Session> newest(PollPlan plan) {
    Optional<Session> session =
        find(plan.group(), plan.memberId()).filter(s -> s.isNewest(plan.pollId()));
    if (session.isPresent() && session.get().restsOn() > appliedUpTo) {
      throw new IllegalStateException("used before it is applied: poll " + plan.pollId());
    }
    return session;
  }

  /** Notes that the client no longer waits for this poll, if the poll is the member's newest. */
  void isAway(PollPlan plan, long nowMs, long withinMs) {
    find(plan.group(), plan.memberId())
        .filter(session -> session.isNewestBegun(plan.pollId()))
        .ifPresent(session -> session.isAway(nowMs, withinMs));
  }

  /** Returns whether the member is active and was silent for too long. */
  boolean isOver(Group group, String memberId, long nowMs) {
    return nowMs > lastsUntilMs(group, memberId);
  }

  private long lastsUntilMs(Group group, String memberId) {
    return group
        .member(memberId)
        .filter(Member::active)
        .map(member -> member.subscription().sessionTimeoutMs())
        .flatMap(timeoutMs -> find(group.name(), memberId).map(s -> s.lastsUntilMs(timeoutMs)))
        .orElse(Long.MAX_VALUE);
  }

  /** Returns the time after which the first session ends; the largest number if none does. */
  long firstEndMs(GroupView groups) {
    return byGroup.keySet().stream()
        .flatMap(name -> groups.group(name).stream())
        .flatMapToLong(
            group -> group.members().keySet().stream().mapToLong(id -> lastsUntilMs(group, id)))
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /** Returns the time after which the silent member is forgotten. */
  long forgetAfterMs(Group group, Member member, boolean crowded) {
    boolean hasNothing =
        group.name().equals(Group.LONE_PREFIX + member.id()) && group.offsets().isEmpty();
    boolean isUnused =
        crowded || find(group.name(), member.id()).filter(Session::isUnused).isPresent();
    return hasNothing && isUnused
        ? HttpGroupCoordinator.FORGET_UNUSED_AFTER_MS
        : HttpGroupCoordinator.FORGET_AFTER_MS;
  }

  /** The groups with a member whose session is over. */
  List<Group> groupsWithSilentMembers(GroupView groups, long nowMs) {
    List<Group> silent = new ArrayList<>();
    byGroup.forEach(
        (name, members) ->
            groups
                .group(name)
                .filter(group -> members.keySet().stream().anyMatch(id -> isOver(group, id, nowMs)))
                .ifPresent(silent::add));
    return silent;
  }

  /** Returns the next offset of each of the group's partitions whose owner has a position. */
  Map<TopicPartition, Long> positions(Group group) {
    Map<TopicPartition, Long> positions = new TreeMap<>();
    for (Member member : group.members().values()) {
      find(group.name(), member.id())
          .ifPresent(
              session ->
                  member
                      .owned()
                      .keySet()
                      .forEach(
                          partition ->
                              session
                                  .position(member, partition)
                                  .ifPresent(p -> positions.put(partition, p.nextOffset()))));
    }
    return positions;
  }

  /**
   * Notes that a decision changed these sessions. The sequence is 0 when the decision waits for
   * nothing.
   */
  void changed(List<EarlierSession> before, long sequence) {
    if (sequence == 0) {
      return;
    }
    for (EarlierSession old : before) {
      changes.add(new SessionChange(old, sequence));
      find(old.group(), old.memberId()).ifPresent(session -> session.restOn(sequence));
    }
  }

  void appliedUpTo(long sequence) {
    appliedUpTo = Math.max(appliedUpTo, sequence);
    changes.removeIf(change -> change.sequence() <= sequence);
  }

  /**
   * Undoes all changes that are not applied, since they never will be. Positions under refused
   * ownerships are removed, because the next ownership can have the same epoch. All other positions
   * are restored.
   *
   * @param applied the groups without the refused decisions
   */
  void refused(GroupView applied) {
    changes.reversed().forEach(change -> undo(change.before())); // the oldest change is undone last
    changes.clear();
    byGroup
        .entrySet()
        .removeIf(
            entry -> {
              Optional<Group> group = applied.group(entry.getKey());
              Map<String, Session> members = entry.getValue();
              members.keySet().removeIf(id -> group.flatMap(known -> known.member(id)).isEmpty());
              members.forEach((id, session) -> session.dropStale(group.get().members().get(id)));
              return members.isEmpty();
            });
  }

  /** Restores the member's session to an earlier state. */
  void undo(EarlierSession before) {
    if (before.was().isEmpty()) {
      remove(before.group(), before.memberId());
      return;
    }
    Was was = before.was().get();
    was.session().goBack(was.snapshot());
    byGroup
        .computeIfAbsent(before.group(), _ -> new HashMap<>())
        .put(before.memberId(), was.session());
  }
}
