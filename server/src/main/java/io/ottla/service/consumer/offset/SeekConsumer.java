package io.ottla.service.consumer.offset;

import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.ServiceResult;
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
    return resolveAndSeek(consumerRef, request);
  }

  private SeekResult resolveAndSeek(ConsumerRef consumerRef, SeekRequest request) {
    SortedMap<TopicPartition, OffsetToCommit> targets =
        LeaderRetry.call(consumerRef.cluster(), () -> resolveTargets(consumerRef, request));
    return seek(consumerRef, runtimeFor(consumerRef), targets);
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
      TopicPartition partition = entry.getKey();
      switch (ServiceResult.of(() -> StartOffsets.resolveOnLeader(leaders, partition, to))) {
        case ServiceResult.Ok<Long>(Long offset) ->
            targets.put(partition, new OffsetToCommit(entry.getValue().topic(), offset, ""));
        case ServiceResult.Rejected<Long>(var error) -> {
          throw error.exception();
        }
      }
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

  private static SeekResult seek(
      ConsumerRef consumerRef,
      CoordinatorRuntime runtime,
      SortedMap<TopicPartition, OffsetToCommit> targets) {
    String group = consumerRef.consumer().group();
    SortedMap<TopicPartition, Long> offsets = new TreeMap<>();
    targets.forEach((partition, target) -> offsets.put(partition, target.offset()));
    LogBounds bounds = LeaderOffsets.awaitConfirmed(consumerRef.cluster(), targets.keySet());
    var seek = new GroupRequest.Seek(group, consumerRef.memberId(), offsets);
    CoordinatorRuntime.GrantedValue<Cursor> granted =
        runtime.decide(context -> context.http().seek(seek, bounds, context.nowMs()));
    runtime.polls().wake(new MemberKey(group, consumerRef.memberId()));
    return new SeekResult(
        consumerRef.consumer().id(), group, positions(targets), granted.value().encode());
  }

  private static List<PartitionPosition> positions(
      SortedMap<TopicPartition, OffsetToCommit> targets) {
    return targets.entrySet().stream()
        .map(
            entry ->
                new PartitionPosition(
                    entry.getValue().topic(),
                    entry.getKey().partition(),
                    entry.getValue().offset()))
        .sorted(
            Comparator.comparing(PartitionPosition::topic)
                .thenComparingInt(PartitionPosition::partition))
        .toList();
  }
}
