package io.ottla.service.queue;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.QueueConstraints;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.queue.JobCount;
import io.ottla.state.queue.QueueState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The unfinished jobs and dead letters that an operation would remove from queues and webhooks.
 * Every such operation calls {@link #check} before it changes anything, except that an erasure uses
 * {@link ErasedJobs}. Immutable.
 *
 * <p>Counts reach to the log end offset, so they include the jobs behind an open transaction. They
 * also include events that a queue has yet to recognize as aborted or filtered. Counting blocks to
 * query the leaders.
 *
 * <p>A concurrent publish is not counted. It is beyond the offsets that a deletion of events or a
 * reset has fixed before the check, and stays in its topic if its queue is deleted. The deletion of
 * a topic must fence appends first.
 */
public final class QueueLosses {
  private static final Logger LOG = LoggerFactory.getLogger(QueueLosses.class);
  private static final int MAX_NAMED_QUEUES = 10;
  public static final String USE_FORCE = "use force=true over HTTP, or --force in the CLI";

  private final ServingCluster cluster;
  private final String operation;
  private final String remedy;

  /** The affected partitions of queues, by the offset below which their jobs are removed. */
  private final Map<Long, List<QueuePartition>> partitionsByEndOffset;

  /** Whether the operation spares unfinished jobs, except those of webhooks. */
  private final boolean isRetention;

  private record Count(QueuePartition partition, ServiceResult<JobCount> jobs) {}

  private QueueLosses(
      ServingCluster cluster,
      String operation,
      String remedy,
      List<QueuePartition> partitions,
      ToLongFunction<QueuePartition> endOffset,
      boolean isRetention) {
    this.isRetention = isRetention;
    this.cluster = cluster;
    this.operation = operation;
    this.remedy = remedy;
    this.partitionsByEndOffset =
        partitions.stream().collect(Collectors.groupingBy(endOffset::applyAsLong));
  }

  public static QueueLosses ofTopicDeletion(ServingCluster cluster, Topic topic) {
    return ofAllJobs(cluster, "deleting topic " + topic.name(), partitionsOf(cluster, topic));
  }

  /**
   * Returns the losses if a topic's oldest events are deleted.
   *
   * @param newStartOffsets the first offset to keep, by the number of each affected partition
   */
  public static QueueLosses ofEventDeletion(
      ServingCluster cluster, Topic topic, Map<Integer, Long> newStartOffsets) {
    return ofJobsBelow(
        cluster,
        "deleting events of topic " + topic.name(),
        topic,
        newStartOffsets,
        /* isRetention= */ false);
  }

  /**
   * Returns the dead letters, and jobs of webhooks, below the {@link
   * QueueConstraints#expiringOffsets}. May block.
   */
  public static QueueLosses ofRetention(ServingCluster cluster, Topic topic, TopicConfig config) {
    String operation = "lowering the retention of topic " + topic.name();
    Map<Integer, Long> offsets = QueueConstraints.expiringOffsets(cluster, topic, config);
    return ofJobsBelow(cluster, operation, topic, offsets, /* isRetention= */ true);
  }

  /** Returns the losses if a queue's definition is replaced by one that may lack some topics. */
  public static QueueLosses ofQueueChange(ServingCluster cluster, Queue before, Queue after) {
    Queue removed =
        before.with(
            before.sources().stream()
                .filter(source -> after.source(source.topic()).isEmpty())
                .toList());
    String operation = "removing a topic from " + before.name();
    return ofAllJobs(cluster, operation, partitionsOf(cluster, List.of(removed)));
  }

  static QueueLosses ofQueueDeletion(ServingCluster cluster, Queue queue) {
    return ofAllJobs(cluster, "deleting " + queue.name(), partitionsOf(cluster, List.of(queue)));
  }

  /** Only Kafka clients can reset a queue, and they cannot force that. */
  static QueueLosses ofReset(QueuePartition partition, long offset) {
    return new QueueLosses(
        partition.cluster(),
        "moving the start to offset " + offset,
        "first delete the queue with force=true over HTTP, or with ottla queue delete --force",
        List.of(partition),
        _ -> offset,
        /* isRetention= */ false);
  }

  public static QueueLosses ofClusterDeletion(ServingCluster cluster) {
    String operation = "deleting cluster " + cluster.name();
    return ofAllJobs(cluster, operation, partitionsOf(cluster, cluster.view().queues()));
  }

  /** Counts all present jobs, because those that the restore point has are not known yet. */
  public static QueueLosses ofRewind(ServingCluster cluster) {
    String operation = "rewinding cluster " + cluster.name();
    return ofAllJobs(cluster, operation, partitionsOf(cluster, cluster.view().queues()));
  }

  private static QueueLosses ofAllJobs(
      ServingCluster cluster, String operation, List<QueuePartition> partitions) {
    return new QueueLosses(
        cluster, operation, USE_FORCE, partitions, _ -> QueueState.NEVER, /* isRetention= */ false);
  }

  private static QueueLosses ofJobsBelow(
      ServingCluster cluster,
      String operation,
      Topic topic,
      Map<Integer, Long> endOffsets,
      boolean isRetention) {
    List<QueuePartition> affected =
        partitionsOf(cluster, topic).stream()
            .filter(partition -> endOffsets.containsKey(partition.key().partition()))
            .toList();
    return new QueueLosses(
        cluster,
        operation,
        USE_FORCE,
        affected,
        partition -> endOffsets.getOrDefault(partition.key().partition(), 0L),
        isRetention);
  }

  private static List<QueuePartition> partitionsOf(ServingCluster cluster, Topic topic) {
    return partitionsOf(cluster, cluster.view().queuesOf(topic.name())).stream()
        .filter(partition -> partition.topic().id().equals(topic.id()))
        .toList();
  }

  private static List<QueuePartition> partitionsOf(
      ServingCluster cluster, Collection<Queue> queues) {
    return queues.stream()
        .flatMap(queue -> ServedQueue.of(cluster, queue, _ -> true).partitions().stream())
        .toList();
  }

  /**
   * Checks that the operation is forced, or removes no job.
   *
   * @throws ServiceException {@code DATA_LOSS_NOT_ALLOWED} with the number of jobs, or a retriable
   *     error if a partition is unavailable for longer than an election
   */
  public void check(boolean isForced) {
    if (isForced || partitionsByEndOffset.isEmpty()) {
      return;
    }
    try {
      LeaderRetry.run(cluster, this::requireNoJobs);
    } catch (ServiceException e) {
      throw e.error().inField("force").exception();
    }
  }

  private void requireNoJobs() {
    JobCount total = JobCount.NONE;
    SortedSet<String> queues = new TreeSet<>();
    for (Count count : countAll()) {
      if (count.jobs() instanceof ServiceResult.Rejected<?>(ServiceError error)
          && stillExists(count.partition())) {
        throw error
            .withContext("without \"force\", the unfinished jobs must be counted")
            .exception();
      }
      JobCount jobs = count.jobs().toOptional().orElse(JobCount.NONE);
      if (isRetention && count.partition().queue().webhook().isEmpty()) {
        jobs = new JobCount(0, jobs.dead());
      }
      if (jobs.total() > 0) {
        total = total.plus(jobs);
        queues.add(count.partition().queue().name());
      }
    }
    if (!queues.isEmpty()) {
      throw reject(total, queues).exception();
    }
  }

  private boolean stillExists(QueuePartition partition) {
    return cluster.view().queueOfSource(partition.key().sourceId()).isPresent()
        && cluster.view().topic(partition.topic().id()).isPresent();
  }

  /** Returns the error of {@link #check} for the jobs that {@link ErasedJobs} has counted. */
  static ServiceException rejectErasure(
      ServingCluster cluster, Topic topic, JobCount total, SortedSet<String> queues) {
    return ofAllJobs(cluster, "erasing these keys from topic " + topic.name(), List.of())
        .reject(total, queues)
        .inField("force")
        .exception();
  }

  /** Also logs the reason, because some Kafka responses have no field for it. */
  private ServiceError reject(JobCount total, SortedSet<String> queues) {
    String names = queues.stream().limit(MAX_NAMED_QUEUES).collect(Collectors.joining(", "));
    String detail =
        "%s would remove %s and %s of %s: finish or cancel jobs and discard dead letters, or %s"
            .formatted(
                operation,
                pluralize(total.unfinished(), "unfinished job"),
                pluralize(total.dead(), "dead letter"),
                queues.size() > MAX_NAMED_QUEUES ? names + ", ..." : names,
                remedy);
    LOG.warn(
        "refused to remove jobs: cluster={} queue={} reason={}",
        cluster.name(),
        queues.first(),
        detail);
    return ServiceError.of(ErrorCode.DATA_LOSS_NOT_ALLOWED, detail);
  }

  static String pluralize(long count, String noun) {
    return count + " " + noun + (count == 1 ? "" : "s");
  }

  private List<Count> countAll() {
    List<Count> counts = new ArrayList<>();
    partitionsByEndOffset.forEach((endOffset, partitions) -> {
      var batch = new QueryBatch(partitions);
      var query = new QueueQuery.CountJobsBelow(endOffset);
      partitions.forEach(
          each -> counts.add(new Count(each, ServiceResult.of(() -> batch.query(each, query)))));
    });
    return counts;
  }

  /**
   * Like {@link #countBySource}, but fails with a retriable error if a partition is unavailable.
   */
  public Map<Long, Long> countAllBySource() {
    List<Count> counts = countAll();
    for (Count count : counts) {
      if (count.jobs() instanceof ServiceResult.Rejected<?>(ServiceError error)
          && stillExists(count.partition())) {
        throw error.exception();
      }
    }
    return sumBySource(counts);
  }

  /** Counts the jobs in the available partitions, by the id of each source that has any. */
  public Map<Long, Long> countBySource() {
    return sumBySource(countAll());
  }

  private static Map<Long, Long> sumBySource(List<Count> counts) {
    Map<Long, Long> bySource = new HashMap<>();
    for (Count count : counts) {
      long jobs = count.jobs().toOptional().orElse(JobCount.NONE).total();
      if (jobs > 0) {
        bySource.merge(count.partition().key().sourceId(), jobs, Long::sum);
      }
    }
    return bySource;
  }

  /** Counts the jobs in the available partitions. */
  long count() {
    return countBySource().values().stream().mapToLong(Long::longValue).sum();
  }

  /** Logs each queue of a deleted topic, with the result of {@link #countBySource}. */
  public static void logTopicDeletion(
      ServingCluster cluster, Topic topic, Map<Long, Long> bySource) {
    for (Queue queue : cluster.view().queuesOf(topic.name())) {
      LOG.warn(
          "a topic of a queue was deleted: cluster={} queue={} topic={} expired={}",
          cluster.name(),
          queue.name(),
          topic.name(),
          bySource.getOrDefault(queue.source(topic.name()).orElseThrow().id(), 0L));
    }
  }

  /** Deletes the cluster by calling {@code deletion}, and logs the jobs that its queues had. */
  public void logClusterDeletion(Runnable deletion) {
    List<Queue> queues = List.copyOf(cluster.view().queues());
    Map<Long, Long> bySource = countBySource();
    deletion.run();
    for (Queue queue : queues) {
      long jobs =
          queue.sources().stream().mapToLong(each -> bySource.getOrDefault(each.id(), 0L)).sum();
      logDiscarded(cluster, queue, "cluster_deleted", jobs);
    }
  }

  /** Logs that a request has given up jobs, unless their count is 0. */
  static void logDiscarded(ServingCluster cluster, Queue queue, String cause, long count) {
    if (count > 0) {
      LOG.warn(
          "unfinished events or dead letters were discarded: cluster={} queue={} cause={}"
              + " discarded={}",
          cluster.name(),
          queue.name(),
          cause,
          count);
    }
  }
}
