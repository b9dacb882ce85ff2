package io.ottla.service.admin;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.OfflineCluster;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Describes clusters. Thread-safe. */
public final class DescribeClusters {
  private final Deployment deployment;
  private final AuthorizationContext permit;

  public DescribeClusters(Deployment deployment) {
    this(deployment, AuthorizationContext.UNLIMITED);
  }

  /** Creates the use case for a caller who sees what this permit covers. */
  public DescribeClusters(Deployment deployment, AuthorizationContext permit) {
    this.deployment = deployment;
    this.permit = permit;
  }

  /** Returns all clusters, without their topics. */
  public List<ClusterDescription> all() {
    return deployment.onlineClusters().stream()
        .filter(cluster -> permit.allowsCluster(cluster.name()))
        .map(ClusterDescriptions::of)
        .toList();
  }

  /** Returns the clusters that lie in the data directories and are not served. */
  public List<OfflineCluster> notServed() {
    return permit.isUnlimited() ? deployment.offlineClusters() : List.of();
  }

  /** Returns one cluster, with its topics and the directories that were set aside. */
  public ServiceResult<ClusterDescription> one(String name) {
    return one(name, cluster -> ClusterDescriptions.whole(cluster, permit));
  }

  /** Returns the same without the topics, of which there may be thousands. */
  public ServiceResult<ClusterDescription> outline(String name) {
    return one(name, ClusterDescriptions::outline);
  }

  private ServiceResult<ClusterDescription> one(
      String name, Function<Cluster, ClusterDescription> describe) {
    Optional<ServiceError> forbidden = permit.checkCluster(name);
    return forbidden.isPresent()
        ? ServiceResult.rejected(forbidden.get())
        : deployment
            .resolveCluster(Optional.of(name))
            .then(cluster -> ServiceResult.ok(describe.apply(cluster)));
  }
}
