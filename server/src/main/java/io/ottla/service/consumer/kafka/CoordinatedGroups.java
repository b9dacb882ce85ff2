package io.ottla.service.consumer.kafka;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.DeleteGroup;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.classic.ClassicDescription;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupView;
import io.ottla.state.group.model.Member;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Lists, describes and deletes the groups of one coordinator, whatever their protocol is. */
public final class CoordinatedGroups {
  private final TopicDirectory described;
  private final TopicDirectory operated;
  private final GroupCoordinators coordinators;
  private final DeleteGroup delete;

  /**
   * Creates the use case.
   *
   * @param described the directory as the caller may see it
   * @param operated the directory as the caller may change it
   */
  public CoordinatedGroups(
      TopicDirectory described, TopicDirectory operated, GroupCoordinators coordinators) {
    this.described = described;
    this.operated = operated;
    this.coordinators = coordinators;
    this.delete = new DeleteGroup(operated, coordinators);
  }

  /**
   * Returns the groups of a data group's coordinator by name, without inactive consumers that were
   * created without a group.
   */
  public ServiceResult<List<CoordinatedGroup>> list(ServingCluster cluster, int dataGroup) {
    CoordinatorRuntime runner = coordinators.of(cluster, cluster.dataGroup(dataGroup));
    return runner
        .decide(s -> s.classic().describeAll(s.nowMs()))
        .then(granted -> ServiceResult.ok(list(cluster, runner, granted.value())));
  }

  private List<CoordinatedGroup> list(
      ServingCluster cluster,
      CoordinatorRuntime runner,
      SortedMap<String, ClassicDescription> classic) {
    SortedMap<String, CoordinatedGroup> all = new TreeMap<>();
    classic.forEach(
        (name, one) -> all.put(name, new CoordinatedGroup(Group.empty(name), Optional.of(one))));
    runner
        .groups()
        .map(GroupView::groups)
        .orElse(List.of())
        .forEach(group -> all.put(group.name(), of(group, classic.get(group.name()))));
    AuthorizationContext permit = described.authorization();
    return all.values().stream()
        .filter(group -> !group.isAbsent())
        .filter(group -> permit.allowsGroup(cluster.name(), group.recorded().name()))
        .filter(one -> !one.recorded().isImplicit() || one.recorded().hasActiveMembers())
        .toList();
  }

  private static CoordinatedGroup of(Group recorded, @Nullable ClassicDescription classic) {
    boolean isClassic =
        recorded.header().map(GroupHeader::protocol).filter(GroupHeader.CLASSIC::equals).isPresent()
            || recorded.header().isEmpty();
    return new CoordinatedGroup(
        recorded, isClassic ? Optional.ofNullable(classic) : Optional.empty());
  }

  /** Returns one group. */
  public ServiceResult<CoordinatedGroup> describe(ServingCluster cluster, String name) {
    Optional<ServiceError> forbidden = described.authorization().checkGroup(cluster.name(), name);
    if (forbidden.isPresent()) {
      return ServiceResult.rejected(forbidden.get());
    }
    CoordinatorRuntime runner = coordinators.of(cluster, name);
    return runner
        .decide(s -> s.classic().describe(name, s.nowMs()))
        .then(
            granted -> {
              Group recorded =
                  runner.groups().flatMap(view -> view.group(name)).orElse(Group.empty(name));
              CoordinatedGroup group = of(shown(cluster, recorded), granted.value());
              return group.isAbsent()
                  ? ServiceResult.rejected(
                      ErrorCode.GROUP_NOT_FOUND,
                      "there is no group " + ServiceError.abbreviate(name))
                  : ServiceResult.ok(group);
            });
  }

  /** Returns the group with its members as the caller may see them. */
  private Group shown(ServingCluster cluster, Group group) {
    SortedMap<String, Member> members = new TreeMap<>(group.members());
    members.replaceAll(
        (_, member) ->
            described.authorization().withAuthorizedTopics(cluster.name(), group.name(), member));
    return new Group(group.name(), group.header(), members, group.offsets());
  }

  /** Deletes a group without active members, with its commits. */
  public ServiceResult<Done> delete(ServingCluster cluster, String name) {
    Optional<ServiceError> forbidden = operated.authorization().checkGroup(cluster.name(), name);
    return forbidden.isPresent()
        ? ServiceResult.rejected(forbidden.get())
        : delete.delete(Optional.of(cluster.name()), name);
  }
}
