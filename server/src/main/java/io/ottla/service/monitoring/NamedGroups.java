package io.ottla.service.monitoring;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.group.model.Group;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Lists consumer groups sorted by name, by default without the implicit groups of standalone
 * consumers. Groups whose coordinator is unavailable are omitted. Stateless.
 */
final class NamedGroups {
  private NamedGroups() {}

  static List<Group> listAll(ServingCluster cluster) {
    return namedGroups(allGroups(cluster));
  }

  /** Also returns the implicit groups that have committed offsets. */
  static List<Group> listWithCommittedConsumers(ServingCluster cluster) {
    return allGroups(cluster)
        .filter(group -> !group.isImplicit() || group.isCommittedConsumer())
        .sorted(Comparator.comparing(Group::name))
        .toList();
  }

  private static Stream<Group> allGroups(ServingCluster cluster) {
    return cluster.dataGroups().stream()
        .flatMap(group -> ServiceResult.of(group::consumerGroups).toOptional().stream())
        .flatMap(List::stream);
  }

  /** Returns only the groups that this process coordinates. */
  static List<Group> listLocal(ServingCluster cluster) {
    return namedGroups(
        cluster.dataGroups().stream()
            .flatMap(group -> group.localLeader().stream())
            .flatMap(leader -> leader.groups().groups().stream()));
  }

  private static List<Group> namedGroups(Stream<Group> groups) {
    return groups
        .filter(group -> !group.isImplicit())
        .sorted(Comparator.comparing(Group::name))
        .toList();
  }
}
