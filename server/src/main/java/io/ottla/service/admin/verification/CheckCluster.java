package io.ottla.service.admin.verification;

import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.runtime.cluster.ClusterDataGroup;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.admin.verification.ClusterCheck.GroupCheck;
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
import java.util.concurrent.Semaphore;

/**
 * Compares the replicas of a cluster's partitions, one partition at a time, within a time limit. A
 * check of all topics first compares the state of the data groups. The check changes no data; any
 * corruption that it finds is reported to the scrubber. Thread-safe.
 */
public final class CheckCluster {
  private final Deployment deployment;

  /** One state comparison runs at a time, because a replica limits its pending digests. */
  private final Semaphore stateComparisons = new Semaphore(1, true);

  /**
   * A request to compare replicas. Immutable.
   *
   * @param topic the topic to compare; empty for all topics, including internal ones
   * @param cursor the cursor returned by a previous check; empty to start at the beginning
   * @param timeLimit the time after which no further segment is started; at least one segment is
   *     compared
   */
  public record CheckRequest(
      String cluster, Optional<String> topic, Optional<CheckCursor> cursor, Duration timeLimit) {}

  public CheckCluster(Deployment deployment) {
    this.deployment = deployment;
  }

  /**
   * Compares the replicas. If the time limit expires first, the result includes a cursor from which
   * to resume.
   */
  public ClusterCheck check(CheckRequest request) {
    Cluster cluster = deployment.resolveCluster(Optional.of(request.cluster()));
    long deadlineNanos = System.nanoTime() + request.timeLimit().toNanos();
    if (cluster.view().topics().isEmpty()) {
      // Every cluster has internal topics, so the metadata is not available yet.
      throw new ServiceException(
          ErrorCode.NO_LEADER, "cluster " + cluster.name() + " has no reachable leader yet");
    }
    List<Topic> topics = selectTopics(cluster, request.topic());
    if (topics.isEmpty() && request.topic().isPresent()) {
      throw new ServiceException(
          ErrorCode.TOPIC_NOT_FOUND,
          "topic " + ServiceError.abbreviate(request.topic().get()) + " does not exist");
    }
    List<GroupCheck> groups = new ArrayList<>();
    if (request.topic().isEmpty() && request.cursor().isEmpty()) {
      for (ClusterDataGroup group : cluster.dataGroups()) {
        groups.add(compareState(cluster, group));
      }
    }
    List<PartitionCheck> results = new ArrayList<>();
    for (Topic topic : topics) {
      for (int partition = 0; partition < topic.partitions(); partition++) {
        if (request.cursor().isPresent()
            && request.cursor().get().isAfter(topic.name(), partition)) {
          continue;
        }
        if (!results.isEmpty() && System.nanoTime() - deadlineNanos >= 0) {
          return new ClusterCheck(
              cluster.name(),
              groups,
              results,
              Optional.of(new CheckCursor(topic.name(), partition, 0)));
        }
        Optional<CheckCursor> nextCursor =
            comparePartition(cluster, topic, partition, request.cursor(), deadlineNanos, results);
        if (nextCursor.isPresent()) {
          return new ClusterCheck(cluster.name(), groups, results, nextCursor);
        }
      }
    }
    return new ClusterCheck(cluster.name(), groups, results, Optional.empty());
  }

  private GroupCheck compareState(Cluster cluster, ClusterDataGroup group) {
    stateComparisons.acquireUninterruptibly();
    try {
      return StateComparison.run(group, replicas(cluster, group));
    } finally {
      stateComparisons.release();
    }
  }

  private static List<Topic> selectTopics(Cluster cluster, Optional<String> name) {
    return cluster.view().topics().stream()
        .filter(topic -> name.isEmpty() || topic.name().equals(name.get()))
        .sorted(Comparator.comparing(Topic::name))
        .toList();
  }

  /**
   * Compares the replicas of one partition and appends the result to the list.
   *
   * @return a cursor from which to resume if the deadline has passed; empty if the partition is
   *     finished
   */
  private static Optional<CheckCursor> comparePartition(
      Cluster cluster,
      Topic topic,
      int partition,
      Optional<CheckCursor> cursor,
      long deadlineNanos,
      List<PartitionCheck> results) {
    boolean isResuming =
        cursor.isPresent()
            && cursor.get().topic().equals(topic.name())
            && cursor.get().partition() == partition;
    PartitionComparison comparison =
        new PartitionComparison(
            topic, partition, replicas(cluster, cluster.dataGroup(topic, partition)));
    Optional<Long> nextBaseOffset =
        comparison.run(
            isResuming ? cursor.get().baseOffset() : 0,
            () -> System.nanoTime() - deadlineNanos >= 0);
    results.add(comparison.result());
    return nextBaseOffset.map(baseOffset -> new CheckCursor(topic.name(), partition, baseOffset));
  }

  /** Returns the local and remote replicas of a data group, by broker id. */
  private static Map<Integer, Optional<SegmentSource>> replicas(
      Cluster cluster, ClusterDataGroup group) {
    Map<Integer, Optional<SegmentSource>> replicas = new LinkedHashMap<>();
    for (Broker broker : group.replicas()) {
      replicas.put(broker.id(), cluster.locator().replicaOf(broker, group.number()));
    }
    return replicas;
  }
}
