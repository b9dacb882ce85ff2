package io.ottla.service.consumer;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.PageRequest;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.platform.time.ClockReading;
import io.ottla.security.authorization.Owner;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.ConsumerLookup.ConsumerRef;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupSize;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.metadata.Consumer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;

/** Describes one consumer, or lists the members of all groups. Thread-safe. */
public final class DescribeConsumers {
  /** A page ends before the topic names of its consumers exceed this size. */
  private static final long MAX_PAGE_TOPIC_BYTES = 1 << 20;

  private final TopicResolver resolver;
  private final GroupCoordinators coordinators;
  private final ConsumerLookup consumerLookup;

  public DescribeConsumers(TopicResolver resolver, GroupCoordinators coordinators) {
    this.resolver = resolver;
    this.coordinators = coordinators;
    this.consumerLookup = new ConsumerLookup(resolver);
  }

  /** A group member with the time of its last request. */
  private record MemberActivity(String cluster, MemberKey key, Member member, long lastSeenMs) {
    String sortKey() {
      return PageRequest.keyOf(cluster, key.group(), key.memberId());
    }

    long topicBytes() {
      return GroupSize.listBytes(member.subscription().topics());
    }
  }

  /**
   * Returns a page of the consumers, ordered by cluster, group and member id.
   *
   * @param cluster the cluster name; empty for all clusters
   * @param group the group name; empty for all groups
   */
  public Page<ConsumerSummary> list(
      Optional<String> cluster, Optional<String> group, PageRequest page) {
    if (cluster.isPresent()) {
      ServingCluster servingCluster = resolver.cluster(cluster);
      return list(List.of(servingCluster), group, page);
    }
    return list(resolver.clusters(), group, page);
  }

  private Page<ConsumerSummary> list(
      List<ServingCluster> clusters, Optional<String> group, PageRequest page) {
    List<MemberActivity> allMembers = new ArrayList<>();
    for (ServingCluster cluster : clusters) {
      for (DataGroup dataGroup : cluster.dataGroups()) {
        switch (ServiceResult.of(
            () -> LeaderRetry.call(cluster, () -> listMembers(cluster, dataGroup, group)))) {
          case ServiceResult.Ok<List<MemberActivity>>(List<MemberActivity> members) ->
              allMembers.addAll(members);
          case ServiceResult.Rejected<List<MemberActivity>>(ServiceError error) -> {
            throw error.exception();
          }
        }
      }
    }
    return page.select(allMembers.stream(), MemberActivity::sortKey)
        .limitSize(MAX_PAGE_TOPIC_BYTES, MemberActivity::topicBytes, MemberActivity::sortKey)
        .map(this::toSummary);
  }

  /** Returns the members of the consumer groups in this data group that the caller may describe. */
  private List<MemberActivity> listMembers(
      ServingCluster cluster, DataGroup dataGroup, Optional<String> groupFilter) {
    ServiceResult<List<Group>> coordinated = ServiceResult.of(() -> dataGroup.consumerGroups());
    if (coordinated instanceof ServiceResult.Rejected<?>(ServiceError error)) {
      throw error.exception();
    }
    Map<MemberKey, Member> members = new HashMap<>();
    for (Group group : coordinated.toOptional().orElseThrow()) {
      if (groupFilter.orElse(group.name()).equals(group.name())
          && resolver.authorization().allowsGroup(cluster, group.name())) {
        group
            .members()
            .forEach((id, member) -> members.put(new MemberKey(group.name(), id), member));
      }
    }
    Map<MemberKey, Long> lastSeenTimes =
        coordinators.crossCoordinatorRequests().lastSeenMs(cluster, dataGroup, members.keySet());
    return toActivities(cluster, members, lastSeenTimes);
  }

  private static List<MemberActivity> toActivities(
      ServingCluster cluster, Map<MemberKey, Member> members, Map<MemberKey, Long> lastSeenTimes) {
    ClockReading now = cluster.clock().now();
    List<MemberActivity> activities = new ArrayList<>();
    members.forEach(
        (key, member) ->
            activities.add(
                new MemberActivity(
                    cluster.name(),
                    key,
                    member,
                    now.toWallMs(lastSeenTimes.getOrDefault(key, member.sinceMs())))));
    return activities;
  }

  private ConsumerSummary toSummary(MemberActivity activity) {
    Member member = activity.member();
    AuthorizationContext authorization = resolver.authorization();
    return new ConsumerSummary(
        member.id(),
        DescribeConsumerGroups.consumerId(member),
        activity.key().group(),
        activity.cluster(),
        member.protocol(),
        MemberClient.of(member),
        member.active(),
        activity.lastSeenMs(),
        member.subscription().topics().stream()
            .filter(
                topic ->
                    authorization.allowsTopicInGroup(
                        activity.cluster(), topic, activity.key().group()))
            .toList(),
        member.owned().size(),
        ownerOf(member));
  }

  private Optional<Owner> ownerOf(Member member) {
    OptionalLong id = DescribeConsumerGroups.consumerId(member);
    return id.isEmpty()
        ? Optional.empty()
        : resolver
            .clusterForClientId(id.getAsLong())
            .flatMap(cluster -> cluster.view().consumer(id.getAsLong()))
            .map(Consumer::owner);
  }

  /** Describes a consumer from the state of its group coordinator. */
  public ConsumerDescription describe(long consumerId) {
    ConsumerRef resolved = consumerLookup.find(consumerId);
    return LeaderRetry.call(resolved.cluster(), () -> describe(resolved));
  }

  private ConsumerDescription describe(ConsumerRef resolved) {
    String group = resolved.consumer().group();
    return coordinators
        .runtimeFor(resolved.cluster(), group)
        .readPositions(group, _ -> Set.of())
        .map(positions -> ServiceResult.ok(toDescription(resolved, positions.group())))
        .orElseGet(
            () ->
                ServiceResult.rejected(CoordinatorErrors.noCoordinator(resolved.cluster(), group)))
        .orThrow();
  }

  private static ConsumerDescription toDescription(ConsumerRef resolved, Group group) {
    Optional<Member> member = group.member(resolved.memberId());
    Membership membership =
        member
            .map(current -> Membership.of(group.generation(), current))
            .orElseGet(() -> new Membership(group.generation(), new TreeMap<>(), new TreeMap<>()));
    return new ConsumerDescription(
        resolved.cluster().name(),
        resolved.consumer().createdAtMs(),
        member.map(current -> ConsumerSettings.fromSubscription(current.subscription())),
        member.map(Member::active).orElse(false),
        ConsumerMembership.of(resolved, membership),
        resolved.consumer().owner());
  }
}
