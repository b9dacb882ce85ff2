package io.ottla.service.coordinator;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Tells readers that their topic or cluster was deleted. A topic that is created again under the
 * same name is a different topic. Stateless.
 */
public final class DeletionChecks {
  private DeletionChecks() {}

  /** Returns a refusal if the cluster was deleted. */
  public static Optional<ServiceError> cluster(TopicDirectory directory, ServingCluster cluster) {
    return directory.serves(cluster)
        ? Optional.empty()
        : Optional.of(
            ServiceError.of(
                    ErrorCode.CLUSTER_NOT_FOUND, "cluster " + cluster.name() + " was deleted")
                .inField("cluster"));
  }

  /** Returns a refusal if the topic with this id was certainly deleted. */
  public static Optional<ServiceError> topic(ServingCluster cluster, UUID id, String name) {
    if (cluster.view().topic(id).isPresent()) {
      return Optional.empty();
    }
    boolean certain = cluster.isViewCurrent();
    return certain && cluster.view().topic(id).isEmpty()
        ? Optional.of(refusal(cluster, name))
        : Optional.empty();
  }

  /** Returns a refusal if certainly none of these topics exists. */
  public static Optional<ServiceError> allOf(ServingCluster cluster, Collection<String> names) {
    boolean certain = cluster.isViewCurrent();
    List<String> gone =
        names.stream().filter(name -> cluster.view().topic(name).isEmpty()).toList();
    return certain && !gone.isEmpty() && gone.size() == names.size()
        ? Optional.of(refusal(cluster, gone.getFirst()))
        : Optional.empty();
  }

  private static ServiceError refusal(ServingCluster cluster, String name) {
    boolean isMadeAgain = cluster.view().topic(name).isPresent();
    return ServiceError.of(
            ErrorCode.TOPIC_NOT_FOUND,
            isMadeAgain
                ? "topic %s was deleted and made again: a new request reads the new one"
                    .formatted(name)
                : "topic %s was deleted".formatted(name))
        .inField("topic");
  }
}
