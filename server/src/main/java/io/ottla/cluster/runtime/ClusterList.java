package io.ottla.cluster.runtime;

import io.ottla.cluster.directory.layout.LogDirectories;
import io.ottla.cluster.listener.KafkaAddress;
import io.ottla.cluster.listener.PortAllocator;
import io.ottla.cluster.listener.PortAllocator.ClusterPorts;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Snapshot of the clusters in this process, used to resolve the cluster and topic names in
 * requests. Immutable.
 *
 * @param clusters the online clusters, ordered by cluster number
 * @param offlineClusters the clusters that exist in the data directories but are offline
 */
record ClusterList(List<Cluster> clusters, List<OfflineCluster> offlineClusters) {
  /** Returns the online cluster with this name. */
  Optional<Cluster> find(String name) {
    return clusters.stream().filter(cluster -> cluster.name().equals(name)).findFirst();
  }

  /** Returns the offline cluster with this name, ignoring unlisted copies. */
  Optional<OfflineCluster> findOffline(String name) {
    return offlineClusters.stream()
        .filter(
            other ->
                other.state() != OfflineCluster.OfflineState.UNLISTED
                    && other.displayName().equals(name))
        .findFirst();
  }

  /** Returns the online cluster with this id. */
  Optional<Cluster> find(UUID id) {
    return clusters.stream().filter(cluster -> cluster.id().equals(id)).findFirst();
  }

  /**
   * Returns a {@link PortAllocator} for selecting or validating the Kafka ports of a new or
   * existing cluster.
   *
   * @param node the number of this node; empty in a single-node deployment
   */
  PortAllocator portAllocator(
      String name, int brokerCount, KafkaAddress address, Optional<Integer> node) {
    return new PortAllocator(
        address,
        brokerCount,
        node.map(List::of).orElseGet(() -> IntStream.rangeClosed(1, brokerCount).boxed().toList()),
        find(name).map(cluster -> cluster.locator().ports().boundPorts()).orElse(List.of()),
        clusters.stream()
            .filter(other -> !other.name().equals(name))
            .map(
                other ->
                    new ClusterPorts(
                        other.name(),
                        node.isPresent() ? brokerCount : other.brokers().size(),
                        other.locator().ports()))
            .toList());
  }

  /** Returns an error if the log directory equals or overlaps that of an existing cluster. */
  Optional<ServiceError> checkDirectoryUnused(String logDirectory) {
    for (OfflineCluster other : offlineClusters) {
      if (LogDirectories.overlap(other.logDirectory(), logDirectory)) {
        return Optional.of(
            ServiceError.of(
                    ErrorCode.LOG_DIRECTORY_IN_USE,
                    "log_directory "
                        + ServiceError.abbreviate(logDirectory)
                        + " overlaps the directory of an offline cluster: "
                        + other.reason())
                .inField("log_directory"));
      }
    }
    return checkNoOverlap(logDirectory, clusters.stream().map(Cluster::identity));
  }

  /** Returns an error if the directory is, contains or is inside that of one of the clusters. */
  static Optional<ServiceError> checkNoOverlap(
      String logDirectory, Stream<ClusterIdentity> others) {
    return others
        .filter(other -> LogDirectories.overlap(other.logDirectory(), logDirectory))
        .findFirst()
        .map(
            other ->
                ServiceError.of(
                        ErrorCode.LOG_DIRECTORY_IN_USE,
                        "log_directory "
                            + ServiceError.abbreviate(logDirectory)
                            + " overlaps the directory of cluster "
                            + other.name())
                    .inField("log_directory"));
  }

  static ServiceError offlineError(OfflineCluster cluster) {
    return ServiceError.of(
            ErrorCode.CLUSTER_DAMAGED,
            "cluster " + cluster.displayName() + " is offline: " + cluster.reason())
        .inField("cluster");
  }

  static <T> ServiceResult<T> notFound(String name) {
    return ServiceResult.rejected(
        ServiceError.of(
                ErrorCode.CLUSTER_NOT_FOUND,
                "cluster " + ServiceError.abbreviate(name) + " does not exist")
            .inField("cluster"));
  }

  /** Returns the cluster with this name or, if the name is empty, the only cluster. */
  ServiceResult<Cluster> resolveCluster(Optional<String> name) {
    if (name.isPresent()) {
      return find(name.get()).map(ServiceResult::ok).orElseGet(() -> offlineOrNotFound(name.get()));
    }
    List<OfflineCluster> damaged = damaged();
    if (clusters.isEmpty() && damaged.isEmpty()) {
      return ServiceResult.rejected(
          ErrorCode.CLUSTER_NOT_FOUND,
          "no cluster exists yet: create one with POST /topic or POST /cluster");
    }
    if (clusters.size() + damaged.size() > 1) {
      Stream<String> names =
          Stream.concat(
              clusters.stream().map(Cluster::name),
              damaged.stream().map(OfflineCluster::displayName));
      return clusterRequired(names.toList(), "there are several clusters: specify one");
    }
    return damaged.isEmpty()
        ? ServiceResult.ok(clusters.getFirst())
        : ServiceResult.rejected(offlineError(damaged.getFirst()));
  }

  /** Returns the damaged clusters. A request without a cluster name may refer to one of them. */
  private List<OfflineCluster> damaged() {
    return offlineClusters.stream()
        .filter(other -> other.state() == OfflineCluster.OfflineState.DAMAGED)
        .toList();
  }

  private <T> ServiceResult<T> offlineOrNotFound(String name) {
    return findOffline(name)
        .map(cluster -> ServiceResult.<T>rejected(offlineError(cluster)))
        .orElseGet(() -> notFound(name));
  }

  private static <T> ServiceResult<T> clusterRequired(List<String> candidates, String detail) {
    return ServiceResult.rejected(
        ServiceError.of(ErrorCode.CLUSTER_REQUIRED, detail)
            .inField("cluster")
            .with(new ErrorDetail.Candidates(candidates)));
  }

  /** Finds a topic in the given cluster or, if none is given, in the only cluster that has it. */
  ServiceResult<ResolvedTopic> resolveTopic(Optional<String> cluster, String topic) {
    if (cluster.isPresent()) {
      return resolveCluster(cluster).then(resolved -> topicIn(List.of(resolved), List.of(), topic));
    }
    return topicIn(clusters, damaged(), topic);
  }

  /** Finds a topic in the only cluster that has it, among those whose names match. */
  ServiceResult<ResolvedTopic> resolveTopicAmong(Predicate<String> clusterFilter, String topic) {
    return topicIn(
        clusters.stream().filter(cluster -> clusterFilter.test(cluster.name())).toList(),
        damaged(),
        topic);
  }

  private static ServiceResult<ResolvedTopic> topicIn(
      List<Cluster> candidates, List<OfflineCluster> damaged, String name) {
    List<Cluster> matches = new ArrayList<>();
    List<Cluster> unconfirmed = new ArrayList<>();
    // A read barrier across nodes is expensive. If one cluster has the topic in its cached view,
    // skip the barrier for the others.
    boolean isCached = false;
    for (Cluster cluster : candidates) {
      isCached |= cluster.isMultiNode() && cluster.view().topic(name).isPresent();
    }
    Predicate<ClusterView> isPresent =
        isCached ? view -> view.identity().isPresent() : view -> view.topic(name).isPresent();
    for (Cluster cluster : candidates) {
      if (!cluster.canResolve(isPresent)) {
        unconfirmed.add(cluster);
      } else if (cluster.view().topic(name).isPresent()) {
        matches.add(cluster);
      }
    }
    if (matches.size() == 1 && !unconfirmed.isEmpty()) {
      return ServiceResult.rejected(
          unconfirmed
              .getFirst()
              .staleViewError()
              .withContext("specify the cluster, because another may also have a topic " + name));
    }
    if (matches.size() == 1) {
      Cluster cluster = matches.getFirst();
      return cluster
          .view()
          .topic(name)
          .map(topic -> ServiceResult.ok(new ResolvedTopic(cluster, topic)))
          .orElseGet(() -> topicNotFound(name));
    }
    if (matches.size() > 1) {
      return clusterRequired(
          matches.stream().map(Cluster::name).toList(),
          "topic " + name + " exists in several clusters: specify one");
    }
    if (!unconfirmed.isEmpty()) {
      return ServiceResult.rejected(unconfirmed.getFirst().staleViewError());
    }
    // A damaged cluster may have the topic. A 404 would prompt the client to create it in another
    // cluster.
    return damaged.isEmpty()
        ? topicNotFound(name)
        : ServiceResult.rejected(offlineError(damaged.getFirst()));
  }

  private static <T> ServiceResult<T> topicNotFound(String name) {
    return ServiceResult.rejected(
        ServiceError.of(
                ErrorCode.TOPIC_NOT_FOUND,
                "topic "
                    + ServiceError.abbreviate(name)
                    + " does not exist; create it with POST /topic")
            .inField("topic"));
  }
}
