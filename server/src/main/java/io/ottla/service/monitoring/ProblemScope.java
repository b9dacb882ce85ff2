package io.ottla.service.monitoring;

import io.ottla.service.monitoring.HealthProblem.Resource;
import io.ottla.service.monitoring.HealthProblem.ResourceType;
import java.util.Optional;

/**
 * Selects the resources to check. An empty component selects everything. Immutable.
 *
 * @param cluster omits the resources of other clusters, but not the deployment and its nodes, on
 *     which every cluster depends
 */
public record ProblemScope(
    Optional<String> cluster, Optional<ResourceType> type, Optional<String> name) {
  public static final ProblemScope ALL =
      new ProblemScope(Optional.empty(), Optional.empty(), Optional.empty());

  /** Returns whether any resource of this type in this cluster can be selected. */
  boolean covers(ResourceType candidateType, String candidateCluster) {
    return type.orElse(candidateType) == candidateType
        && cluster.orElse(candidateCluster).equals(candidateCluster);
  }

  boolean includes(Resource resource) {
    return covers(resource.type(), resource.cluster().or(() -> cluster).orElse(""))
        && name.orElse(resource.name()).equals(resource.name());
  }
}
