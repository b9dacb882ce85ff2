package io.ottla.service.consumer.offset;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.Consequence.Count;
import io.ottla.platform.result.Consequence.Kind;
import io.ottla.platform.result.ErrorCode;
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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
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

  /** Declares a reset. A partition without a committed offset counts from its start. */
  static Preflight ofReset(
      ServingCluster cluster,
      String name,
      String topic,
      Map<TopicPartition, OffsetToCommit> targets,
      LogBounds bounds) {
    return new Preflight(
            cluster.name(), "reset the offsets of group " + name + " in topic " + topic)
        .note(() -> {
          Group group = find(cluster, name).orElse(Group.empty(name));
          requireIdle(group, _ -> true);
          long skipped = 0;
          long repeated = 0;
          for (var target : targets.entrySet()) {
            LogBounds.Bounds range =
                bounds
                    .of(target.getKey())
                    .orElseThrow(() -> CoordinatorErrors.noLeader(topic).exception());
            long from = group.offset(target.getKey()).map(CommittedOffset::offset).orElse(0L);
            long distance =
                Math.clamp(target.getValue().offset(), range.startOffset(), range.endOffset())
                    - Math.clamp(from, range.startOffset(), range.endOffset());
            skipped += Math.max(0, distance);
            repeated += Math.max(0, -distance);
          }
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
