package io.ottla.service.coordinator;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Detects that a topic or cluster was deleted during a read. A topic that is recreated with the
 * same name counts as a different topic. Stateless.
 */
public final class DeletionChecks {
  private DeletionChecks() {}

  /** Returns an error if the cluster was deleted. */
  public static Optional<ServiceError> checkCluster(
      TopicResolver resolver, ServingCluster cluster) {
    return resolver.serves(cluster)
        ? Optional.empty()
        : Optional.of(
            ServiceError.of(
                    ErrorCode.CLUSTER_NOT_FOUND, "cluster " + cluster.name() + " was deleted")
                .inField("cluster"));
  }

  /**
   * Returns an error if the topic with this id was deleted. Returns empty if the metadata may be
   * stale.
   */
  public static Optional<ServiceError> checkTopic(ServingCluster cluster, UUID id, String name) {
    if (cluster.view().topic(id).isPresent()) {
      return Optional.empty();
    }
    boolean isViewCurrent = cluster.isViewCurrent();
    return isViewCurrent && cluster.view().topic(id).isEmpty()
        ? Optional.of(topicDeleted(cluster, name))
        : Optional.empty();
  }

  /**
   * Returns an error if all of these topics were deleted. Returns empty if {@code names} is empty
   * or the metadata may be stale.
   */
  public static Optional<ServiceError> checkAnyTopicExists(
      ServingCluster cluster, Collection<String> names) {
    boolean isViewCurrent = cluster.isViewCurrent();
    List<String> missing =
        names.stream().filter(name -> cluster.view().topic(name).isEmpty()).toList();
    return isViewCurrent && !missing.isEmpty() && missing.size() == names.size()
        ? Optional.of(topicDeleted(cluster, missing.getFirst()))
        : Optional.empty();
  }

  private static ServiceError topicDeleted(ServingCluster cluster, String name) {
    boolean isRecreated = cluster.view().topic(name).isPresent();
    return ServiceError.of(
            ErrorCode.TOPIC_NOT_FOUND,
            isRecreated
                ? ("topic %s was deleted and recreated: send a new request to read the new"
                        + " topic")
                    .formatted(name)
                : "topic %s was deleted".formatted(name))
        .inField("topic");
  }
}
