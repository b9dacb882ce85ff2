package io.ottla.service.admin;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.OfflineCluster;
import io.ottla.cluster.runtime.QuarantineListing;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Describes clusters. Thread-safe. */
public final class DescribeClusters {
  private final Deployment deployment;
  private final AuthorizationContext authorization;

  /** Creates a service that describes only the resources that the principal is authorized for. */
  public DescribeClusters(Deployment deployment, AuthorizationContext authorization) {
    this.deployment = deployment;
    this.authorization = authorization;
  }

  /** Describes all authorized clusters, without their topics. */
  public List<ClusterDescription> describeAll() {
    return deployment.onlineClusters().stream()
        .filter(cluster -> authorization.allowsCluster(cluster.name()))
        .map(ClusterDescriptions::of)
        .toList();
  }

  /**
   * Returns the clusters that exist on disk but are offline. The list is empty unless the principal
   * is authorized for all resources.
   */
  public List<OfflineCluster> offlineClusters() {
    return authorization.isUnlimited() ? deployment.offlineClusters() : List.of();
  }

  /** Describes a cluster with its topics and quarantined directories. */
  public ClusterDescription describe(String name) {
    return describe(
        name,
        cluster -> ClusterDescriptions.withTopics(cluster, quarantined(cluster), authorization));
  }

  /**
   * Describes a cluster with its quarantined directories but without its topics, of which there may
   * be thousands.
   */
  public ClusterDescription summarize(String name) {
    return describe(name, cluster -> ClusterDescriptions.summary(cluster, quarantined(cluster)));
  }

  private QuarantineListing quarantined(Cluster cluster) {
    return QuarantineListing.of(cluster, deployment.nodes());
  }

  private ClusterDescription describe(
      String name, Function<Cluster, ClusterDescription> describer) {
    Optional<ServiceError> authorizationError =
        ServiceResult.errorOf(() -> authorization.checkCluster(name));
    if (authorizationError.isPresent()) {
      throw authorizationError.get().exception();
    }
    Cluster cluster = deployment.resolveCluster(Optional.of(name));
    return describer.apply(cluster);
  }
}
