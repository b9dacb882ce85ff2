package io.ottla.service.admin;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.AuthorizedDirectory;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import java.util.List;
import java.util.Optional;

/** Describes topics. Thread-safe. */
public final class DescribeTopics {
  private final Deployment deployment;
  private final AuthorizationContext permit;

  public DescribeTopics(Deployment deployment) {
    this(deployment, AuthorizationContext.UNLIMITED);
  }

  /** Creates the use case for a caller who sees what this permit covers. */
  public DescribeTopics(Deployment deployment, AuthorizationContext permit) {
    this.deployment = deployment;
    this.permit = permit;
  }

  /** Returns every topic of the named cluster, or of all clusters, by cluster and name. */
  public ServiceResult<List<TopicDescription>> all(Optional<String> cluster) {
    if (cluster.isEmpty()) {
      return ServiceResult.ok(
          deployment.onlineClusters().stream()
              .flatMap(one -> TopicDescriptions.all(one, permit).stream())
              .toList());
    }
    Optional<ServiceError> forbidden = permit.checkCluster(cluster.get());
    return forbidden.isPresent()
        ? ServiceResult.rejected(forbidden.get())
        : deployment
            .resolveCluster(cluster)
            .then(one -> ServiceResult.ok(TopicDescriptions.all(one, permit)));
  }

  /** Returns one topic, from the named cluster or from the only cluster that has it. */
  public ServiceResult<TopicDescription> one(Optional<String> cluster, String name) {
    return new AuthorizedDirectory(deployment, permit)
        .topic(cluster, name)
        .then(found -> deployment.resolveTopic(Optional.of(found.cluster().name()), name))
        .then(found -> ServiceResult.ok(TopicDescriptions.of(found.cluster(), found.topic())));
  }
}
