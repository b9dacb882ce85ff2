package io.ottla.service.admin;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.AuthorizedTopicResolver;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import java.util.List;
import java.util.Optional;

/** Describes topics. Thread-safe. */
public final class DescribeTopics {
  private final Deployment deployment;
  private final AuthorizationContext authorization;

  /** Creates a service that describes only the topics that the principal is authorized for. */
  public DescribeTopics(Deployment deployment, AuthorizationContext authorization) {
    this.deployment = deployment;
    this.authorization = authorization;
  }

  /**
   * Describes the authorized topics of the named cluster, or of all clusters if none is named. The
   * result is ordered by cluster and topic name.
   */
  public ServiceResult<List<TopicDescription>> describeAll(Optional<String> clusterName) {
    if (clusterName.isEmpty()) {
      return ServiceResult.ok(
          deployment.onlineClusters().stream()
              .flatMap(cluster -> TopicDescriptions.describeAll(cluster, authorization).stream())
              .toList());
    }
    Optional<ServiceError> authorizationError = authorization.checkCluster(clusterName.get());
    return authorizationError.isPresent()
        ? ServiceResult.rejected(authorizationError.get())
        : deployment
            .resolveCluster(clusterName)
            .then(
                cluster -> ServiceResult.ok(TopicDescriptions.describeAll(cluster, authorization)));
  }

  /** Describes a topic. If no cluster is named, the topic must exist in exactly one cluster. */
  public ServiceResult<TopicDescription> describe(Optional<String> clusterName, String name) {
    return new AuthorizedTopicResolver(deployment, authorization)
        .topic(clusterName, name)
        .then(resolved -> deployment.resolveTopic(Optional.of(resolved.cluster().name()), name))
        .then(
            resolved ->
                ServiceResult.ok(
                    TopicDescriptions.of(resolved.cluster(), resolved.topic(), authorization)));
  }
}
