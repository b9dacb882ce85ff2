package io.ottla.service.consumer;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.PageRequest;
import io.ottla.platform.time.ClockReading;
import io.ottla.security.authorization.Owner;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.ConsumerLookup.ConsumerRef;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.GroupAuthorization;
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
import java.util.Objects;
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
  private record MemberActivity(
      GroupAuthorization group, MemberKey key, Member member, long lastSeenMs) {
    String sortKey() {
      return PageRequest.keyOf(group.cluster().name(), key.group(), key.memberId());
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
    List<ServingCluster> clusters =
        cluster.isPresent() ? List.of(resolver.cluster(cluster)) : resolver.clusters();
    List<MemberActivity> allMembers = new ArrayList<>();
    for (ServingCluster servingCluster : clusters) {
      for (DataGroup dataGroup : servingCluster.dataGroups()) {
        allMembers.addAll(
            LeaderRetry.call(servingCluster, () -> listMembers(servingCluster, dataGroup, group)));
      }
    }
    return page.select(allMembers.stream(), MemberActivity::sortKey)
        .limitSize(MAX_PAGE_TOPIC_BYTES, MemberActivity::topicBytes, MemberActivity::sortKey)
        .map(this::toSummary);
  }

  /** Returns the members of the consumer groups in this data group that the caller may describe. */
  private List<MemberActivity> listMembers(
      ServingCluster cluster, DataGroup dataGroup, Optional<String> groupFilter) {
    Map<MemberKey, Member> members = new HashMap<>();
    Map<String, GroupAuthorization> authorizations = new HashMap<>();
    for (Group group : dataGroup.consumerGroups()) {
      var authorization = GroupAuthorization.of(resolver.authorization(), cluster, group);
      if (groupFilter.orElse(group.name()).equals(group.name()) && authorization.isAllowed()) {
        authorizations.put(group.name(), authorization);
        group
            .members()
            .forEach((id, member) -> members.put(new MemberKey(group.name(), id), member));
      }
    }
    Map<MemberKey, Long> lastSeenTimes =
        coordinators.crossCoordinatorRequests().lastSeenMs(cluster, dataGroup, members.keySet());
    ClockReading now = cluster.clock().now();
    List<MemberActivity> activities = new ArrayList<>();
    members.forEach((key, member) ->
        activities.add(
            new MemberActivity(
                Objects.requireNonNull(authorizations.get(key.group())),
                key,
                member,
                now.toWallMs(lastSeenTimes.getOrDefault(key, member.sinceMs())))));
    return activities;
  }

  private ConsumerSummary toSummary(MemberActivity activity) {
    Member member = activity.member();
    return new ConsumerSummary(
        member.id(),
        DescribeConsumerGroups.consumerId(member),
        activity.key().group(),
        activity.group().cluster().name(),
        member.protocol(),
        MemberClient.of(member),
        member.active(),
        activity.lastSeenMs(),
        member.subscription().topics().stream().filter(activity.group()::allowsTopic).toList(),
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
    String name = resolved.consumer().group();
    Group group =
        coordinators
            .runtimeFor(resolved.cluster(), name)
            .readPositions(name, _ -> Set.of())
            .orElseThrow(
                () -> CoordinatorErrors.noCoordinator(resolved.cluster(), name).exception())
            .group();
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
