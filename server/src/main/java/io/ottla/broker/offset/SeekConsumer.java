package io.ottla.broker.offset;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.coordinate.ConsumerLookup;
import io.ottla.broker.coordinate.ConsumerLookup.FoundConsumer;
import io.ottla.broker.coordinate.CoordinatorRunner;
import io.ottla.broker.coordinate.GroupCoordinators;
import io.ottla.broker.coordinate.GroupRefusals;
import io.ottla.broker.coordinate.LeaderBounds;
import io.ottla.broker.coordinate.LeaderWait;
import io.ottla.broker.fetch.StartOffsets;
import io.ottla.broker.offset.CommitRequest.PartitionOffset;
import io.ottla.broker.offset.SeekResult.SoughtOffset;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.broker.store.PartitionReader;
import io.ottla.groups.GroupReply.MemberName;
import io.ottla.groups.GroupReply.Membership;
import io.ottla.groups.GroupRequest;
import io.ottla.groups.GroupRequest.Target;
import io.ottla.groups.decision.LogBounds;
import io.ottla.groups.state.GroupView;
import io.ottla.groups.state.Member;
import io.ottla.groups.state.Member.Ownership;
import io.ottla.groups.state.StartFrom;
import io.ottla.groups.state.TopicPartition;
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
  public Answer<SeekResult> seek(SeekRequest request) {
    return consumers
        .find(request.consumerId())
        .then(
            found ->
                LeaderWait.in(found.cluster(), () -> targets(found, request))
                    .then(targets -> seek(found, runner(found), targets)));
  }

  private CoordinatorRunner runner(FoundConsumer found) {
    return coordinators.of(found.cluster(), found.consumer().group());
  }

  private Answer<SortedMap<TopicPartition, Target>> targets(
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
  private Answer<SortedMap<TopicPartition, Target>> everywhere(FoundConsumer found, StartFrom to) {
    Optional<GroupView> groups = runner(found).groups();
    if (groups.isEmpty()) {
      return Answer.refused(GroupRefusals.noCoordinator(found.cluster(), found.consumer().group()));
    }
    SortedMap<TopicPartition, Target> targets = new TreeMap<>();
    LeaderBounds leaders = LeaderBounds.now(found.cluster());
    for (Map.Entry<TopicPartition, Ownership> owned : assigned(found, groups.get()).entrySet()) {
      TopicPartition partition = owned.getKey();
      Optional<PartitionReader> leader = leaders.leader(partition);
      OptionalLong offset =
          leader.isEmpty()
              ? OptionalLong.empty()
              : StartOffsets.find(leader.get(), partition.topicId(), partition.partition(), to);
      if (offset.isEmpty()) {
        Refusal refusal =
            GroupRefusals.noLeader(GroupRefusals.name(partition, found.cluster().view()));
        return Answer.refused(refusal);
      }
      targets.put(partition, new Target(owned.getValue().topic(), offset.getAsLong(), ""));
    }
    return Answer.ok(targets);
  }

  private static Map<TopicPartition, Ownership> assigned(FoundConsumer found, GroupView groups) {
    Optional<Member> member =
        groups.group(found.consumer().group()).flatMap(group -> group.member(found.memberId()));
    return member.map(known -> Membership.of(0, known).assigned()).orElse(new TreeMap<>());
  }

  private static Answer<SeekResult> seek(
      FoundConsumer found, CoordinatorRunner runner, SortedMap<TopicPartition, Target> targets) {
    String group = found.consumer().group();
    SortedMap<TopicPartition, Long> offsets = new TreeMap<>();
    targets.forEach((partition, target) -> offsets.put(partition, target.offset()));
    LogBounds bounds = LeaderBounds.proven(found.cluster(), targets.keySet());
    var seek = new GroupRequest.Seek(group, found.memberId(), offsets);
    return runner
        .decide(s -> s.coordinator().seek(seek, bounds, s.nowMs()))
        .then(
            _ -> {
              runner.polls().wake(new MemberName(group, found.memberId()));
              return Answer.ok(new SeekResult(found.consumer().id(), group, positions(targets)));
            });
  }

  private static List<SoughtOffset> positions(SortedMap<TopicPartition, Target> targets) {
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
