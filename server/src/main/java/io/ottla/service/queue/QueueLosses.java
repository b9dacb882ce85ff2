package io.ottla.service.queue;

import com.google.common.collect.Maps;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.QueueConstraints;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.Consequence.Kind;
import io.ottla.platform.result.Preflight;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.QueueOrder;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.queue.JobCount;
import io.ottla.state.queue.QueueState;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The unfinished jobs and dead letters that an operation would remove from queues and webhooks.
 * Every such operation has {@link #find} as a guard of its {@link Preflight}, except that an
 * erasure uses {@link ErasedJobs}. Immutable.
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

  private final ServingCluster cluster;

  /** The affected partitions of queues, by the offset below which their jobs are removed. */
  private final Map<Long, List<QueuePartition>> partitionsByEndOffset;

  /** Whether the operation spares unfinished jobs, except those of webhooks. */
  private final boolean isRetention;

  private record Count(QueuePartition partition, ServiceResult<JobCount> jobs) {}

  private QueueLosses(
      ServingCluster cluster,
      List<QueuePartition> partitions,
      ToLongFunction<QueuePartition> endOffset,
      boolean isRetention) {
    this.isRetention = isRetention;
    this.cluster = cluster;

    this.partitionsByEndOffset =
        partitions.stream().collect(Collectors.groupingBy(endOffset::applyAsLong));
  }

  public static QueueLosses ofTopicDeletion(ServingCluster cluster, Topic topic) {
    return ofAllJobs(cluster, partitionsOf(cluster, topic));
  }

  /**
   * Returns the losses if a topic's oldest events are deleted.
   *
   * @param newStartOffsets the first offset to keep, by the number of each affected partition
   */
  public static QueueLosses ofEventDeletion(
      ServingCluster cluster, Topic topic, Map<Integer, Long> newStartOffsets) {
    return ofJobsBelow(cluster, topic, newStartOffsets, /* isRetention= */ false);
  }

  /**
   * Returns the dead letters, and jobs of webhooks, below the {@link
   * QueueConstraints#expiringOffsets}. May block.
   */
  public static QueueLosses ofRetention(ServingCluster cluster, Topic topic, TopicConfig config) {

    Map<Integer, Long> offsets = QueueConstraints.expiringOffsets(cluster, topic, config);
    return ofJobsBelow(cluster, topic, offsets, /* isRetention= */ true);
  }

  /** Returns the losses if a queue's definition is replaced by one that may lack some topics. */
  public static QueueLosses ofQueueChange(ServingCluster cluster, Queue before, Queue after) {
    Queue removed =
        before.with(
            before.sources().stream()
                .filter(source -> after.source(source.topic()).isEmpty())
                .toList());
    return ofAllJobs(cluster, partitionsOf(cluster, List.of(removed)));
  }

  static QueueLosses ofQueueDeletion(ServingCluster cluster, Queue queue) {
    return ofAllJobs(cluster, partitionsOf(cluster, List.of(queue)));
  }

  /**
   * Rejects a reset that would remove jobs. Only Kafka clients can reset a queue, and they cannot
   * force that.
   */
  static void checkReset(QueuePartition partition, long offset) {
    var losses =
        new QueueLosses(
            partition.cluster(), List.of(partition), _ -> offset, /* isRetention= */ false);
    try {
      new Preflight(partition.cluster().name(), "move the start of " + partition.queue().name())
          .guard(losses::find)
          .require(Consent.DEFAULT);
    } catch (ServiceException e) {
      throw e.error()
          .withContext("a reset cannot be forced, unlike deleting the queue before it")
          .exception();
    }
  }

  /** Returns all jobs of a cluster. */
  public static QueueLosses ofCluster(ServingCluster cluster) {
    return ofAllJobs(cluster, partitionsOf(cluster, cluster.view().queues()));
  }

  private static QueueLosses ofAllJobs(ServingCluster cluster, List<QueuePartition> partitions) {
    return new QueueLosses(cluster, partitions, _ -> QueueState.NEVER, /* isRetention= */ false);
  }

  /** Returns the jobs that depend on the order of a topic's keys or partitions. */
  public static QueueLosses ofOrderedQueues(ServingCluster cluster, Topic topic) {
    return ofAllJobs(
        cluster,
        partitionsOf(cluster, topic).stream()
            .filter(partition -> partition.queue().settings().order() != QueueOrder.NONE)
            .toList());
  }

  private static QueueLosses ofJobsBelow(
      ServingCluster cluster, Topic topic, Map<Integer, Long> endOffsets, boolean isRetention) {
    List<QueuePartition> affected =
        partitionsOf(cluster, topic).stream()
            .filter(partition -> endOffsets.containsKey(partition.key().partition()))
            .toList();
    return new QueueLosses(
        cluster,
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

  /** Returns the removal of the jobs, which needs force. Fails like {@link #countByQueue}. */
  public List<Consequence> find() {
    return describe(countByQueue());
  }

  /**
   * Counts the jobs by the name of their queue.
   *
   * @throws ServiceException a retriable error if a partition is unavailable for longer than an
   *     election
   */
  public Map<String, JobCount> countByQueue() {
    Map<String, JobCount> byQueue = new HashMap<>();
    for (Count count : LeaderRetry.call(cluster, this::countAllOrFail)) {
      Queue queue = count.partition().queue();
      JobCount jobs = count.jobs().toOptional().orElse(JobCount.NONE);
      boolean sparesUnfinished = isRetention && queue.webhook().isEmpty();
      byQueue.merge(
          queue.name(), sparesUnfinished ? new JobCount(0, jobs.dead()) : jobs, JobCount::plus);
    }
    return byQueue;
  }

  static List<Consequence> describe(Map<String, JobCount> byQueue) {
    String format = "This would remove %s of %s.";
    return List.of(
        Consequence.ofEach(
                Kind.JOBS_REMOVED,
                Maps.transformValues(byQueue, JobCount::unfinished),
                "unfinished job",
                format)
            .guarded(),
        Consequence.ofEach(
                Kind.DEAD_LETTERS_REMOVED,
                Maps.transformValues(byQueue, JobCount::dead),
                "dead letter",
                format)
            .guarded());
  }

  private boolean stillExists(QueuePartition partition) {
    return cluster.view().queueOfSource(partition.key().sourceId()).isPresent()
        && cluster.view().topic(partition.topic().id()).isPresent();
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
    return sumBySource(countAllOrFail());
  }

  private List<Count> countAllOrFail() {
    List<Count> counts = countAll();
    for (Count count : counts) {
      if (count.jobs() instanceof ServiceResult.Rejected<?>(ServiceError error)
          && stillExists(count.partition())) {
        throw error.exception();
      }
    }
    return counts;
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
