package io.ottla.service.consumer.offset;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.Consequence.Count;
import io.ottla.platform.result.Consequence.Kind;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Plan;
import io.ottla.platform.result.Preflight;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.GroupRequest.OffsetToCommit;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Declares the consequences of changing a group's committed offsets. Stateless. */
public final class OffsetPlans {
  private OffsetPlans() {}

  /** Declares the deletion of a group's offsets in one topic, or of the whole group. */
  public static Preflight ofDeletion(ServingCluster cluster, String name, Optional<Topic> topic) {
    String action =
        topic
            .map(only -> "delete the offsets of group " + name + " in topic " + only.name())
            .orElse("delete group " + name);
    return new Preflight(cluster.name(), action)
        .note(() -> {
          Group group =
              find(cluster, name)
                  .orElseThrow(() -> DescribeOffsets.groupNotFound(cluster, name).exception());
          requireIdle(
              group,
              member ->
                  topic.map(only -> member.subscription().includes(only.name())).orElse(true));
          Map<String, Long> byTopic =
              group.offsets().entrySet().stream()
                  .filter(commit ->
                      topic.map(only -> only.id().equals(commit.getKey().topicId())).orElse(true))
                  .collect(
                      Collectors.groupingBy(
                          commit -> commit.getValue().topic(), Collectors.counting()));
          return List.of(
              Consequence.ofEach(
                  Kind.OFFSETS_DELETED,
                  byTopic,
                  "committed offset",
                  "This would delete %s in %s."));
        });
  }

  /**
   * What a reset does in one partition.
   *
   * @param from the offset at which the group would continue without the reset. That is the start
   *     if it has no committed offset
   * @param to the offset at which it would continue after the reset
   */
  public record Move(
      int partition,
      Optional<Long> committed,
      long from,
      long to,
      long startOffset,
      long endOffset) {}

  /** The dry run of a reset. This is also the HTTP response. */
  public record ResetPreview(Plan plan, List<Move> partitions) {}

  /** Returns the moves of a reset, or fails if the group has active members. */
  static List<Move> findMoves(
      ServingCluster cluster,
      String name,
      Map<TopicPartition, OffsetToCommit> targets,
      LogBounds bounds) {
    Group group = find(cluster, name).orElse(Group.empty(name));
    requireIdle(group, _ -> true);
    List<Move> moves = new ArrayList<>();
    targets.forEach((partition, target) -> {
      LogBounds.Bounds range =
          bounds
              .of(partition)
              .orElseThrow(() -> CoordinatorErrors.noLeader(target.topic()).exception());
      Optional<Long> committed = group.offset(partition).map(CommittedOffset::offset);
      long start = range.startOffset();
      long end = range.endOffset();
      moves.add(
          new Move(
              partition.partition(),
              committed,
              Math.clamp(committed.orElse(start), start, end),
              Math.clamp(target.offset(), start, end),
              start,
              end));
    });
    return moves;
  }

  /** Declares a reset. */
  static Preflight ofReset(
      ServingCluster cluster, String name, String topic, Supplier<List<Move>> findMoves) {
    return new Preflight(
            cluster.name(), "reset the offsets of group " + name + " in topic " + topic)
        .note(() -> {
          List<Move> moves = findMoves.get();
          long skipped = moves.stream().mapToLong(move -> Math.max(0, move.to - move.from)).sum();
          long repeated = moves.stream().mapToLong(move -> Math.max(0, move.from - move.to)).sum();
          return List.of(
              ofSkip(name, skipped),
              Consequence.of(
                  Kind.EVENTS_REPEATED,
                  new Count(repeated, "event"),
                  List.of(name),
                  "Group %2$s would read %1$s again."));
        });
  }

  static Consequence ofSkip(String group, long events) {
    return Consequence.of(
        Kind.EVENTS_SKIPPED,
        new Count(events, "event"),
        List.of(group),
        "Group %2$s would skip %1$s.");
  }

  private static Optional<Group> find(ServingCluster cluster, String name) {
    return LeaderRetry.call(
        cluster, () -> GroupCoordinators.dataGroupOf(cluster, name).consumerGroup(name));
  }

  /** Anticipates the coordinator's rejection. */
  private static void requireIdle(Group group, Predicate<Member> isAffected) {
    if (group.members().values().stream().filter(Member::active).anyMatch(isAffected)) {
      throw new ServiceException(ErrorCode.GROUP_ACTIVE, "the group has active members");
    }
  }
}
