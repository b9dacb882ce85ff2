package io.ottla.service.consumer.offset;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.cluster.api.TopicsSnapshot;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.offset.OffsetsResult.PartitionProgress;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.ConsumerLookup.FoundConsumer;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.CoordinatorRuntime.GroupPositions;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.PartitionReader.Range;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/** Describes the progress of consumers and groups. Thread-safe. */
public final class DescribeOffsets {
  private final TopicDirectory directory;
  private final ConsumerLookup consumers;
  private final GroupCoordinators coordinators;

  public DescribeOffsets(TopicDirectory directory, GroupCoordinators coordinators) {
    this.directory = directory;
    this.consumers = new ConsumerLookup(directory);
    this.coordinators = coordinators;
  }

  /**
   * Returns the progress in each partition that the consumer owns, or that the group knows. For a
   * consumer without partitions, these are the partitions of its group.
   */
  public ServiceResult<OffsetsResult> describe(OffsetsRequest request) {
    return switch (request) {
      case OffsetsRequest.OfConsumer(long consumerId) ->
          consumers.find(consumerId).then(this::describe);
      case OffsetsRequest.OfGroup(Optional<String> cluster, String group, Optional<String> topic) ->
          topic.isPresent()
              ? directory
                  .topicForGroup(cluster, topic.get(), Optional.of(group))
                  .then(found -> describe(found.cluster(), group, Optional.of(found.topic())))
              : directory.cluster(cluster).then(found -> describe(found, group, Optional.empty()));
    };
  }

  private ServiceResult<OffsetsResult> describe(FoundConsumer found) {
    return progress(
        found.cluster(),
        found.consumer().group(),
        group -> {
          Set<TopicPartition> owned =
              group
                  .member(found.memberId())
                  .map(member -> new TreeSet<>(member.owned().keySet()))
                  .orElse(new TreeSet<>());
          return owned.isEmpty() ? known(group) : owned;
        });
  }

  private ServiceResult<OffsetsResult> describe(
      ServingCluster cluster, String name, Optional<Topic> topic) {
    return progress(
        cluster,
        name,
        group -> {
          if (topic.isEmpty()) {
            return known(group);
          }
          Set<TopicPartition> all = new TreeSet<>();
          for (int i = 0; i < topic.get().partitions(); i++) {
            all.add(new TopicPartition(topic.get().id(), i));
          }
          return all;
        });
  }

  /**
   * Returns every partition of the group's topics, and every partition in which the group has a
   * commit.
   */
  public static Set<TopicPartition> known(Group group) {
    Set<TopicPartition> known = new TreeSet<>(group.offsets().keySet());
    group
        .header()
        .ifPresent(
            header ->
                header
                    .topics()
                    .values()
                    .forEach(
                        topic -> {
                          for (int i = 0; i < topic.partitions(); i++) {
                            known.add(new TopicPartition(topic.id(), i));
                          }
                        }));
    return known;
  }

  private ServiceResult<OffsetsResult> progress(
      ServingCluster cluster, String name, Function<Group, Set<TopicPartition>> wanted) {
    Optional<ServiceError> forbidden = directory.authorization().checkGroup(cluster.name(), name);
    return forbidden.isPresent()
        ? ServiceResult.rejected(forbidden.get())
        : LeaderRetry.call(
            cluster,
            () ->
                read(coordinators.of(cluster, name), cluster, name, wanted)
                    .then(seen -> progress(cluster, seen, directory.authorization())));
  }

  /** Looks at a group. Refuses if the group does not exist or its coordinator has no leader. */
  public static ServiceResult<GroupPositions> read(
      CoordinatorRuntime runner,
      ServingCluster cluster,
      String name,
      Function<Group, Set<TopicPartition>> wanted) {
    Optional<GroupPositions> seen = runner.read(name, wanted);
    if (seen.isEmpty()) {
      return ServiceResult.rejected(CoordinatorErrors.noCoordinator(cluster, name));
    }
    return seen.get().group().isEmpty()
        ? ServiceResult.rejected(noGroup(cluster, name))
        : ServiceResult.ok(seen.get());
  }

  public static ServiceError noGroup(ServingCluster cluster, String name) {
    return ServiceError.of(
        ErrorCode.GROUP_NOT_FOUND,
        "there is no group " + ServiceError.abbreviate(name) + " in cluster " + cluster.name());
  }

  /** Returns the progress in those of the partitions that the permit covers in the group. */
  public static ServiceResult<OffsetsResult> progress(
      ServingCluster cluster, GroupPositions seen, AuthorizationContext permit) {
    LeaderOffsets bounds = LeaderOffsets.now(cluster);
    List<PartitionProgress> progress = new ArrayList<>();
    for (Map.Entry<TopicPartition, OptionalLong> entry : seen.positions().entrySet()) {
      TopicPartition partition = entry.getKey();
      Optional<Topic> topic = cluster.view().topic(partition.topicId());
      if (topic.isEmpty()
          || !permit.allowsTopicInGroup(cluster.name(), topic.get().name(), seen.group().name())) {
        continue;
      }
      Optional<Range> range =
          reader(bounds, partition)
              .flatMap(reader -> reader.stableRange(partition.topicId(), partition.partition()));
      if (range.isEmpty()) {
        ServiceError refusal =
            CoordinatorErrors.noLeader(CoordinatorErrors.name(partition, cluster.view()));
        return ServiceResult.rejected(refusal);
      }
      Optional<CommittedOffset> committed = seen.group().offset(partition);
      OptionalLong offset =
          committed
              .map(c -> OptionalLong.of(bounds.validatedOffset(partition, c)))
              .orElse(OptionalLong.empty());
      progress.add(progress(bounds, topic.get(), partition, range.get(), entry.getValue(), offset));
    }
    progress.sort(
        Comparator.comparing(PartitionProgress::topic)
            .thenComparingInt(PartitionProgress::partition));
    return ServiceResult.ok(new OffsetsResult(seen.group().name(), progress));
  }

  private static PartitionProgress progress(
      LeaderOffsets leaders,
      Topic topic,
      TopicPartition partition,
      Range range,
      OptionalLong position,
      OptionalLong committed) {
    long doneUpTo = Math.max(committed.orElse(0), range.startOffset());
    return new PartitionProgress(
        topic.name(),
        partition.partition(),
        position,
        committed,
        range.endOffset(),
        Math.max(0, range.endOffset() - doneUpTo),
        doneUpTo < range.endOffset() ? ageMs(leaders, partition, doneUpTo) : OptionalLong.of(0));
  }

  /** Returns about the age of the first event from an offset on; empty if it cannot be read. */
  private static OptionalLong ageMs(LeaderOffsets leaders, TopicPartition partition, long offset) {
    Optional<PartitionReader> reader = reader(leaders, partition);
    if (reader.isEmpty()) {
      return OptionalLong.empty();
    }
    try {
      return reader
          .get()
          .firstTimestampMs(partition.topicId(), partition.partition(), offset)
          .stream()
          .map(timeMs -> Math.max(0, leaders.cluster().clock().wallMs() - timeMs))
          .findAny();
    } catch (IOException e) {
      return OptionalLong.empty(); // the reader's broker stops, or its disk fails
    }
  }

  private static Optional<PartitionReader> reader(LeaderOffsets leaders, TopicPartition partition) {
    return leaders
        .leaderReader(partition)
        .or(
            () ->
                TopicsSnapshot.dataGroup(leaders.cluster(), partition)
                    .flatMap(DataGroup::mostRecentReader));
  }
}
