package io.ottla.service.consumer;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.time.ClockReading;
import io.ottla.security.authorization.Action;
import io.ottla.service.consumer.GroupDescription.FailedEvent;
import io.ottla.service.consumer.GroupDescription.MemberDescription;
import io.ottla.service.consumer.GroupDescription.OwnedPartition;
import io.ottla.service.consumer.GroupDescription.Summary;
import io.ottla.service.consumer.offset.DescribeOffsets;
import io.ottla.service.consumer.offset.OffsetsResult.PartitionProgress;
import io.ottla.service.consumer.poll.PollResponses;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.CoordinatorRuntime.GroupPositions;
import io.ottla.service.coordinator.FailureReports.Failure;
import io.ottla.service.coordinator.GroupAuthorization;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.metadata.Topic;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/** Describes consumer groups from the state of their coordinators. Thread-safe. */
public final class DescribeConsumerGroups {
  private final TopicResolver resolver;
  private final GroupCoordinators coordinators;

  public DescribeConsumerGroups(TopicResolver resolver, GroupCoordinators coordinators) {
    this.resolver = resolver;
    this.coordinators = coordinators;
  }

  /** Selects the groups to list. */
  public enum GroupFilter {
    /** Every group. */
    ALL,
    /** The groups for which {@link Group#isListed} holds. */
    IN_USE;

    private boolean includes(Group group) {
      return this == ALL || group.isListed();
    }
  }

  /**
   * Lists the authorized groups of the named cluster, or of all clusters if none is named. The
   * result is ordered by cluster and group name.
   */
  public List<Summary> list(Optional<String> cluster, GroupFilter filter) {
    return list(cluster, filter, servingCluster -> group -> summary(servingCluster, group));
  }

  /**
   * Lists the authorized groups in a custom representation, ordered by cluster and group name.
   *
   * @param cluster the cluster name; empty for all clusters
   * @param describerFactory returns the function that describes the groups of a given cluster
   */
  public <T> List<T> list(
      Optional<String> cluster,
      GroupFilter filter,
      Function<ServingCluster, Function<Group, T>> describerFactory) {
    List<ServingCluster> clusters =
        cluster.isPresent() ? List.of(resolver.cluster(cluster)) : resolver.clusters();
    List<T> matches = new ArrayList<>();
    for (ServingCluster servingCluster : clusters) {
      matches.addAll(
          LeaderRetry.call(
              servingCluster,
              () -> list(servingCluster, filter, describerFactory.apply(servingCluster))));
    }
    return matches;
  }

  private <T> List<T> list(
      ServingCluster cluster, GroupFilter filter, Function<Group, T> describer) {
    List<Group> matches = new ArrayList<>();
    for (DataGroup dataGroup : cluster.dataGroups()) {
      dataGroup.consumerGroups().stream()
          .filter(filter::includes)
          .filter(
              group -> GroupAuthorization.of(resolver.authorization(), cluster, group).isAllowed())
          .forEach(matches::add);
    }
    matches.sort(Comparator.comparing(Group::name));
    return matches.stream().map(describer).toList();
  }

  /** Describes a group, including its members, offsets and lag. */
  public GroupDescription describe(Optional<String> cluster, String name) {
    ServingCluster servingCluster = resolver.cluster(cluster);
    return LeaderRetry.call(servingCluster, () -> describe(servingCluster, name));
  }

  private GroupDescription describe(ServingCluster cluster, String name) {
    AuthorizationContext authorization = resolver.authorization();
    GroupAuthorization.of(authorization, cluster, name).check();
    CoordinatorRuntime runtime = coordinators.runtimeFor(cluster, name);
    GroupPositions positions =
        DescribeOffsets.readPositions(runtime, cluster, name, DescribeOffsets::consumedPartitions);
    Group group = positions.group();
    List<PartitionProgress> progress =
        DescribeOffsets.progress(cluster, positions, authorization).partitions();
    List<MemberKey> members =
        group.members().keySet().stream().map(id -> new MemberKey(name, id)).toList();
    Map<MemberKey, Long> lastSeenMs =
        runtime
            .decide(context -> context.coordinators().lastSeenMs(members, context.nowMs()))
            .value();
    return toDescription(cluster, group, progress, lastSeenMs);
  }

  private GroupDescription toDescription(
      ServingCluster cluster,
      Group group,
      List<PartitionProgress> progress,
      Map<MemberKey, Long> lastSeenMs) {
    Map<PollResult.NamedPartition, OptionalLong> owners = partitionOwners(cluster, group);
    Map<PollResult.NamedPartition, FailedEvent> failures = failures(cluster, group);
    List<OwnedPartition> partitions =
        progress.stream()
            .map(row -> {
              var name = new PollResult.NamedPartition(row.topic(), row.partition());
              return new OwnedPartition(
                  row,
                  owners.getOrDefault(name, OptionalLong.empty()),
                  Optional.ofNullable(failures.get(name)));
            })
            .toList();
    ClockReading now = cluster.clock().now();
    return new GroupDescription(
        summary(cluster, group),
        group.header().map(GroupHeader::protocol).orElse(GroupHeader.OTTLA),
        group.members().values().stream()
            .map(member ->
                describeMember(
                    GroupAuthorization.of(resolver.authorization(), cluster, group)
                        .withAuthorizedTopics(member),
                    now.toWallMs(
                        lastSeenMs.getOrDefault(
                            new MemberKey(group.name(), member.id()), member.sinceMs()))))
            .toList(),
        partitions,
        GroupCoordinators.dataGroupOf(group.name(), cluster.coordinatorCount()) - 1);
  }

  /** An error can quote its event, so permission to describe the group does not reveal it. */
  private Map<PollResult.NamedPartition, FailedEvent> failures(
      ServingCluster cluster, Group group) {
    var consuming =
        new AuthorizationContext(resolver.authorization().permissions(), Action.CONSUME);
    ClockReading now = cluster.clock().now();
    Map<PollResult.NamedPartition, FailedEvent> failures = new HashMap<>();
    for (Failure failure : coordinators.runtimeFor(cluster, group.name()).failures().list(group)) {
      Optional<String> topic = cluster.view().topic(failure.partition().topicId()).map(Topic::name);
      if (topic.isPresent()) {
        boolean mayConsume =
            GroupAuthorization.of(consuming, cluster, group).allowsTopic(topic.get());
        failures.put(
            new PollResult.NamedPartition(topic.get(), failure.partition().partition()),
            new FailedEvent(
                failure.offset(),
                Optional.of(failure.error()).filter(_ -> mayConsume),
                failure.count(),
                Instant.ofEpochMilli(now.toWallMs(failure.firstMs())),
                Instant.ofEpochMilli(now.toWallMs(failure.lastMs()))));
      }
    }
    return failures;
  }

  /** Returns the summary of a group, for listings. */
  public static Summary summary(ServingCluster cluster, Group group) {
    return new Summary(
        group.name(),
        cluster.name(),
        GroupState.of(group, cluster.view()),
        group.generation(),
        (int) group.members().values().stream().filter(Member::active).count());
  }

  private static MemberDescription describeMember(Member member, long lastSeenMs) {
    Membership membership = Membership.of(0, member);
    return new MemberDescription(
        member.id(),
        consumerId(member),
        MemberClient.of(member),
        member.active(),
        lastSeenMs,
        ConsumerSettings.fromSubscription(member.subscription()),
        PollResponses.toNamedPartitions(membership.assigned()),
        PollResponses.toNamedPartitions(membership.revoking()));
  }

  private static Map<PollResult.NamedPartition, OptionalLong> partitionOwners(
      ServingCluster cluster, Group group) {
    Map<PollResult.NamedPartition, OptionalLong> owners = new HashMap<>();
    for (Member member : group.members().values()) {
      member
          .owned()
          .keySet()
          .forEach(partition -> {
            Optional<Topic> topic = cluster.view().topic(partition.topicId());
            if (topic.isPresent()) {
              owners.put(
                  new PollResult.NamedPartition(topic.get().name(), partition.partition()),
                  consumerId(member));
            }
          });
    }
    return owners;
  }

  /**
   * Returns the consumer id of an HTTP consumer, which is also its member id; empty for members
   * that use another protocol.
   */
  static OptionalLong consumerId(Member member) {
    return member.protocol().equals(GroupHeader.OTTLA)
        ? OptionalLong.of(Long.parseLong(member.id()))
        : OptionalLong.empty();
  }
}
