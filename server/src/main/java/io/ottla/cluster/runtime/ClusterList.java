package io.ottla.cluster.runtime;

import io.ottla.cluster.directory.layout.LogDirectories;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.serving.listener.KafkaAddress;
import io.ottla.cluster.serving.listener.PortAllocator;
import io.ottla.cluster.serving.listener.PortAllocator.ClusterPorts;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.Precedence;
import io.ottla.state.metadata.TopicClaims;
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
record ClusterList(
    List<Cluster> clusters, List<OfflineCluster> offlineClusters, TopicClaims topicClaims) {
  /** Returns the online cluster with this name. */
  Optional<Cluster> find(String name) {
    return clusters.stream().filter(cluster -> cluster.name().equals(name)).findFirst();
  }

  /** Returns the offline cluster with this name, ignoring unlisted copies. */
  Optional<OfflineCluster> findOffline(String name) {
    return offlineClusters.stream()
        .filter(other ->
            other.state() != OfflineCluster.OfflineState.UNLISTED
                && other.name().equals(Optional.of(name)))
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
            .map(other ->
                new ClusterPorts(
                    other.name(),
                    node.isPresent() ? brokerCount : other.brokers().size(),
                    other.locator().ports()))
            .toList());
  }

  /**
   * Throws {@code LOG_DIRECTORY_IN_USE} if the log directory equals or overlaps that of an existing
   * cluster.
   */
  void checkDirectoryUnused(String logDirectory) {
    for (OfflineCluster other : offlineClusters) {
      if (LogDirectories.overlap(other.logDirectory(), logDirectory)) {
        throw directoryInUse(logDirectory, "an offline cluster: " + other.reason());
      }
    }
    checkNoOverlap(logDirectory, clusters.stream().map(Cluster::identity));
  }

  /**
   * Throws {@code LOG_DIRECTORY_IN_USE} if the directory is, contains or is inside that of one of
   * the clusters.
   */
  static void checkNoOverlap(String logDirectory, Stream<ClusterIdentity> others) {
    for (ClusterIdentity other : others.toList()) {
      if (LogDirectories.overlap(other.logDirectory(), logDirectory)) {
        throw directoryInUse(logDirectory, "cluster " + other.name());
      }
    }
  }

  private static ServiceException directoryInUse(String logDirectory, String owner) {
    String detail =
        "log_directory %s overlaps the directory of %s"
            .formatted(ServiceError.abbreviate(logDirectory), owner);
    return ServiceError.of(ErrorCode.LOG_DIRECTORY_IN_USE, detail)
        .inField("log_directory")
        .exception();
  }

  static ServiceException offlineError(OfflineCluster cluster) {
    return ServiceError.of(
            ErrorCode.CLUSTER_DAMAGED,
            cluster
                    .name()
                    .map(name -> "cluster " + name)
                    .orElse("the cluster in log_directory " + cluster.logDirectory())
                + " is offline: "
                + cluster.reason())
        .inField("cluster")
        .exception();
  }

  /** Returns the cluster with this name or, if the name is empty, the default cluster. */
  Cluster resolveCluster(Optional<String> name) {
    if (name.isPresent()) {
      return find(name.get()).orElseThrow(() -> offlineOrNotFound(name.get()));
    }
    for (Cluster cluster : clusters) {
      if (cluster.precedence().equals(Precedence.FIRST)) {
        return cluster;
      }
    }
    if (!damaged().isEmpty()) {
      throw offlineError(damaged().getFirst());
    }
    if (clusters.isEmpty()) {
      throw new ServiceException(
          ErrorCode.CLUSTER_NOT_FOUND,
          "no cluster exists yet: create one with POST /topic or POST /cluster");
    }
    throw ServiceError.of(
            ErrorCode.CLUSTER_REQUIRED, "the default cluster was deleted: specify a cluster")
        .inField("cluster")
        .with(new ErrorDetail.Candidates(clusters.stream().map(Cluster::name).toList()))
        .exception();
  }

  /** Returns the damaged clusters. A request without a cluster name may refer to one of them. */
  List<OfflineCluster> damaged() {
    return offlineClusters.stream()
        .filter(other -> other.state() == OfflineCluster.OfflineState.DAMAGED)
        .toList();
  }

  /** Returns a damaged cluster whose name matches, or is lost and so may match. */
  Optional<OfflineCluster> findDamaged(Predicate<String> matches) {
    return damaged().stream()
        .filter(other -> other.name().map(matches::test).orElse(true))
        .findFirst();
  }

  /** Returns the error for a name that no online cluster has. */
  ServiceException offlineOrNotFound(String name) {
    Optional<OfflineCluster> offline = findOffline(name).or(() -> findDamaged(name::equals));
    if (offline.isPresent()) {
      return offlineError(offline.get());
    }
    String detail = "cluster " + ServiceError.abbreviate(name) + " does not exist";
    return ServiceError.of(ErrorCode.CLUSTER_NOT_FOUND, detail).inField("cluster").exception();
  }

  /** Finds a topic in the given cluster or, if none is given, in the one that its name means. */
  ResolvedTopic resolveTopic(Optional<String> cluster, String topic) {
    if (cluster.isPresent()) {
      return topicIn(resolveCluster(cluster), topic, _ -> false);
    }
    return resolveTopicAmong(_ -> true, topic);
  }

  /** Finds a topic in the cluster that its name means, among those that a principal may use. */
  ResolvedTopic resolveTopicAmong(Predicate<String> isUsable, String topic) {
    Optional<String> claimed = topicClaims.clusterOf(topic, isUsable);
    for (Cluster cluster : clusters) {
      if (claimed.isPresent()
          ? claimed.get().equals(cluster.name())
          : isUsable.test(cluster.name()) && cluster.precedence().isFirstAmong(isUsable)) {
        // The topic's own copy shows whether an entry has been lost, or has not arrived yet.
        ResolvedTopic found = topicIn(cluster, topic, isUsable);
        if (claimed.isEmpty() && !found.topic().precedence().isFirstAmong(isUsable)) {
          throw topicNotFound(topic, "", isUsable);
        }
        return found;
      }
    }
    // A 404 would prompt the client to create a damaged cluster's topic in another cluster.
    throw findDamaged(name -> claimed.map(name::equals).orElseGet(() -> isUsable.test(name)))
        .map(ClusterList::offlineError)
        .orElseGet(() -> topicNotFound(topic, "", isUsable));
  }

  private ResolvedTopic topicIn(Cluster cluster, String name, Predicate<String> isSuggested) {
    if (!cluster.canResolve(view -> view.topic(name).isPresent())) {
      throw cluster.staleViewError().exception();
    }
    return cluster
        .view()
        .topic(name)
        .map(topic -> new ResolvedTopic(cluster, topic))
        .orElseThrow(() -> topicNotFound(name, " in cluster " + cluster.name(), isSuggested));
  }

  private ServiceException topicNotFound(String name, String place, Predicate<String> isSuggested) {
    List<String> laterClusters =
        clusters.stream()
            .filter(cluster -> cluster.view().topic(name).isPresent())
            .map(Cluster::name)
            .filter(isSuggested)
            .toList();
    String detail =
        "topic %s does not exist%s; create it with POST /topic"
                .formatted(ServiceError.abbreviate(name), place)
            + (laterClusters.isEmpty()
                ? ""
                : ", or specify the cluster to use the one in "
                    + String.join(" or ", laterClusters));
    return ServiceError.of(ErrorCode.TOPIC_NOT_FOUND, detail).inField("topic").exception();
  }
}
