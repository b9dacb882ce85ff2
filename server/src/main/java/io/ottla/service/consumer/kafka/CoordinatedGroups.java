package io.ottla.service.consumer.kafka;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.service.consumer.DeleteGroup;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.GroupAuthorization;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.ConsumerDescription;
import io.ottla.state.group.classic.ClassicDescription;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupView;
import io.ottla.state.group.model.Member;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Lists, describes and deletes the groups of one coordinator, regardless of their protocol. */
public final class CoordinatedGroups {
  private final TopicResolver describeResolver;
  private final TopicResolver operateResolver;
  private final GroupCoordinators coordinators;
  private final DeleteGroup deleteGroup;

  /**
   * Creates the service for one principal.
   *
   * @param describeResolver the resolver, restricted to what the principal may describe
   * @param operateResolver the resolver, restricted to what the principal may modify
   */
  public CoordinatedGroups(
      TopicResolver describeResolver,
      TopicResolver operateResolver,
      GroupCoordinators coordinators) {
    this.describeResolver = describeResolver;
    this.operateResolver = operateResolver;
    this.coordinators = coordinators;
    this.deleteGroup = new DeleteGroup(operateResolver, coordinators);
  }

  /**
   * Lists the groups coordinated by a data group, sorted by name. Omits groups that the principal
   * may not describe, and the implicit groups of inactive standalone consumers.
   */
  public List<CoordinatedGroup> list(ServingCluster cluster, int dataGroup) {
    CoordinatorRuntime runtime = coordinators.runtimeFor(cluster, cluster.dataGroup(dataGroup));
    SortedMap<String, ClassicDescription> classic =
        runtime.decide(context -> context.classic().describeAll(context.nowMs())).value();
    SortedMap<String, Group> persisted = new TreeMap<>();
    classic.keySet().forEach(name -> persisted.put(name, Group.empty(name)));
    appliedGroups(cluster, runtime, dataGroup)
        .groups()
        .forEach(group -> persisted.put(group.name(), group));
    persisted.values().removeIf(group -> !isVisible(cluster, group));
    return combine(runtime, persisted.values(), classic).stream()
        .filter(group -> !group.isAbsent() && group.persisted().isListed())
        .toList();
  }

  /**
   * A group has members, but no stored owner, during its first rebalance. It is then visible only
   * with a role or a grant with a matching pattern.
   */
  private boolean isVisible(ServingCluster cluster, Group group) {
    AuthorizationContext authorization = describeResolver.authorization();
    return new GroupAuthorization(
            authorization, cluster, group.name(), () -> Optional.of(group.owner()))
        .isAllowed();
  }

  private static GroupView appliedGroups(
      ServingCluster cluster, CoordinatorRuntime runtime, int dataGroup) {
    return LeaderRetry.call(
        cluster, () -> runtime.groups().orElseThrow(() -> DataGroup.noLeader(dataGroup)));
  }

  /** Adds the state that only the coordinator's memory has. */
  private static List<CoordinatedGroup> combine(
      CoordinatorRuntime runtime,
      Collection<Group> groups,
      Map<String, ClassicDescription> classic) {
    List<String> names = groups.stream().map(Group::name).toList();
    Map<String, ConsumerDescription> consumer =
        runtime
            .decide(context -> context.coordinators().consumer().describe(names, context.topics()))
            .value();
    return groups.stream()
        .map(group -> combine(group, classic.get(group.name()), consumer.get(group.name())))
        .toList();
  }

  private static CoordinatedGroup combine(
      Group persisted,
      @Nullable ClassicDescription classic,
      @Nullable ConsumerDescription consumer) {
    if (consumer != null) {
      return new CoordinatedGroup(
          consumer.group(), Optional.empty(), Optional.of(consumer.phase()));
    }
    boolean isClassic =
        persisted
                .header()
                .map(GroupHeader::protocol)
                .filter(GroupHeader.CLASSIC::equals)
                .isPresent()
            || persisted.header().isEmpty();
    return new CoordinatedGroup(
        persisted, isClassic ? Optional.ofNullable(classic) : Optional.empty(), Optional.empty());
  }

  /**
   * Describes a group. Fails with {@code GROUP_NOT_FOUND} if it has neither members nor persisted
   * state.
   */
  public CoordinatedGroup describe(ServingCluster cluster, String name) {
    GroupAuthorization.of(describeResolver.authorization(), cluster, name).check();
    CoordinatorRuntime runtime = coordinators.runtimeFor(cluster, name);
    ClassicDescription classic =
        runtime.decide(context -> context.classic().describe(name, context.nowMs())).value();
    int dataGroup = GroupCoordinators.dataGroupOf(name, cluster.coordinatorCount());
    Group persisted =
        appliedGroups(cluster, runtime, dataGroup).group(name).orElse(Group.empty(name));
    CoordinatedGroup group = combine(runtime, List.of(persisted), Map.of(name, classic)).getFirst();
    if (group.isAbsent() || !isVisible(cluster, group.persisted())) {
      throw new ServiceException(
          ErrorCode.GROUP_NOT_FOUND, "group " + ServiceError.abbreviate(name) + " does not exist");
    }
    return new CoordinatedGroup(
        redactMembers(cluster, group.persisted()), group.classic(), group.consumer());
  }

  /** Returns the group without the member details that the principal may not see. */
  private Group redactMembers(ServingCluster cluster, Group group) {
    SortedMap<String, Member> members = new TreeMap<>(group.members());
    var authorization = GroupAuthorization.of(describeResolver.authorization(), cluster, group);
    members.replaceAll((_, member) -> authorization.withAuthorizedTopics(member));
    return new Group(group.name(), group.header(), members, group.offsets());
  }

  /** Deletes a group and its committed offsets. Fails if the group has active members. */
  public void delete(ServingCluster cluster, String name) {
    try {
      GroupAuthorization.of(operateResolver.authorization(), cluster, name).check();
    } catch (ServiceException e) {
      throw AuditedOperation.begin(OperationType.GROUP_DELETE, name)
          .in(cluster.name())
          .reject(e.error());
    }
    deleteGroup.delete(Optional.of(cluster.name()), name, Consent.DEFAULT);
  }
}
