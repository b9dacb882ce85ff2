package io.ottla.service.coordinator;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import java.util.Collection;
import java.util.List;
import java.util.UUID;

/**
 * Detects that a topic or cluster was deleted during a read. A topic that is recreated with the
 * same name counts as a different topic. Stateless.
 */
public final class DeletionChecks {
  private DeletionChecks() {}

  /** Throws {@link ServingCluster#removedError} if the cluster was deleted or replaced. */
  public static void checkCluster(TopicResolver resolver, ServingCluster cluster) {
    if (!resolver.serves(cluster)) {
      throw ServingCluster.removedError().exception();
    }
  }

  /**
   * Throws {@code TOPIC_NOT_FOUND} if the topic with this id was deleted. Passes if the metadata
   * may be stale.
   */
  public static void checkTopic(ServingCluster cluster, UUID id, String name) {
    if (cluster.view().topic(id).isPresent()) {
      return;
    }
    boolean isViewCurrent = cluster.isViewCurrent();
    if (isViewCurrent && cluster.view().topic(id).isEmpty()) {
      throw topicDeleted(cluster, name).exception();
    }
  }

  /**
   * Throws {@code TOPIC_NOT_FOUND} if all of these topics were deleted. Passes if {@code names} is
   * empty or the metadata may be stale.
   */
  public static void checkAnyTopicExists(ServingCluster cluster, Collection<String> names) {
    boolean isViewCurrent = cluster.isViewCurrent();
    List<String> missing =
        names.stream().filter(name -> cluster.view().topic(name).isEmpty()).toList();
    if (isViewCurrent && !missing.isEmpty() && missing.size() == names.size()) {
      throw topicDeleted(cluster, missing.getFirst()).exception();
    }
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
