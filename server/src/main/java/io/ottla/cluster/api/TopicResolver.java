package io.ottla.cluster.api;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicClaims;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Resolves the cluster and topic names in client requests. {@link Precedence} and {@link
 * TopicClaims} define what an omitted cluster name means. Thread-safe.
 */
public interface TopicResolver {
  /** A topic and the cluster that it belongs to. */
  record TopicRef(ServingCluster cluster, Topic topic) {}

  /**
   * Returns the named cluster, or the default cluster if no name is given. Fails with {@code
   * CLUSTER_NOT_FOUND}, {@code CLUSTER_REQUIRED} (which lists the {@code candidates}) or {@code
   * CLUSTER_DAMAGED}.
   */
  ServingCluster cluster(Optional<String> cluster);

  /**
   * Looks up a topic in the named cluster or, if no name is given, in the one that its name means.
   * Fails with {@code TOPIC_NOT_FOUND} only if the topic definitely does not exist.
   */
  TopicRef topic(Optional<String> cluster, String topic);

  /**
   * Like {@link #topic} without a cluster name, but searches only the clusters whose names match.
   */
  TopicRef topicAmong(Predicate<String> clusterFilter, String topic);

  /**
   * Returns the cluster that issued a consumer or producer id, or empty if it does not exist. The
   * upper 32 bits of the id are the cluster number.
   */
  Optional<ServingCluster> clusterForClientId(long id);

  /** Returns all clusters, ordered by cluster number. */
  List<ServingCluster> clusters();

  /**
   * Returns the tracker that records activity in the clusters, so that timers can sleep while idle.
   */
  default IdleTracker idleTracker() {
    return IdleTracker.ALWAYS_ACTIVE;
  }

  /**
   * Returns a child of {@link #idleTracker} that records only changes of clusters, brokers, leaders
   * and metadata.
   */
  default IdleTracker controlPlaneTracker() {
    return IdleTracker.ALWAYS_ACTIVE;
  }

  /**
   * Blocks until it is confirmed that this process is not missing an existing cluster.
   *
   * @param name the cluster to check, or empty to check all
   * @throws ServiceException {@code NOT_READY} with the cause if this could not be confirmed within
   *     a few seconds
   */
  default void confirmClusters(Optional<String> name) {}

  /** Returns the interface for querying the other nodes of the deployment. */
  default PeerQueries peerQueries() {
    return PeerQueries.NONE;
  }

  /** Returns the authorization context that applies to lookups in this resolver. */
  default AuthorizationContext authorization() {
    return AuthorizationContext.UNLIMITED;
  }

  /**
   * Checks the topic names of a request whose cluster follows from something else, such as its
   * queue or its first topic. Missing and unauthorized topics are left to the caller.
   *
   * @param named the cluster that the request names; if there is one, nothing is checked
   * @throws ServiceException {@code CLUSTER_REQUIRED} if a publish without a cluster name would use
   *     another cluster's topic, or the error of that publish if it would find none
   */
  default void requireSameTopics(
      Optional<String> named, ServingCluster cluster, Stream<String> topics) {
    if (named.isPresent()) {
      return;
    }
    for (String name : topics.distinct().toList()) {
      if (!authorization().allowsTopic(cluster.name(), name)) {
        continue;
      }
      if (!cluster.canResolve(view -> view.topic(name).isPresent())) {
        throw cluster.staleViewError().exception();
      }
      ServingCluster meant =
          cluster.view().topic(name).isPresent() ? topic(named, name).cluster() : cluster;
      if (!meant.id().equals(cluster.id())) {
        String detail =
            "this request would use topic %s of cluster %s, but a publish that of %s: specify the cluster"
                .formatted(name, cluster.name(), meant.name());
        throw ServiceError.of(ErrorCode.CLUSTER_REQUIRED, detail)
            .inField("cluster")
            .with(new ErrorDetail.Candidates(List.of(cluster.name(), meant.name())))
            .exception();
      }
    }
  }

  /** Returns whether the cluster is still being served and has not been deleted. */
  default boolean serves(ServingCluster cluster) {
    return clusters().stream().anyMatch(candidate -> candidate.id().equals(cluster.id()));
  }
}
