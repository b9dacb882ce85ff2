package io.ottla.service.consumer.offset;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.api.TopicsSnapshot;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.time.GuardedClock;
import io.ottla.service.consumer.offset.OffsetsResult.PartitionProgress;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.ConsumerLookup.ConsumerRef;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.CoordinatorRuntime.GroupPositions;
import io.ottla.service.coordinator.GroupAuthorization;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;

/** Describes the positions, committed offsets and lag of consumers and groups. Thread-safe. */
public final class DescribeOffsets {
  private final TopicResolver resolver;
  private final ConsumerLookup consumerLookup;
  private final GroupCoordinators coordinators;

  public DescribeOffsets(TopicResolver resolver, GroupCoordinators coordinators) {
    this.resolver = resolver;
    this.consumerLookup = new ConsumerLookup(resolver);
    this.coordinators = coordinators;
  }

  /**
   * Returns the progress in each partition of a consumer or group. For a consumer with no assigned
   * partitions, returns the partitions of its group.
   */
  public OffsetsResult describe(OffsetsRequest request) {
    return switch (request) {
      case OffsetsRequest.OfConsumer(long consumerId) -> describe(consumerLookup.find(consumerId));
      case OffsetsRequest.OfGroup(
              Optional<String> cluster,
              String group,
              Optional<String> topic) -> {
        if (topic.isPresent()) {
          TopicResolver.TopicRef topicRef =
              GroupAuthorization.resolveTopic(resolver, cluster, topic.get(), group);
          yield describe(topicRef.cluster(), group, Optional.of(topicRef.topic()));
        }
        yield describe(resolver.cluster(cluster), group, Optional.empty());
      }
    };
  }

  private OffsetsResult describe(ConsumerRef consumerRef) {
    return progress(
        consumerRef.cluster(),
        consumerRef.consumer().group(),
        group -> {
          Set<TopicPartition> owned =
              group
                  .member(consumerRef.memberId())
                  .map(member -> new TreeSet<>(member.owned().keySet()))
                  .orElse(new TreeSet<>());
          return owned.isEmpty() ? partitionsOf(group) : owned;
        });
  }

  private OffsetsResult describe(ServingCluster cluster, String name, Optional<Topic> topic) {
    return progress(
        cluster,
        name,
        group -> {
          if (topic.isEmpty()) {
            return partitionsOf(group);
          }
          Set<TopicPartition> partitions = new TreeSet<>();
          for (int i = 0; i < topic.get().partitions(); i++) {
            partitions.add(new TopicPartition(topic.get().id(), i));
          }
          return partitions;
        });
  }

  /**
   * Returns all partitions of the group's subscribed topics, plus those with a committed offset.
   */
  private static Set<TopicPartition> partitionsOf(Group group) {
    Set<TopicPartition> partitions = new TreeSet<>(group.offsets().keySet());
    group
        .header()
        .ifPresent(header ->
            header
                .topics()
                .values()
                .forEach(topic -> {
                  for (int i = 0; i < topic.partitions(); i++) {
                    partitions.add(new TopicPartition(topic.id(), i));
                  }
                }));
    return partitions;
  }

  /**
   * Returns the partitions that count towards a group's lag, which excludes the topics that it has
   * left.
   */
  public static Set<TopicPartition> consumedPartitions(Group group) {
    Set<UUID> leftTopics = group.leftTopics();
    Set<TopicPartition> partitions = partitionsOf(group);
    partitions.removeIf(partition -> leftTopics.contains(partition.topicId()));
    return partitions;
  }

  private OffsetsResult progress(
      ServingCluster cluster, String name, Function<Group, Set<TopicPartition>> partitionSelector) {
    GroupAuthorization.of(resolver.authorization(), cluster, name).check();
    return LeaderRetry.call(
        cluster,
        () -> {
          GroupPositions positions =
              readPositions(
                  coordinators.runtimeFor(cluster, name), cluster, name, partitionSelector);
          return progress(cluster, positions, resolver.authorization());
        });
  }

  /**
   * Reads a group and its positions in the selected partitions. Fails if the group does not exist
   * or its coordinator has no leader.
   */
  public static GroupPositions readPositions(
      CoordinatorRuntime runtime,
      ServingCluster cluster,
      String name,
      Function<Group, Set<TopicPartition>> partitionSelector) {
    Optional<GroupPositions> positions = runtime.readPositions(name, partitionSelector);
    if (positions.isEmpty()) {
      throw CoordinatorErrors.noCoordinator(cluster, name).exception();
    }
    if (positions.get().group().isEmpty()) {
      throw groupNotFound(cluster, name).exception();
    }
    return positions.get();
  }

  public static ServiceError groupNotFound(ServingCluster cluster, String name) {
    return ServiceError.of(
        ErrorCode.GROUP_NOT_FOUND,
        "group " + ServiceError.abbreviate(name) + " does not exist in cluster " + cluster.name());
  }

  /**
   * Computes the progress in each partition, omitting topics that were deleted or that the
   * principal may not access in this group. Fails if a partition is unavailable.
   */
  public static OffsetsResult progress(
      ServingCluster cluster, GroupPositions positions, AuthorizationContext authorization) {
    LeaderOffsets bounds = LeaderOffsets.now(cluster);
    List<PartitionProgress> progress = new ArrayList<>();
    for (Map.Entry<TopicPartition, OptionalLong> entry : positions.positions().entrySet()) {
      TopicPartition partition = entry.getKey();
      Optional<Topic> topic = cluster.view().topic(partition.topicId());
      if (topic.isEmpty()
          || !GroupAuthorization.of(authorization, cluster, positions.group())
              .allowsTopic(topic.get().name())) {
        continue;
      }
      Optional<LogOffsets> offsets =
          reader(bounds, partition)
              .flatMap(reader -> reader.offsets(partition.topicId(), partition.partition()));
      if (offsets.isEmpty()) {
        throw CoordinatorErrors.unreadable(cluster, partition).exception();
      }
      Optional<CommittedOffset> committed = positions.group().offset(partition);
      OptionalLong offset =
          committed
              .map(c -> OptionalLong.of(bounds.validatedOffset(partition, c)))
              .orElse(OptionalLong.empty());
      progress.add(
          progress(
              bounds,
              positions.group(),
              topic.get(),
              partition,
              offsets.get(),
              entry.getValue(),
              offset));
    }
    progress.sort(
        Comparator.comparing(PartitionProgress::topic)
            .thenComparingInt(PartitionProgress::partition));
    return new OffsetsResult(positions.group().name(), progress);
  }

  private static PartitionProgress progress(
      LeaderOffsets leaders,
      Group group,
      Topic topic,
      TopicPartition partition,
      LogOffsets offsets,
      OptionalLong position,
      OptionalLong committed) {
    long lagStartOffset = Math.max(committed.orElse(0), offsets.logStartOffset());
    OptionalLong lag =
        committed.isPresent() || offsets.lag(0) == 0 || group.startsAtBeginning()
            ? OptionalLong.of(offsets.lag(lagStartOffset))
            : OptionalLong.empty();
    return new PartitionProgress(
        topic.name(),
        partition.partition(),
        position,
        committed,
        offsets.logEndOffset(),
        offsets.lastStableOffset(),
        lag,
        lag.orElse(0) > 0 ? waitMs(leaders, group, partition, lagStartOffset) : lag);
  }

  /** Returns how long an event has waited for a group, or empty if its leader cannot be asked. */
  private static OptionalLong waitMs(
      LeaderOffsets leaders, Group group, TopicPartition partition, long offset) {
    Optional<PartitionReader> reader = reader(leaders, partition);
    if (reader.isEmpty()) {
      return OptionalLong.empty();
    }
    GuardedClock clock = leaders.cluster().clock();
    try {
      return reader.get().appendedByMs(partition.topicId(), partition.partition(), offset).stream()
          .map(appendedMs -> clock.ageOriginMs(Math.max(appendedMs, group.dueSinceMs(partition))))
          .map(sinceMs -> Math.max(0, clock.millis() - sinceMs))
          .findAny();
    } catch (IOException e) {
      return OptionalLong.empty();
    }
  }

  private static Optional<PartitionReader> reader(LeaderOffsets leaders, TopicPartition partition) {
    return leaders
        .leaderReader(partition)
        .or(() ->
            TopicsSnapshot.dataGroup(leaders.cluster(), partition)
                .flatMap(DataGroup::mostRecentReader));
  }
}
