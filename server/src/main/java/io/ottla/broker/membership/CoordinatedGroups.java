package io.ottla.broker.membership;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Done;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.consumer.DeleteGroup;
import io.ottla.broker.coordinate.CoordinatorRunner;
import io.ottla.broker.coordinate.GroupCoordinators;
import io.ottla.broker.serve.Permit;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.groups.classic.ClassicDescription;
import io.ottla.groups.state.Group;
import io.ottla.groups.state.GroupHeader;
import io.ottla.groups.state.GroupView;
import io.ottla.groups.state.Member;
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
  public Answer<List<CoordinatedGroup>> list(ServingCluster cluster, int dataGroup) {
    CoordinatorRunner runner = coordinators.of(cluster, cluster.dataGroup(dataGroup));
    return runner
        .decide(s -> s.classic().describeAll(s.nowMs()))
        .then(granted -> Answer.ok(list(cluster, runner, granted.value())));
  }

  private List<CoordinatedGroup> list(
      ServingCluster cluster,
      CoordinatorRunner runner,
      SortedMap<String, ClassicDescription> classic) {
    SortedMap<String, CoordinatedGroup> all = new TreeMap<>();
    classic.forEach(
        (name, one) -> all.put(name, new CoordinatedGroup(Group.empty(name), Optional.of(one))));
    runner
        .groups()
        .map(GroupView::groups)
        .orElse(List.of())
        .forEach(group -> all.put(group.name(), of(group, classic.get(group.name()))));
    Permit permit = described.permit();
    return all.values().stream()
        .filter(group -> !group.isAbsent())
        .filter(group -> permit.coversGroup(cluster.name(), group.recorded().name()))
        .filter(one -> !one.recorded().isOfOneAlone() || one.recorded().hasActiveMembers())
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
  public Answer<CoordinatedGroup> describe(ServingCluster cluster, String name) {
    Optional<Refusal> forbidden = described.permit().refusalOfGroup(cluster.name(), name);
    if (forbidden.isPresent()) {
      return Answer.refused(forbidden.get());
    }
    CoordinatorRunner runner = coordinators.of(cluster, name);
    return runner
        .decide(s -> s.classic().describe(name, s.nowMs()))
        .then(
            granted -> {
              Group recorded =
                  runner.groups().flatMap(view -> view.group(name)).orElse(Group.empty(name));
              CoordinatedGroup group = of(shown(cluster, recorded), granted.value());
              return group.isAbsent()
                  ? Answer.refused(
                      RefusalCode.GROUP_NOT_FOUND, "there is no group " + Refusal.repeated(name))
                  : Answer.ok(group);
            });
  }

  /** Returns the group with its members as the caller may see them. */
  private Group shown(ServingCluster cluster, Group group) {
    SortedMap<String, Member> members = new TreeMap<>(group.members());
    members.replaceAll(
        (_, member) -> described.permit().shown(cluster.name(), group.name(), member));
    return new Group(group.name(), group.header(), members, group.offsets());
  }

  /** Deletes a group without active members, with its commits. */
  public Answer<Done> delete(ServingCluster cluster, String name) {
    Optional<Refusal> forbidden = operated.permit().refusalOfGroup(cluster.name(), name);
    return forbidden.isPresent()
        ? Answer.refused(forbidden.get())
        : delete.delete(Optional.of(cluster.name()), name);
  }
}
