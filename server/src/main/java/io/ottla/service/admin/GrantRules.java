package io.ottla.service.admin;

import static java.util.stream.Collectors.joining;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Grant;
import io.ottla.security.authorization.Permissions;
import io.ottla.state.metadata.ClusterView;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Detects grants that are well-formed, but would allow nothing on this server. Stateless. */
public final class GrantRules {
  private GrantRules() {}

  /**
   * Fails if a grant names an unknown filter, or a queue in place of a topic. A grant may name a
   * topic that does not exist yet.
   */
  public static void validate(
      Permissions permissions, Set<String> filterNames, List<? extends ServingCluster> clusters) {
    for (String name : permissions.filterNames()) {
      if (!filterNames.contains(name)) {
        throw invalid("filter " + name + " is not in this server's filters setting");
      }
    }
    for (Grant grant : permissions.grants()) {
      Optional<String> problem = namesQueue(grant, clusters);
      if (problem.isPresent()) {
        throw invalid(problem.get());
      }
    }
  }

  private static Optional<String> namesQueue(Grant grant, List<? extends ServingCluster> clusters) {
    String name = grant.topic().text();
    List<ClusterView> views =
        clusters.stream()
            .filter(cluster -> grant.cluster().matches(cluster.name()))
            .map(ServingCluster::view)
            .toList();
    if (grant.action() == Action.REGISTER
        || views.stream().anyMatch(view -> view.topic(name).isPresent())) {
      return Optional.empty();
    }
    return views.stream()
        .flatMap(view -> view.queue(name).stream())
        .findFirst()
        .map(queue ->
            "%s names a queue, but a grant names a topic. The queue's workers need %s"
                .formatted(
                    grant,
                    queue.topics().stream()
                        .map(topic -> "consume:" + topic + "@" + name)
                        .collect(joining(" and "))));
  }

  private static ServiceException invalid(String detail) {
    return ServiceException.invalid("grants", detail);
  }
}
