package io.ottla.service.consumer.offset;

import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.offset.CommitRequest.PartitionOffset;
import io.ottla.service.consumer.offset.SeekResult.SoughtOffset;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.ConsumerLookup.FoundConsumer;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.fetch.StartOffsets;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.GroupRequest.OffsetToCommit;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.GroupView;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.partition.PartitionReader;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/** Moves a consumer's positions. Its committed offsets do not change. Thread-safe. */
public final class SeekConsumer {
  private final ConsumerLookup consumers;
  private final GroupCoordinators coordinators;

  public SeekConsumer(TopicDirectory directory, GroupCoordinators coordinators) {
    this.consumers = new ConsumerLookup(directory);
    this.coordinators = coordinators;
  }

  /** Moves the positions. A poll of the consumer that is under way ends. */
  public ServiceResult<SeekResult> seek(SeekRequest request) {
    return consumers.find(request.consumerId()).then(found -> resolveAndSeek(found, request));
  }

  private ServiceResult<SeekResult> resolveAndSeek(FoundConsumer found, SeekRequest request) {
    return LeaderRetry.call(found.cluster(), () -> targets(found, request))
        .then(targets -> seek(found, runner(found), targets));
  }

  private CoordinatorRuntime runner(FoundConsumer found) {
    return coordinators.of(found.cluster(), found.consumer().group());
  }

  private ServiceResult<SortedMap<TopicPartition, OffsetToCommit>> targets(
      FoundConsumer found, SeekRequest request) {
    return switch (request) {
      case SeekRequest.Offsets(long _, List<PartitionOffset> offsets) ->
          CommitOffsets.targets(offsets, name -> CommitOffsets.topicOf(found, runner(found), name));
      case SeekRequest.To(long _, StartFrom to) -> everywhere(found, to);
    };
  }

  /**
   * Returns the offset of this place in each partition that the consumer is assigned, by the
   * applied state of its group.
   */
  private ServiceResult<SortedMap<TopicPartition, OffsetToCommit>> everywhere(
      FoundConsumer found, StartFrom to) {
    Optional<GroupView> groups = runner(found).groups();
    if (groups.isEmpty()) {
      return ServiceResult.rejected(
          CoordinatorErrors.noCoordinator(found.cluster(), found.consumer().group()));
    }
    SortedMap<TopicPartition, OffsetToCommit> targets = new TreeMap<>();
    LeaderOffsets leaders = LeaderOffsets.now(found.cluster());
    for (Map.Entry<TopicPartition, Ownership> owned : assigned(found, groups.get()).entrySet()) {
      TopicPartition partition = owned.getKey();
      Optional<PartitionReader> leader = leaders.leaderReader(partition);
      OptionalLong offset =
          leader.isEmpty()
              ? OptionalLong.empty()
              : StartOffsets.find(leader.get(), partition.topicId(), partition.partition(), to);
      if (offset.isEmpty()) {
        ServiceError refusal =
            CoordinatorErrors.noLeader(CoordinatorErrors.name(partition, found.cluster().view()));
        return ServiceResult.rejected(refusal);
      }
      targets.put(partition, new OffsetToCommit(owned.getValue().topic(), offset.getAsLong(), ""));
    }
    return ServiceResult.ok(targets);
  }

  private static Map<TopicPartition, Ownership> assigned(FoundConsumer found, GroupView groups) {
    Optional<Member> member =
        groups.group(found.consumer().group()).flatMap(group -> group.member(found.memberId()));
    return member.map(known -> Membership.of(0, known).assigned()).orElse(new TreeMap<>());
  }

  private static ServiceResult<SeekResult> seek(
      FoundConsumer found,
      CoordinatorRuntime runner,
      SortedMap<TopicPartition, OffsetToCommit> targets) {
    String group = found.consumer().group();
    SortedMap<TopicPartition, Long> offsets = new TreeMap<>();
    targets.forEach((partition, target) -> offsets.put(partition, target.offset()));
    LogBounds bounds = LeaderOffsets.awaitConfirmed(found.cluster(), targets.keySet());
    var seek = new GroupRequest.Seek(group, found.memberId(), offsets);
    return runner
        .decide(s -> s.coordinator().seek(seek, bounds, s.nowMs()))
        .then(
            _ -> {
              runner.polls().wake(new MemberKey(group, found.memberId()));
              return ServiceResult.ok(
                  new SeekResult(found.consumer().id(), group, positions(targets)));
            });
  }

  private static List<SoughtOffset> positions(SortedMap<TopicPartition, OffsetToCommit> targets) {
    return targets.entrySet().stream()
        .map(
            entry ->
                new SoughtOffset(
                    entry.getValue().topic(),
                    entry.getKey().partition(),
                    entry.getValue().offset()))
        .sorted(Comparator.comparing(SoughtOffset::topic).thenComparingInt(SoughtOffset::partition))
        .toList();
  }
}
