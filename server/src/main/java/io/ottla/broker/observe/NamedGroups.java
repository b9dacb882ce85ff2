package io.ottla.broker.observe;

import io.ottla.broker.serve.DataGroup;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.store.LedReplica;
import io.ottla.groups.state.Group;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Lists the consumer groups whose lags are watched. Stateless. */
final class NamedGroups {
  private NamedGroups() {}

  /**
   * Returns the groups of a cluster whose coordinator has a leader here, by name. The groups of
   * consumers that named none are left out, as there may be thousands.
   */
  static List<Group> of(ServingCluster cluster) {
    List<Group> named = new ArrayList<>();
    for (DataGroup dataGroup : cluster.dataGroups()) {
      Optional<LedReplica> coordinator = dataGroup.ledHere();
      if (coordinator.isPresent()) {
        coordinator.get().groups().groups().stream()
            .filter(group -> !group.isOfOneAlone())
            .forEach(named::add);
      }
    }
    named.sort(Comparator.comparing(Group::name));
    return named;
  }
}
