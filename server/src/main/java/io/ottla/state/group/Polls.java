package io.ottla.state.group;

import io.ottla.state.group.GroupReply.Delivered;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.group.GroupReply.PollPlan;
import io.ottla.state.group.GroupRequest.Target;
import io.ottla.state.group.Session.Position;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.decision.Draft;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupHeader.GroupTopic;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The steps of a poll: take the cursor, commit, release partitions, plan, start, deliver.
 * Stateless.
 */
final class Polls {
  private Polls() {}

  /**
   * Returns a refusal if the cursor belongs to another member, or to an older group of this name.
   */
  static Optional<GroupError> cursorRefusal(Group group, Cursor cursor, String memberId) {
    boolean mine =
        cursor.memberId().equals(memberId)
            && group.header().map(h -> h.createdAtMs() == cursor.groupCreatedAtMs()).orElse(false);
    return mine ? Optional.empty() : Optional.of(new GroupError.ForeignCursor(cursor.memberId()));
  }

  /**
   * Moves the positions to those of the cursor. Other partitions continue from their commit: those
   * that the cursor lacks, and those whose owner has changed since.
   */
  static Optional<GroupError> takeCursor(
      Member member, Session session, Cursor cursor, LogBounds bounds) {
    Map<TopicPartition, Cursor.Place> valid = new TreeMap<>(cursor.places());
    valid.entrySet().removeIf(e -> !member.owns(e.getKey(), e.getValue().epoch()));
    for (Map.Entry<TopicPartition, Cursor.Place> entry : valid.entrySet()) {
      Optional<GroupError> refusal =
          Commits.isWithin(entry.getKey(), Commits.stillIs(entry, bounds), bounds);
      if (refusal.isPresent()) {
        return refusal;
      }
    }
    session.positions().clear();
    valid.forEach(
        (p, place) ->
            session.resumeAt(
                p, new Position(place.epoch(), place.nextOffset(), place.leaderEpoch())));
    return Optional.empty();
  }

  /** Returns the partitions that must move and whose owner was told so by its last answer. */
  static Set<TopicPartition> letGo(Member member, Session session) {
    Set<TopicPartition> going = new HashSet<>(session.toldToLetGo());
    going.retainAll(Membership.of(0, member).revoking().keySet());
    return going;
  }

  /**
   * Returns the partitions and offsets that the member may read now. Partitions without a position
   * start at the group's commits.
   */
  static PollPlan plan(Group group, Member member, Session session, long pollId) {
    Membership membership = Membership.of(group.generation(), member);
    SortedMap<TopicPartition, Long> positions = new TreeMap<>();
    SortedMap<TopicPartition, Integer> leaderEpochs = new TreeMap<>();
    SortedMap<TopicPartition, StartFrom> starts = new TreeMap<>();
    membership
        .assigned()
        .forEach(
            (partition, ownership) -> {
              Optional<Position> position = session.position(member, partition);
              if (position.isEmpty() && group.offset(partition).isPresent()) {
                CommittedOffset committed = group.offset(partition).orElseThrow();
                session.resumeAt(
                    partition,
                    new Position(ownership.epoch(), committed.offset(), committed.leaderEpoch()));
                position = session.position(member, partition);
              }
              position.ifPresentOrElse(
                  p -> {
                    positions.put(partition, p.nextOffset());
                    leaderEpochs.put(partition, p.leaderEpoch());
                  },
                  () -> starts.put(partition, start(group, member, partition)));
            });
    return new PollPlan(
        group.name(), member.id(), pollId, membership, positions, leaderEpochs, starts);
  }

  private static StartFrom start(Group group, Member member, TopicPartition partition) {
    int firstPartitions =
        group
            .header()
            .map(header -> header.topics().get(partition.topicId()))
            .map(GroupTopic::firstPartitions)
            .orElse(Integer.MAX_VALUE);
    return partition.partition() < firstPartitions
        ? member.subscription().from()
        : StartFrom.EARLIEST;
  }

  /**
   * Starts partitions at the offsets that were looked up, unless they have a position or a commit
   * by now. A start other than the earliest is committed, so that a later start does not skip the
   * events that arrive now.
   */
  static void start(
      Draft draft,
      Member member,
      Session session,
      PollPlan plan,
      Map<TopicPartition, Long> offsets,
      LogBounds bounds,
      long nowMs) {
    SortedMap<TopicPartition, Target> commits = new TreeMap<>();
    plan.starts()
        .forEach(
            (partition, from) -> {
              Long offset = offsets.get(partition);
              Ownership given = plan.membership().assigned().get(partition);
              if (offset == null
                  || !member.owns(partition, given.epoch())
                  || session.position(member, partition).isPresent()
                  || draft.group().offset(partition).isPresent()) {
                return;
              }
              session.moveTo(partition, given.epoch(), offset, bounds);
              if (!from.equals(StartFrom.EARLIEST)) {
                commits.put(partition, new Target(given.topic(), offset, ""));
              }
            });
    Commits.raise(draft, commits, bounds, nowMs);
  }

  /**
   * Moves the positions behind the delivered events. Other positions keep their leader epochs, as
   * they may not have been compared with the log yet.
   *
   * @param told the applied group, which contains the member; the answer describes this group
   * @param decided the member as decided; partitions that it is about to lose are not delivered
   */
  static Delivered deliver(
      Group told,
      Member decided,
      Session session,
      PollPlan plan,
      Map<TopicPartition, Long> nextOffsets,
      LogBounds bounds) {
    Member member = told.member(decided.id()).orElseThrow();
    Membership now = Membership.of(told.generation(), member);
    Set<TopicPartition> accepted = new HashSet<>();
    plan.membership()
        .assigned()
        .forEach(
            (partition, given) -> {
              if (isAssigned(member, partition, given) && isAssigned(decided, partition, given)) {
                accepted.add(partition);
                Long next = nextOffsets.get(partition);
                if (next != null) {
                  session.moveTo(partition, given.epoch(), next, bounds);
                }
              }
            });
    session.toldToLetGo().clear();
    session.toldToLetGo().addAll(now.revoking().keySet());
    session.dropStale(decided, member);
    return new Delivered(now, accepted, cursor(told, member, session));
  }

  private static boolean isAssigned(Member member, TopicPartition partition, Ownership given) {
    Ownership owned = member.owned().get(partition);
    return owned != null && owned.epoch() == given.epoch() && !owned.revoking();
  }

  private static Cursor cursor(Group group, Member member, Session session) {
    SortedMap<TopicPartition, Cursor.Place> places = new TreeMap<>();
    for (TopicPartition partition : List.copyOf(member.owned().keySet())) {
      session
          .position(member, partition)
          .ifPresent(
              p ->
                  places.put(
                      partition, new Cursor.Place(p.epoch(), p.nextOffset(), p.leaderEpoch())));
    }
    long createdAtMs = group.header().map(GroupHeader::createdAtMs).orElse(0L);
    return new Cursor(member.id(), createdAtMs, places);
  }

  /** Returns the standing of a poll, given the present member and session. */
  static PollStatus standing(PollPlan plan, Optional<Member> member, Optional<Session> session) {
    if (member.isEmpty()) {
      return PollStatus.GONE;
    }
    if (session.isPresent() && !session.get().isNewest(plan.pollId())) {
      return session.get().isNewestBegun(plan.pollId()) ? PollStatus.MOVED : PollStatus.SUPERSEDED;
    }
    boolean isSame =
        session.isPresent()
            && member.get().active()
            && Membership.of(plan.membership().generation(), member.get())
                .equals(plan.membership());
    return isSame ? PollStatus.CURRENT : PollStatus.REASSIGNED;
  }
}
