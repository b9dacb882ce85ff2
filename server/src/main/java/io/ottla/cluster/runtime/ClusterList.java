package io.ottla.cluster.runtime;

import io.ottla.cluster.directory.layout.LogDirectories;
import io.ottla.cluster.listener.KafkaAddress;
import io.ottla.cluster.listener.PortChoice;
import io.ottla.cluster.listener.PortChoice.Taken;
import io.ottla.cluster.runtime.Deployment.FoundTopic;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.ClusterView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The clusters of this process at one moment, which clients find by name. Immutable.
 *
 * @param clusters the clusters that are served, in the order of their numbers
 * @param notServed the clusters that lie in the data directories and are not served
 */
record ClusterList(List<Cluster> clusters, List<OfflineCluster> notServed) {
  /** Returns the served cluster of this name. */
  Optional<Cluster> find(String name) {
    return clusters.stream().filter(cluster -> cluster.name().equals(name)).findFirst();
  }

  /**
   * Returns the cluster of this name that should be served but is not. Unlisted copies are ignored.
   */
  Optional<OfflineCluster> findNotServed(String name) {
    return notServed.stream()
        .filter(
            other ->
                other.state() != OfflineCluster.NotServedState.UNLISTED && other.isCalled(name))
        .findFirst();
  }

  /**
   * Returns the choice of ports for a cluster, which may be a new one.
   *
   * @param node the number of this node; empty if all brokers run in this process
   */
  PortChoice portChoice(String name, int brokers, KafkaAddress address, Optional<Integer> node) {
    return new PortChoice(
        address,
        brokers,
        node.map(List::of).orElseGet(() -> IntStream.rangeClosed(1, brokers).boxed().toList()),
        find(name).map(cluster -> cluster.places().ports().open()).orElse(List.of()),
        clusters.stream()
            .filter(other -> !other.name().equals(name))
            .map(
                other ->
                    new Taken(
                        other.name(),
                        node.isPresent() ? brokers : other.brokers().size(),
                        other.places().ports()))
            .toList());
  }

  /** Returns a refusal if a cluster has this log directory, or one that overlaps it. */
  Optional<ServiceError> directoryInUse(String wanted) {
    for (OfflineCluster other : notServed) {
      if (LogDirectories.overlap(other.logDirectory(), wanted)) {
        return Optional.of(
            ServiceError.of(
                    ErrorCode.LOG_DIRECTORY_IN_USE,
                    "log_directory "
                        + ServiceError.abbreviate(wanted)
                        + " is or overlaps that of a cluster that is not served: "
                        + other.reason())
                .inField("log_directory"));
      }
    }
    for (Cluster cluster : clusters) {
      if (LogDirectories.overlap(cluster.identity().logDirectory(), wanted)) {
        return Optional.of(
            ServiceError.of(
                    ErrorCode.LOG_DIRECTORY_IN_USE,
                    "log_directory "
                        + ServiceError.abbreviate(wanted)
                        + " is or overlaps that of cluster "
                        + cluster.name())
                .inField("log_directory"));
      }
    }
    return Optional.empty();
  }

  static ServiceError notServedRefusal(OfflineCluster cluster) {
    return ServiceError.of(
            ErrorCode.CLUSTER_DAMAGED,
            "cluster " + cluster.displayName() + " is not served: " + cluster.reason())
        .inField("cluster");
  }

  static <T> ServiceResult<T> notFound(String name) {
    return ServiceResult.rejected(
        ServiceError.of(
                ErrorCode.CLUSTER_NOT_FOUND, "there is no cluster " + ServiceError.abbreviate(name))
            .inField("cluster"));
  }

  /** Returns the named cluster, or the only one. */
  ServiceResult<Cluster> readyCluster(Optional<String> name) {
    if (name.isPresent()) {
      return find(name.get()).map(ServiceResult::ok).orElseGet(() -> whyNot(name.get()));
    }
    List<OfflineCluster> damaged = damaged();
    if (clusters.isEmpty() && damaged.isEmpty()) {
      return ServiceResult.rejected(
          ErrorCode.CLUSTER_NOT_FOUND,
          "there is no cluster yet: POST /topic or POST /cluster creates one");
    }
    if (clusters.size() + damaged.size() > 1) {
      Stream<String> names =
          Stream.concat(
              clusters.stream().map(Cluster::name),
              damaged.stream().map(OfflineCluster::displayName));
      return clusterRequired(names.toList(), "there are several clusters: name one");
    }
    return damaged.isEmpty()
        ? ServiceResult.ok(clusters.getFirst())
        : ServiceResult.rejected(notServedRefusal(damaged.getFirst()));
  }

  /** Returns the damaged clusters. A client that names no cluster may mean one of them. */
  private List<OfflineCluster> damaged() {
    return notServed.stream()
        .filter(other -> other.state() == OfflineCluster.NotServedState.DAMAGED)
        .toList();
  }

  private <T> ServiceResult<T> whyNot(String name) {
    return findNotServed(name)
        .map(cluster -> ServiceResult.<T>rejected(notServedRefusal(cluster)))
        .orElseGet(() -> notFound(name));
  }

  private static <T> ServiceResult<T> clusterRequired(List<String> candidates, String detail) {
    return ServiceResult.rejected(
        ServiceError.of(ErrorCode.CLUSTER_REQUIRED, detail)
            .inField("cluster")
            .with(new ErrorDetail.Candidates(candidates)));
  }

  /** Returns the topic, from the named cluster or from the only one that has it. */
  ServiceResult<FoundTopic> readyTopic(Optional<String> cluster, String topic) {
    if (cluster.isPresent()) {
      return readyCluster(cluster).then(one -> topicIn(List.of(one), List.of(), topic));
    }
    return topicIn(clusters, damaged(), topic);
  }

  private static ServiceResult<FoundTopic> topicIn(
      List<Cluster> candidates, List<OfflineCluster> damaged, String name) {
    List<Cluster> having = new ArrayList<>();
    List<Cluster> unsure = new ArrayList<>();
    // Between nodes, a proof is dear. A topic that is known needs none of the other clusters.
    boolean isKnown = false;
    for (Cluster cluster : candidates) {
      isKnown |= cluster.isSpread() && cluster.view().topic(name).isPresent();
    }
    Predicate<ClusterView> has =
        isKnown ? view -> view.identity().isPresent() : view -> view.topic(name).isPresent();
    for (Cluster cluster : candidates) {
      if (!cluster.knows(has)) {
        unsure.add(cluster);
      } else if (cluster.view().topic(name).isPresent()) {
        having.add(cluster);
      }
    }
    if (having.size() == 1 && !unsure.isEmpty()) {
      return ServiceResult.rejected(
          ErrorCode.NOT_READY,
          "cluster "
              + unsure.getFirst().name()
              + " is starting and may have a topic "
              + name
              + " too: name the cluster that is meant, or ask again");
    }
    if (having.size() == 1) {
      Cluster cluster = having.getFirst();
      return cluster
          .view()
          .topic(name)
          .map(topic -> ServiceResult.ok(new FoundTopic(cluster, topic)))
          .orElseGet(() -> noTopic(name));
    }
    if (having.size() > 1) {
      return clusterRequired(
          having.stream().map(Cluster::name).toList(),
          "several clusters have a topic " + name + ": name one");
    }
    if (!unsure.isEmpty()) {
      return ServiceResult.rejected(
          ErrorCode.NOT_READY,
          "cluster "
              + unsure.getFirst().name()
              + " is starting and cannot say yet which topics it has");
    }
    // A 404 would invite the client to create the topic in another cluster than the one that has
    // it.
    return damaged.isEmpty()
        ? noTopic(name)
        : ServiceResult.rejected(notServedRefusal(damaged.getFirst()));
  }

  private static <T> ServiceResult<T> noTopic(String name) {
    return ServiceResult.rejected(
        ServiceError.of(
                ErrorCode.TOPIC_NOT_FOUND,
                "there is no topic "
                    + ServiceError.abbreviate(name)
                    + "; topics are created with POST /topic")
            .inField("topic"));
  }
}
