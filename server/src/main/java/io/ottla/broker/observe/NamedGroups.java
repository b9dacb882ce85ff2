package io.ottla.broker.observe;

import io.ottla.broker.serve.LeaderQuestion;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.store.LedReplica;
import io.ottla.groups.state.Group;
import io.ottla.groups.state.GroupTable;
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
            .flatMap(group -> group.ask(new LeaderQuestion.ConsumerGroups()).stream()));
  }

  /** Returns only the groups that this process coordinates. */
  static List<Group> ledHere(ServingCluster cluster) {
    return named(
        cluster.dataGroups().stream()
            .flatMap(group -> group.ledHere().stream())
            .map(LedReplica::groups));
  }

  private static List<Group> named(Stream<GroupTable> tables) {
    return tables
        .flatMap(table -> table.groups().stream())
        .filter(group -> !group.isOfOneAlone())
        .sorted(Comparator.comparing(Group::name))
        .toList();
  }
}
