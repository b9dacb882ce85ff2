package io.ottla.service.consumer;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.GroupDescription.MemberDescription;
import io.ottla.service.consumer.GroupDescription.OwnedPartition;
import io.ottla.service.consumer.GroupDescription.Summary;
import io.ottla.service.consumer.offset.DescribeOffsets;
import io.ottla.service.consumer.offset.OffsetsResult.PartitionProgress;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.service.consumer.poll.PollResponses;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.CoordinatorRuntime.GroupPositions;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.metadata.Topic;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/** Describes consumer groups as their coordinators have recorded them. Thread-safe. */
public final class DescribeConsumerGroups {
  private final TopicDirectory directory;
  private final GroupCoordinators coordinators;

  public DescribeConsumerGroups(TopicDirectory directory, GroupCoordinators coordinators) {
    this.directory = directory;
    this.coordinators = coordinators;
  }

  /** The groups that a list has. */
  public enum Which {
    /** Every group. */
    ALL,
    /**
     * All but the groups of inactive consumers that were created without a group. Every read
     * without a group creates such a consumer.
     */
    USED;

    private boolean includes(Group group) {
      return this == ALL || group.hasActiveMembers() || !group.isImplicit();
    }
  }

  /** Returns the groups of the named cluster, or of all clusters, by cluster and name. */
  public ServiceResult<List<Summary>> list(Optional<String> cluster, Which which) {
    return list(cluster, which, one -> group -> summary(one, group));
  }

  /** Returns the same groups, each described by the function for its cluster. */
  public <T> ServiceResult<List<T>> list(
      Optional<String> cluster,
      Which which,
      Function<ServingCluster, Function<Group, T>> describers) {
    if (cluster.isPresent()) {
      return directory
          .cluster(cluster)
          .then(one -> LeaderRetry.call(one, () -> list(one, which, describers.apply(one))));
    }
    List<T> listed = new ArrayList<>();
    for (ServingCluster one : directory.clusters()) {
      switch (LeaderRetry.call(one, () -> list(one, which, describers.apply(one)))) {
        case ServiceResult.Ok<List<T>>(List<T> more) -> listed.addAll(more);
        case ServiceResult.Rejected<List<T>> refused -> {
          return refused;
        }
      }
    }
    return ServiceResult.ok(listed);
  }

  private <T> ServiceResult<List<T>> list(
      ServingCluster cluster, Which which, Function<Group, T> describer) {
    List<Group> listed = new ArrayList<>();
    for (DataGroup dataGroup : cluster.dataGroups()) {
      Optional<GroupTable> groups = dataGroup.queryLeader(new LeaderQuery.ConsumerGroups());
      if (groups.isEmpty()) {
        return ServiceResult.rejected(
            CoordinatorErrors.noLeader("the coordinator of groups in cluster " + cluster.name()));
      }
      groups.get().groups().stream()
          .filter(which::includes)
          .filter(group -> directory.authorization().allowsGroup(cluster.name(), group.name()))
          .forEach(listed::add);
    }
    listed.sort(Comparator.comparing(Group::name));
    return ServiceResult.ok(listed.stream().map(describer).toList());
  }

  /** Returns one group with its members and its progress. */
  public ServiceResult<GroupDescription> one(Optional<String> cluster, String name) {
    return directory
        .cluster(cluster)
        .then(found -> LeaderRetry.call(found, () -> one(found, name)));
  }

  private ServiceResult<GroupDescription> one(ServingCluster cluster, String name) {
    AuthorizationContext permit = directory.authorization();
    Optional<ServiceError> forbidden = permit.checkGroup(cluster.name(), name);
    if (forbidden.isPresent()) {
      return ServiceResult.rejected(forbidden.get());
    }
    CoordinatorRuntime runner = coordinators.of(cluster, name);
    return DescribeOffsets.read(runner, cluster, name, DescribeOffsets::known)
        .then(positions -> describeWithProgress(cluster, runner, positions));
  }

  private ServiceResult<GroupDescription> describeWithProgress(
      ServingCluster cluster, CoordinatorRuntime runner, GroupPositions positions) {
    return DescribeOffsets.progress(cluster, positions, directory.authorization())
        .then(progress -> describeWithLastSeen(cluster, runner, positions, progress.partitions()));
  }

  private ServiceResult<GroupDescription> describeWithLastSeen(
      ServingCluster cluster,
      CoordinatorRuntime runner,
      GroupPositions positions,
      List<PartitionProgress> progress) {
    return lastSeenMs(runner, positions.group())
        .map(timesMs -> describe(cluster, positions, progress, timesMs));
  }

  private static ServiceResult<Map<MemberKey, Long>> lastSeenMs(
      CoordinatorRuntime runner, Group group) {
    List<MemberKey> members =
        group.members().keySet().stream().map(id -> new MemberKey(group.name(), id)).toList();
    return runner
        .decide(s -> s.coordinators().lastSeenMs(members, s.nowMs()))
        .map(granted -> granted.value());
  }

  private GroupDescription describe(
      ServingCluster cluster,
      GroupPositions seen,
      List<PartitionProgress> progress,
      Map<MemberKey, Long> lastSeenMs) {
    Group group = seen.group();
    Map<PollResult.NamedPartition, OptionalLong> owners = owners(cluster, group);
    List<OwnedPartition> partitions =
        progress.stream()
            .map(
                row -> {
                  var name = new PollResult.NamedPartition(row.topic(), row.partition());
                  return new OwnedPartition(row, owners.getOrDefault(name, OptionalLong.empty()));
                })
            .toList();
    return new GroupDescription(
        summary(cluster, group),
        group.header().map(GroupHeader::protocol).orElse(GroupHeader.OTTLA),
        group.members().values().stream()
            .map(
                member ->
                    describe(
                        directory
                            .authorization()
                            .withAuthorizedTopics(cluster.name(), group.name(), member),
                        lastSeenMs.getOrDefault(
                            new MemberKey(group.name(), member.id()), member.sinceMs())))
            .toList(),
        partitions,
        progress.stream().mapToLong(PartitionProgress::lag).sum(),
        GroupCoordinators.dataGroupOf(group.name(), cluster.coordinatorCount()) - 1);
  }

  /** Returns the entry of a group in a list. */
  public static Summary summary(ServingCluster cluster, Group group) {
    return new Summary(
        group.name(),
        cluster.name(),
        GroupState.of(group, cluster.view()),
        group.generation(),
        (int) group.members().values().stream().filter(Member::active).count());
  }

  private static MemberDescription describe(Member member, long lastSeenMs) {
    Membership membership = Membership.of(0, member);
    return new MemberDescription(
        member.id(),
        consumerId(member),
        MemberClient.of(member),
        member.active(),
        lastSeenMs,
        ConsumerSettings.ofGroups(member.subscription()),
        PollResponses.names(membership.assigned()),
        PollResponses.names(membership.revoking()));
  }

  private static Map<PollResult.NamedPartition, OptionalLong> owners(
      ServingCluster cluster, Group group) {
    Map<PollResult.NamedPartition, OptionalLong> owners = new HashMap<>();
    for (Member member : group.members().values()) {
      member
          .owned()
          .keySet()
          .forEach(
              partition -> {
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
   * Returns the consumer id of a member. Members of Ottla's own protocol have it as their member
   * id.
   */
  static OptionalLong consumerId(Member member) {
    return member.protocol().equals(GroupHeader.OTTLA)
        ? OptionalLong.of(Long.parseLong(member.id()))
        : OptionalLong.empty();
  }
}
