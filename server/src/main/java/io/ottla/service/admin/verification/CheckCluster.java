package io.ottla.service.admin.verification;

import io.ottla.cluster.runtime.Broker;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.ClusterDataGroup;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.verification.ClusterCheck.PartitionCheck;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.SegmentSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Compares the replicas of a cluster's partitions, one partition after the other, within a time
 * limit. It only reads; damage that it finds is noted for the scrubber. Thread-safe.
 */
public final class CheckCluster {
  private final Deployment deployment;

  /**
   * A request to compare replicas. Immutable.
   *
   * @param topic the topic to compare; empty for all topics, including internal ones
   * @param from the position at which an earlier answer stopped
   * @param limit the time after which no new segment is begun; at least one segment is compared
   */
  public record CheckRequest(
      String cluster, Optional<String> topic, Optional<CheckCursor> from, Duration limit) {}

  public CheckCluster(Deployment deployment) {
    this.deployment = deployment;
  }

  /** Compares the replicas, and returns the findings and the position at which to continue. */
  public ServiceResult<ClusterCheck> check(CheckRequest request) {
    return deployment
        .resolveCluster(Optional.of(request.cluster()))
        .then(cluster -> check(cluster, request));
  }

  private static ServiceResult<ClusterCheck> check(Cluster cluster, CheckRequest request) {
    long deadlineNanos = System.nanoTime() + request.limit().toNanos();
    if (cluster.view().topics().isEmpty()) {
      // A cluster has at least its internal topics.
      return ServiceResult.rejected(
          ErrorCode.NO_LEADER, "cluster " + cluster.name() + " has no leader yet");
    }
    List<Topic> topics = topics(cluster, request.topic());
    if (topics.isEmpty() && request.topic().isPresent()) {
      return ServiceResult.rejected(
          ErrorCode.TOPIC_NOT_FOUND,
          "there is no topic " + ServiceError.abbreviate(request.topic().get()));
    }
    List<PartitionCheck> checked = new ArrayList<>();
    for (Topic topic : topics) {
      for (int partition = 0; partition < topic.partitions(); partition++) {
        if (request.from().isPresent() && request.from().get().isBehind(topic.name(), partition)) {
          continue;
        }
        if (!checked.isEmpty() && System.nanoTime() - deadlineNanos >= 0) {
          return answer(cluster, checked, Optional.of(new CheckCursor(topic.name(), partition, 0)));
        }
        Optional<CheckCursor> next =
            compare(cluster, topic, partition, request.from(), deadlineNanos, checked);
        if (next.isPresent()) {
          return answer(cluster, checked, next);
        }
      }
    }
    return answer(cluster, checked, Optional.empty());
  }

  private static ServiceResult<ClusterCheck> answer(
      Cluster cluster, List<PartitionCheck> checked, Optional<CheckCursor> next) {
    return ServiceResult.ok(new ClusterCheck(cluster.name(), checked, next));
  }

  private static List<Topic> topics(Cluster cluster, Optional<String> name) {
    return cluster.view().topics().stream()
        .filter(topic -> name.isEmpty() || topic.name().equals(name.get()))
        .sorted(Comparator.comparing(Topic::name))
        .toList();
  }

  /**
   * Compares a partition and adds the result to {@code checked}. Returns the position at which to
   * continue if the time is over.
   */
  private static Optional<CheckCursor> compare(
      Cluster cluster,
      Topic topic,
      int partition,
      Optional<CheckCursor> from,
      long deadlineNanos,
      List<PartitionCheck> checked) {
    boolean resumes =
        from.isPresent()
            && from.get().topic().equals(topic.name())
            && from.get().partition() == partition;
    PartitionComparison comparison =
        new PartitionComparison(topic, partition, replicas(cluster, topic, partition));
    Optional<Long> next =
        comparison.run(
            resumes ? from.get().baseOffset() : 0, () -> System.nanoTime() - deadlineNanos >= 0);
    checked.add(comparison.result());
    return next.map(baseOffset -> new CheckCursor(topic.name(), partition, baseOffset));
  }

  /** Returns the replicas by broker id, those of other nodes included. */
  private static Map<Integer, Optional<SegmentSource>> replicas(
      Cluster cluster, Topic topic, int partition) {
    ClusterDataGroup group = cluster.dataGroup(topic, partition);
    Map<Integer, Optional<SegmentSource>> replicas = new LinkedHashMap<>();
    for (Broker broker : group.replicaCount()) {
      replicas.put(broker.id(), cluster.locator().replicaOf(broker, group.number()));
    }
    return replicas;
  }
}
