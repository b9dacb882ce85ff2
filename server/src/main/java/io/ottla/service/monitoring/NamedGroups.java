package io.ottla.service.monitoring;

import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.partition.LeaderReplica;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Finds the consumer groups that have names, in the order of the names. Those without a coordinator
 * are left out. Stateless.
 */
final class NamedGroups {
  private NamedGroups() {}

  static List<Group> of(ServingCluster cluster) {
    return named(
        cluster.dataGroups().stream()
            .flatMap(group -> group.queryLeader(new LeaderQuery.ConsumerGroups()).stream()));
  }

  /** Returns only the groups that this process coordinates. */
  static List<Group> ledHere(ServingCluster cluster) {
    return named(
        cluster.dataGroups().stream()
            .flatMap(group -> group.localLeader().stream())
            .map(LeaderReplica::groups));
  }

  private static List<Group> named(Stream<GroupTable> tables) {
    return tables
        .flatMap(table -> table.groups().stream())
        .filter(group -> !group.isImplicit())
        .sorted(Comparator.comparing(Group::name))
        .toList();
  }
}
