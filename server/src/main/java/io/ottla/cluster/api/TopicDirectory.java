package io.ottla.cluster.api;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.Topic;
import java.util.List;
import java.util.Optional;

/** Finds clusters and topics by the names that callers use. Thread-safe. */
public interface TopicDirectory {
  /** A topic and the cluster that has it. */
  record TopicRef(ServingCluster cluster, Topic topic) {}

  /**
   * Returns the cluster of this name, or the only cluster if no name is given. The refusals are
   * {@code CLUSTER_NOT_FOUND}, {@code CLUSTER_REQUIRED} with {@code candidates}, and {@code
   * CLUSTER_DAMAGED}.
   */
  ServiceResult<ServingCluster> cluster(Optional<String> cluster);

  /**
   * Returns the topic from the named cluster, or from the only cluster that has it. The refusal is
   * {@code TOPIC_NOT_FOUND} only if this is certain.
   */
  ServiceResult<TopicRef> topic(Optional<String> cluster, String topic);

  /**
   * Returns the cluster that created this consumer or producer id. The cluster's number is the id
   * divided by 2^32.
   */
  Optional<ServingCluster> clusterOfId(long id);

  /** Returns all clusters, in the order of their numbers. */
  List<ServingCluster> clusters();

  /** Notes each change of the clusters, so that timers which follow them can sleep otherwise. */
  default IdleTracker activity() {
    return IdleTracker.ALWAYS_ACTIVE;
  }

  /**
   * Waits until it is proven that this process does not lack the named cluster, or any. False if
   * that takes seconds.
   */
  default boolean provesClusters(Optional<String> name) {
    return true;
  }

  /** The other nodes of the deployment. */
  default PeerQueries otherNodes() {
    return PeerQueries.NONE;
  }

  /** The rights with which this directory is searched. */
  default AuthorizationContext permit() {
    return AuthorizationContext.UNLIMITED;
  }

  /**
   * Finds a topic like {@link #topic}, if the caller may use it in this consumer group.
   *
   * @param group empty for a consumer that names none
   */
  default ServiceResult<TopicRef> topicIn(
      Optional<String> cluster, String topic, Optional<String> group) {
    return topic(cluster, topic)
        .then(
            found ->
                permit()
                    .refusalOfTopic(found.cluster().name(), topic, group)
                    .<ServiceResult<TopicRef>>map(ServiceResult::rejected)
                    .orElseGet(() -> ServiceResult.ok(found)));
  }

  /** Returns whether this cluster is still served and not deleted. */
  default boolean serves(ServingCluster cluster) {
    return clusters().stream().anyMatch(one -> one.id().equals(cluster.id()));
  }
}
