package io.ottla.service.admin;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.OfflineCluster;
import io.ottla.cluster.runtime.QuarantineListing;
import io.ottla.cluster.runtime.cluster.Cluster;
import java.util.List;
import java.util.Optional;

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
    Cluster cluster = resolve(name);
    return ClusterDescriptions.withTopics(cluster, quarantined(cluster), authorization);
  }

  /**
   * Describes a cluster with its quarantined directories but without its topics, of which there may
   * be thousands.
   */
  public ClusterDescription summarize(String name) {
    Cluster cluster = resolve(name);
    return ClusterDescriptions.summary(cluster, quarantined(cluster));
  }

  private QuarantineListing quarantined(Cluster cluster) {
    return QuarantineListing.of(cluster, deployment.nodes());
  }

  private Cluster resolve(String name) {
    authorization.checkCluster(name);
    return deployment.resolveCluster(Optional.of(name));
  }
}
