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
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.Topic;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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

  /** Returns the cluster with this name or, if the name is empty, the default cluster. */
  ServiceResult<Cluster> resolveCluster(Optional<String> name) {
    if (name.isPresent()) {
      return find(name.get()).map(ServiceResult::ok).orElseGet(() -> offlineOrNotFound(name.get()));
    }
    for (Cluster cluster : clusters) {
      if (cluster.precedence().equals(Precedence.FIRST)) {
        return ServiceResult.ok(cluster);
      }
    }
    if (!damaged().isEmpty()) {
      return ServiceResult.rejected(offlineError(damaged().getFirst()));
    }
    if (clusters.isEmpty()) {
      return ServiceResult.rejected(
          ErrorCode.CLUSTER_NOT_FOUND,
          "no cluster exists yet: create one with POST /topic or POST /cluster");
    }
    return ServiceResult.rejected(
        ServiceError.of(
                ErrorCode.CLUSTER_REQUIRED, "the default cluster was deleted: specify a cluster")
            .inField("cluster")
            .with(new ErrorDetail.Candidates(clusters.stream().map(Cluster::name).toList())));
  }

  /** Returns the damaged clusters. A request without a cluster name may refer to one of them. */
  List<OfflineCluster> damaged() {
    return offlineClusters.stream()
        .filter(other -> other.state() == OfflineCluster.OfflineState.DAMAGED)
        .toList();
  }

  private <T> ServiceResult<T> offlineOrNotFound(String name) {
    return findOffline(name)
        .map(cluster -> ServiceResult.<T>rejected(offlineError(cluster)))
        .orElseGet(() -> notFound(name));
  }

  /** Returns the precedence of each other cluster's topic of this name, from cached metadata. */
  Map<String, Precedence> topicsNamed(String name, Cluster except) {
    Map<String, Precedence> found = new LinkedHashMap<>();
    for (Cluster cluster : clusters) {
      cluster.view().topic(name).ifPresent(topic -> found.put(cluster.name(), topic.precedence()));
    }
    found.remove(except.name());
    return found;
  }

  /** Finds a topic in the given cluster or, if none is given, in the one that had it first. */
  ServiceResult<ResolvedTopic> resolveTopic(Optional<String> cluster, String topic) {
    return cluster.isPresent()
        ? resolveCluster(cluster).then(resolved -> topicIn(resolved, topic))
        : resolveTopicAmong(_ -> true, topic);
  }

  private static ServiceResult<ResolvedTopic> topicIn(Cluster cluster, String name) {
    if (!cluster.canResolve(view -> view.topic(name).isPresent())) {
      return ServiceResult.rejected(cluster.staleViewError());
    }
    return cluster
        .view()
        .topic(name)
        .map(topic -> ServiceResult.ok(new ResolvedTopic(cluster, topic)))
        .orElseGet(() -> topicNotFound(name, " in cluster " + cluster.name(), List.of()));
  }

  /** Finds the topic that had the name first, among the clusters that a principal may use. */
  ServiceResult<ResolvedTopic> resolveTopicAmong(Predicate<String> isUsable, String name) {
    Optional<ResolvedTopic> cached = firstCached(isUsable, name);
    List<Cluster> unconfirmed = new ArrayList<>();
    for (Cluster cluster : clusters) {
      // A read barrier across nodes is expensive, so a cached topic avoids it in all clusters.
      boolean skipsBarrier = cached.isPresent() && cluster.isMultiNode();
      if (isUsable.test(cluster.name())
          && canDecide(cluster, cached)
          && !cluster.canResolve(
              view -> skipsBarrier ? view.identity().isPresent() : view.topic(name).isPresent())) {
        unconfirmed.add(cluster);
      }
    }
    Optional<ResolvedTopic> found = firstCached(isUsable, name);
    for (Cluster cluster : unconfirmed) {
      if (canDecide(cluster, found)) {
        return ServiceResult.rejected(cluster.staleViewError());
      }
    }
    return found.map(ServiceResult::ok).orElseGet(() -> missingAmong(isUsable, name));
  }

  /** Returns whether the cluster's metadata could change the result of a lookup. */
  private static boolean canDecide(Cluster cluster, Optional<ResolvedTopic> result) {
    return result.isEmpty()
        || result.get().cluster() == cluster
        || result.get().cluster().precedence().follows(cluster.name());
  }

  /** Of two topics that have not recorded each other, the older cluster's comes first. */
  private Optional<ResolvedTopic> firstCached(Predicate<String> isUsable, String name) {
    Optional<ResolvedTopic> first = Optional.empty();
    for (Cluster cluster : clusters) {
      Optional<Topic> topic = cluster.view().topic(name);
      if (topic.isPresent()
          && isUsable.test(cluster.name())
          && topic.get().precedence().isFirstAmong(isUsable)
          && canDecide(cluster, first)) {
        first = Optional.of(new ResolvedTopic(cluster, topic.get()));
      }
    }
    return first;
  }

  private ServiceResult<ResolvedTopic> missingAmong(Predicate<String> isUsable, String name) {
    // A damaged cluster may have the topic. A 404 would prompt the client to create it in another
    // cluster.
    for (OfflineCluster damaged : damaged()) {
      if (damaged.name().map(isUsable::test).orElse(true)) {
        return ServiceResult.rejected(offlineError(damaged));
      }
    }
    return topicNotFound(
        name,
        "",
        clusters.stream()
            .filter(cluster -> cluster.view().topic(name).isPresent())
            .map(Cluster::name)
            .filter(isUsable)
            .toList());
  }

  private static <T> ServiceResult<T> topicNotFound(
      String name, String place, List<String> laterClusters) {
    String detail =
        "topic %s does not exist%s; create it with POST /topic"
                .formatted(ServiceError.abbreviate(name), place)
            + (laterClusters.isEmpty()
                ? ""
                : ", or specify the cluster to use the one in "
                    + String.join(" or ", laterClusters));
    return ServiceResult.rejected(
        ServiceError.of(ErrorCode.TOPIC_NOT_FOUND, detail).inField("topic"));
  }
}
