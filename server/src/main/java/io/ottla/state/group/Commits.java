package io.ottla.state.group;

import io.ottla.state.group.GroupRequest.Target;
import io.ottla.state.group.Session.Position;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.decision.Draft;
import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.TopicPartition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The ways to commit, as changes of a draft. Stateless. */
final class Commits {
  private Commits() {}

  /**
   * Commits the member's positions in these partitions; never lowers a commit. A partition without
   * a leader is skipped. Its end is not known, so a position from a cursor cannot be checked.
   */
  static void positions(
      Draft draft,
      Member member,
      Session session,
      Collection<TopicPartition> partitions,
      LogBounds bounds,
      long nowMs) {
    SortedMap<TopicPartition, Target> targets = new TreeMap<>();
    for (TopicPartition partition : partitions) {
      Optional<Position> position = session.position(member, partition);
      if (position.isEmpty()) {
        continue;
      }
      long offset =
          bounds.stillIs(partition, position.get().nextOffset(), position.get().leaderEpoch());
      if (isCommittable(partition, offset, bounds).isEmpty()) {
        String topic = member.owned().get(partition).topic();
        targets.put(partition, new Target(topic, offset, ""));
      }
    }
    raise(draft, targets, bounds, nowMs);
  }

  /**
   * Returns a refusal if the member's positions cannot be committed. Either this coordinator does
   * not know them, or a partition has another owner meanwhile, or a partition has no leader.
   */
  static Optional<GroupError> positionRefusal(
      Member member, Session session, ExistingTopics topics, LogBounds bounds) {
    for (Map.Entry<TopicPartition, Position> entry : session.positions().entrySet()) {
      TopicPartition partition = entry.getKey();
      if (isGone(partition, topics)) {
        continue;
      }
      if (!member.owns(partition, entry.getValue().epoch())) {
        return Optional.of(new GroupError.NotAssigned(partition));
      }
      if (bounds.of(partition).isEmpty()) {
        return Optional.of(new GroupError.NoLeader(partition));
      }
    }
    return session.positions().isEmpty() && !session.complete()
        ? Optional.of(new GroupError.PositionLost())
        : Optional.empty();
  }

  /** Commits the cursor's positions; never lowers a commit. */
  static Optional<GroupError> cursor(
      Draft draft,
      Member member,
      Cursor cursor,
      ExistingTopics topics,
      LogBounds bounds,
      long nowMs) {
    SortedMap<TopicPartition, Target> targets = new TreeMap<>();
    for (Map.Entry<TopicPartition, Cursor.Place> entry : cursor.places().entrySet()) {
      TopicPartition partition = entry.getKey();
      if (isGone(partition, topics)) {
        continue;
      }
      long offset = stillIs(entry, bounds);
      Optional<GroupError> refusal =
          member.owns(partition, entry.getValue().epoch())
              ? isCommittable(partition, offset, bounds)
              : Optional.of(new GroupError.NotAssigned(partition));
      if (refusal.isPresent()) {
        return refusal;
      }
      String topic = member.owned().get(partition).topic();
      targets.put(partition, new Target(topic, offset, ""));
    }
    raise(draft, targets, bounds, nowMs);
    return Optional.empty();
  }

  /** Returns what has become of a cursor's position; see {@link LogBounds#stillIs}. */
  static long stillIs(Map.Entry<TopicPartition, Cursor.Place> entry, LogBounds bounds) {
    Cursor.Place place = entry.getValue();
    return bounds.stillIs(entry.getKey(), place.nextOffset(), place.leaderEpoch());
  }

  /** Commits exactly these offsets, higher or lower. */
  static Optional<GroupError> exactly(
      Draft draft, SortedMap<TopicPartition, Target> offsets, LogBounds bounds, long nowMs) {
    for (Map.Entry<TopicPartition, Target> entry : offsets.entrySet()) {
      Optional<GroupError> refusal =
          isCommittable(entry.getKey(), entry.getValue().offset(), bounds);
      if (refusal.isPresent()) {
        return refusal;
      }
    }
    commit(draft, offsets, bounds, nowMs);
    return Optional.empty();
  }

  /** Returns the group's commits in these partitions. */
  static GroupReply.Committed committed(Group group, Collection<TopicPartition> partitions) {
    SortedMap<TopicPartition, CommittedOffset> offsets = new TreeMap<>();
    for (TopicPartition partition : partitions) {
      group.offset(partition).ifPresent(offset -> offsets.put(partition, offset));
    }
    return new GroupReply.Committed(offsets);
  }

  /**
   * Commits the offsets that are higher than the present commits. A commit behind records that the
   * log has lost counts as low as the log still agrees with it.
   */
  static void raise(
      Draft draft, SortedMap<TopicPartition, Target> offsets, LogBounds bounds, long nowMs) {
    SortedMap<TopicPartition, Target> higher = new TreeMap<>(offsets);
    higher
        .entrySet()
        .removeIf(
            entry ->
                draft
                    .group()
                    .offset(entry.getKey())
                    .filter(old -> covers(old, entry.getKey(), entry.getValue().offset(), bounds))
                    .isPresent());
    commit(draft, higher, bounds, nowMs);
  }

  private static boolean covers(
      CommittedOffset old, TopicPartition partition, long offset, LogBounds bounds) {
    long still = bounds.stillIs(partition, old);
    return still > offset || (still == offset && still == old.offset());
  }

  /** Commits all offsets in one change, since every change of a draft copies the changed state. */
  private static void commit(
      Draft draft, SortedMap<TopicPartition, Target> offsets, LogBounds bounds, long nowMs) {
    String group = draft.group().name();
    List<GroupRecord> records = new ArrayList<>();
    offsets.forEach(
        (partition, target) ->
            records.add(
                new GroupRecord.OffsetSet(
                    group,
                    partition,
                    CommittedOffset.of(
                        target.topic(),
                        target.offset(),
                        bounds.epochBefore(partition, target.offset()),
                        target.metadata(),
                        nowMs))));
    draft.addAll(records);
  }

  /** Returns a refusal if the offset lies beyond the partition's known end. */
  static Optional<GroupError> isWithin(TopicPartition partition, long offset, LogBounds bounds) {
    return bounds
        .of(partition)
        .filter(known -> offset > known.endOffset())
        .map(known -> new GroupError.BeyondEnd(partition, offset, known.endOffset()));
  }

  /**
   * Returns a refusal if the offset lies beyond the partition's end, or if the partition has no
   * leader and its end is not known.
   */
  static Optional<GroupError> isCommittable(
      TopicPartition partition, long offset, LogBounds bounds) {
    return bounds.of(partition).isEmpty()
        ? Optional.of(new GroupError.NoLeader(partition))
        : isWithin(partition, offset, bounds);
  }

  private static boolean isGone(TopicPartition partition, ExistingTopics topics) {
    return topics.certain() && topics.withId(partition.topicId()).isEmpty();
  }
}
