package io.ottla.service.consumer;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.ConsumerLookup.FoundConsumer;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.MemberClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Describes one consumer, or lists the members of all groups. Thread-safe. */
public final class DescribeConsumers {
  private static final Comparator<SeenMember> LAST_SEEN_FIRST =
      Comparator.comparingLong(SeenMember::lastSeenMs)
          .reversed()
          .thenComparing(seen -> seen.name().group())
          .thenComparing(seen -> seen.name().memberId());

  private final TopicDirectory directory;
  private final GroupCoordinators coordinators;
  private final ConsumerLookup consumers;

  public DescribeConsumers(TopicDirectory directory, GroupCoordinators coordinators) {
    this.directory = directory;
    this.coordinators = coordinators;
    this.consumers = new ConsumerLookup(directory);
  }

  /** A member of a group, before anything else about it is looked up. */
  private record SeenMember(String cluster, MemberKey name, Member member, long lastSeenMs) {}

  /**
   * Returns the consumers that were seen last, the latest first.
   *
   * @param cluster if empty, all clusters are searched
   * @param group if present, only its members are returned
   * @param most the maximum number of consumers
   */
  public ServiceResult<List<ConsumerSummary>> lastSeen(
      Optional<String> cluster, Optional<String> group, int most) {
    return cluster.isPresent()
        ? directory.cluster(cluster).then(one -> lastSeen(List.of(one), group, most))
        : lastSeen(directory.clusters(), group, most);
  }

  private ServiceResult<List<ConsumerSummary>> lastSeen(
      List<ServingCluster> clusters, Optional<String> group, int most) {
    List<SeenMember> all = new ArrayList<>();
    for (ServingCluster cluster : clusters) {
      for (DataGroup dataGroup : cluster.dataGroups()) {
        switch (LeaderRetry.call(cluster, () -> members(cluster, dataGroup, group))) {
          case ServiceResult.Ok<List<SeenMember>>(List<SeenMember> more) -> all.addAll(more);
          case ServiceResult.Rejected<List<SeenMember>>(ServiceError refusal) -> {
            return ServiceResult.rejected(refusal);
          }
        }
      }
    }
    return ServiceResult.ok(
        all.stream().sorted(LAST_SEEN_FIRST).limit(most).map(this::describe).toList());
  }

  /** Returns the members of the groups that one coordinator has. */
  private ServiceResult<List<SeenMember>> members(
      ServingCluster cluster, DataGroup dataGroup, Optional<String> wanted) {
    Optional<GroupTable> groups = dataGroup.queryLeader(new LeaderQuery.ConsumerGroups());
    if (groups.isEmpty()) {
      return ServiceResult.rejected(
          CoordinatorErrors.noLeader("the coordinator of groups in cluster " + cluster.name()));
    }
    Map<MemberKey, Member> members = new HashMap<>();
    for (Group group : groups.get().groups()) {
      if (wanted.orElse(group.name()).equals(group.name())
          && directory.authorization().allowsGroup(cluster.name(), group.name())) {
        group.members().forEach((id, one) -> members.put(new MemberKey(group.name(), id), one));
      }
    }
    return coordinators
        .anywhere()
        .lastSeenMs(cluster, dataGroup, members.keySet())
        .then(timesMs -> ServiceResult.ok(seen(cluster.name(), members, timesMs)));
  }

  private static List<SeenMember> seen(
      String cluster, Map<MemberKey, Member> members, Map<MemberKey, Long> timesMs) {
    List<SeenMember> seen = new ArrayList<>();
    members.forEach(
        (name, member) ->
            seen.add(
                new SeenMember(
                    cluster, name, member, timesMs.getOrDefault(name, member.sinceMs()))));
    return seen;
  }

  private ConsumerSummary describe(SeenMember seen) {
    Member member = seen.member();
    AuthorizationContext permit = directory.authorization();
    return new ConsumerSummary(
        member.id(),
        DescribeConsumerGroups.consumerId(member),
        seen.name().group(),
        seen.cluster(),
        member.protocol(),
        MemberClient.of(member),
        member.active(),
        seen.lastSeenMs(),
        member.subscription().topics().stream()
            .filter(topic -> permit.allowsTopicInGroup(seen.cluster(), topic, seen.name().group()))
            .toList(),
        member.owned().size());
  }

  /** Returns the consumer as its group's coordinator has recorded it. */
  public ServiceResult<ConsumerDescription> one(long consumerId) {
    return consumers
        .find(consumerId)
        .then(found -> LeaderRetry.call(found.cluster(), () -> one(found)));
  }

  private ServiceResult<ConsumerDescription> one(FoundConsumer found) {
    String group = found.consumer().group();
    return coordinators
        .of(found.cluster(), group)
        .read(group, _ -> Set.of())
        .map(seen -> ServiceResult.ok(one(found, seen.group())))
        .orElseGet(
            () -> ServiceResult.rejected(CoordinatorErrors.noCoordinator(found.cluster(), group)));
  }

  private static ConsumerDescription one(FoundConsumer found, Group group) {
    Optional<Member> member = group.member(found.memberId());
    Membership membership =
        member
            .map(known -> Membership.of(group.generation(), known))
            .orElseGet(() -> new Membership(group.generation(), new TreeMap<>(), new TreeMap<>()));
    return new ConsumerDescription(
        found.cluster().name(),
        found.consumer().createdAtMs(),
        member.map(known -> ConsumerSettings.ofGroups(known.subscription())),
        member.map(Member::active).orElse(false),
        ConsumerMembership.of(found, membership));
  }
}
