package io.ottla.service.consumer.offset;

import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.service.consumer.offset.SeekResult.PartitionPosition;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.ConsumerLookup.ConsumerRef;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.fetch.StartOffsets;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.GroupRequest.OffsetToCommit;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.GroupView;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Seeks a consumer to new positions, without changing its committed offsets. Thread-safe. */
public final class SeekConsumer {
  private final ConsumerLookup consumerLookup;
  private final GroupCoordinators coordinators;

  public SeekConsumer(TopicResolver resolver, GroupCoordinators coordinators) {
    this.consumerLookup = new ConsumerLookup(resolver);
    this.coordinators = coordinators;
  }

  /** Sets the consumer's positions, and ends any poll that it has in progress. */
  public SeekResult seek(SeekRequest request) {
    ConsumerRef consumerRef = consumerLookup.find(request.consumerId());
    SortedMap<TopicPartition, OffsetToCommit> targets =
        LeaderRetry.call(consumerRef.cluster(), () -> resolveTargets(consumerRef, request));
    SortedMap<TopicPartition, Long> offsets = new TreeMap<>();
    targets.forEach((partition, target) -> offsets.put(partition, target.offset()));
    CoordinatorRuntime runtime = runtimeFor(consumerRef);
    LogBounds bounds = LeaderOffsets.awaitConfirmed(consumerRef.cluster(), targets.keySet());
    String group = consumerRef.consumer().group();
    var seek = new GroupRequest.Seek(group, consumerRef.memberId(), offsets);
    Cursor cursor =
        runtime.decide(context -> context.http().seek(seek, bounds, context.nowMs())).value();
    runtime.polls().wake(new MemberKey(group, consumerRef.memberId()));
    return new SeekResult(consumerRef.consumer().id(), group, positions(targets), cursor.encode());
  }

  private CoordinatorRuntime runtimeFor(ConsumerRef consumerRef) {
    return coordinators.runtimeFor(consumerRef.cluster(), consumerRef.consumer().group());
  }

  private SortedMap<TopicPartition, OffsetToCommit> resolveTargets(
      ConsumerRef consumerRef, SeekRequest request) {
    return switch (request) {
      case SeekRequest.Offsets(long _, List<PartitionOffset> offsets) ->
          CommitOffsets.resolveTargets(
              offsets,
              name -> CommitOffsets.resolveTopic(consumerRef, runtimeFor(consumerRef), name));
      case SeekRequest.To(long _, StartFrom to) -> resolveForAssignedPartitions(consumerRef, to);
    };
  }

  /**
   * Resolves the seek target to an offset in each assigned partition. The assignment is taken from
   * the group's applied state.
   */
  private SortedMap<TopicPartition, OffsetToCommit> resolveForAssignedPartitions(
      ConsumerRef consumerRef, StartFrom to) {
    Optional<GroupView> groups = runtimeFor(consumerRef).groups();
    if (groups.isEmpty()) {
      throw CoordinatorErrors.noCoordinator(consumerRef.cluster(), consumerRef.consumer().group())
          .exception();
    }
    SortedMap<TopicPartition, OffsetToCommit> targets = new TreeMap<>();
    LeaderOffsets leaders = LeaderOffsets.now(consumerRef.cluster());
    for (Map.Entry<TopicPartition, Ownership> entry :
        assignedPartitions(consumerRef, groups.get()).entrySet()) {
      long offset = StartOffsets.resolveOnLeader(leaders, entry.getKey(), to);
      targets.put(entry.getKey(), new OffsetToCommit(entry.getValue().topic(), offset, ""));
    }
    return targets;
  }

  private static Map<TopicPartition, Ownership> assignedPartitions(
      ConsumerRef consumerRef, GroupView groups) {
    Optional<Member> member =
        groups
            .group(consumerRef.consumer().group())
            .flatMap(group -> group.member(consumerRef.memberId()));
    return member
        .map(groupMember -> Membership.of(0, groupMember).assigned())
        .orElse(new TreeMap<>());
  }

  private static List<PartitionPosition> positions(
      SortedMap<TopicPartition, OffsetToCommit> targets) {
    return targets.entrySet().stream()
        .map(entry ->
            new PartitionPosition(
                entry.getValue().topic(), entry.getKey().partition(), entry.getValue().offset()))
        .sorted(
            Comparator.comparing(PartitionPosition::topic)
                .thenComparingInt(PartitionPosition::partition))
        .toList();
  }
}
