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
import io.ottla.state.datagroup.IdLogs;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.SegmentSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;

/**
 * Compares the replicas of a cluster's partitions and id logs, one partition at a time, within a
 * time limit. A check of all topics first compares the state of the data groups. The check changes
 * no data; any corruption that it finds is reported to the scrubber. Thread-safe.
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

  /** A partition, or the idempotency keys of a data group, which have only an id log. */
  private record Subject(String name, PartitionId id, ClusterDataGroup group) {
    CheckCursor cursor(long baseOffset, boolean isInIdLog) {
      return new CheckCursor(name, id.partition(), baseOffset, isInIdLog);
    }
  }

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
    for (Subject subject : subjects(cluster, topics, request.topic().isEmpty())) {
      if (request.cursor().isPresent()
          && request.cursor().get().isAfter(subject.name(), subject.id().partition())) {
        continue;
      }
      Optional<CheckCursor> nextCursor =
          !results.isEmpty() && System.nanoTime() - deadlineNanos >= 0
              ? Optional.of(subject.cursor(0, false))
              : compare(cluster, subject, request.cursor(), deadlineNanos, results);
      if (nextCursor.isPresent()) {
        return new ClusterCheck(cluster.name(), groups, results, nextCursor);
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
        .toList();
  }

  /** Returns what to compare, in the order of the cursors. */
  private static List<Subject> subjects(Cluster cluster, List<Topic> topics, boolean includesKeys) {
    List<Subject> subjects = new ArrayList<>();
    for (Topic topic : topics) {
      for (int partition = 0; partition < topic.partitions(); partition++) {
        var id = new PartitionId(topic.id(), partition);
        subjects.add(new Subject(topic.name(), id, cluster.dataGroup(topic, partition)));
      }
    }
    if (includesKeys) {
      for (ClusterDataGroup group : cluster.dataGroups()) {
        subjects.add(new Subject(IdLogs.KEYS_NAME, IdLogs.keyOwner(group.number()), group));
      }
    }
    subjects.sort(
        Comparator.comparing(Subject::name).thenComparingInt(each -> each.id().partition()));
    return subjects;
  }

  /**
   * Compares the events of a subject and then its id log, and appends the result to the list.
   *
   * @return a cursor from which to resume if the deadline has passed; empty if the subject is
   *     finished
   */
  private static Optional<CheckCursor> compare(
      Cluster cluster,
      Subject subject,
      Optional<CheckCursor> cursor,
      long deadlineNanos,
      List<PartitionCheck> results) {
    CheckCursor from =
        cursor
            .filter(at ->
                at.topic().equals(subject.name()) && at.partition() == subject.id().partition())
            .orElse(subject.cursor(0, false));
    BooleanSupplier isExpired = () -> System.nanoTime() - deadlineNanos >= 0;
    var replicas = replicas(cluster, subject.group());
    var ids = new PartitionComparison(subject.name(), IdLogs.complement(subject.id()), replicas);
    boolean hasEvents = !subject.id().equals(IdLogs.keyOwner(subject.group().number()));
    if (!hasEvents) {
      Optional<Long> next = ids.run(from.baseOffset(), isExpired);
      PartitionCheck keys = ids.result();
      if (!keys.brokers().isEmpty()) {
        results.add(keys);
      }
      return next.map(baseOffset -> subject.cursor(baseOffset, true));
    }
    var events = new PartitionComparison(subject.name(), subject.id(), replicas);
    Optional<CheckCursor> next =
        from.isInIdLog()
            ? Optional.empty()
            : events.run(from.baseOffset(), isExpired).map(offset -> subject.cursor(offset, false));
    if (next.isEmpty()) {
      next =
          ids.run(from.isInIdLog() ? from.baseOffset() : 0, isExpired)
              .map(offset -> subject.cursor(offset, true));
    }
    results.add(events.result().withIdLog(ids.result()));
    return next;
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
