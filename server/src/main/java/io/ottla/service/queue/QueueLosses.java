package io.ottla.service.queue;

import io.ottla.cluster.api.QueueQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Topic;
import io.ottla.state.queue.QueueState.QueueCounts;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts and logs the jobs that a request removes from queues. Counting blocks to query the
 * leaders, and misses events that are published concurrently. Stateless.
 */
public final class QueueLosses {
  private static final Logger LOG = LoggerFactory.getLogger(QueueLosses.class);
  private static final int MAX_NAMED_QUEUES = 10;

  private QueueLosses() {}

  /**
   * Returns how many jobs the deletion of a topic removes, by the id of each source that has any.
   *
   * @param isForced if false, fails with {@code DATA_LOSS_NOT_ALLOWED} if there are any, and with a
   *     retriable error if a partition is unavailable. If true, omits such partitions
   */
  public static ServiceResult<Map<Long, Long>> ofTopicDeletion(
      ServingCluster cluster, Topic topic, boolean isForced) {
    List<ServedQueue> queues =
        cluster.view().queuesOf(topic.name()).stream()
            .map(queue -> ServedQueue.of(cluster, queue, _ -> true).forTopic(topic))
            .toList();
    Map<Long, Long> bySource = new HashMap<>();
    QueueCounts total = QueueCounts.NONE;
    for (ServedQueue queue : ServedQueue.batched(queues)) {
      if (!isForced
          && queue.awaitReady().then(ServedQueue::counts)
              instanceof ServiceResult.Rejected<?>(ServiceError error)
          && queue.refresh().isPresent()) {
        return ServiceResult.rejected(
            error.withContext("without \"force\", the topic's unfinished jobs must be counted"));
      }
      QueueCounts counts = availableCounts(queue);
      if (jobsOf(counts) > 0) {
        bySource.put(queue.partitions().getFirst().key().sourceId(), jobsOf(counts));
        total = total.plus(counts);
      }
    }
    return isForced || bySource.isEmpty()
        ? ServiceResult.ok(bySource)
        : ServiceResult.rejected(forceRequired(topic, total, namesOf(queues, topic, bySource)));
  }

  private static String namesOf(List<ServedQueue> queues, Topic topic, Map<Long, Long> bySource) {
    String names =
        queues.stream()
            .map(ServedQueue::queue)
            .filter(queue -> bySource.containsKey(sourceId(queue, topic)))
            .map(Queue::name)
            .limit(MAX_NAMED_QUEUES)
            .collect(Collectors.joining(", "));
    return bySource.size() > MAX_NAMED_QUEUES ? names + ", ..." : names;
  }

  private static long sourceId(Queue queue, Topic topic) {
    return queue.source(topic.name()).orElseThrow().id();
  }

  private static ServiceError forceRequired(Topic topic, QueueCounts total, String queues) {
    return ServiceError.of(
            ErrorCode.DATA_LOSS_NOT_ALLOWED,
            ("topic %s has %s and %s in its queues and webhooks (%s): finish them, delete those"
                    + " queues, or delete the topic with force=true (ottla topic delete --force)")
                .formatted(
                    topic.name(),
                    pluralize(total.unfinished(), "unfinished job"),
                    pluralize(total.dead(), "dead letter"),
                    queues))
        .inField("force");
  }

  private static String pluralize(long count, String noun) {
    return count + " " + noun + (count == 1 ? "" : "s");
  }

  /** Logs each queue of a deleted topic, with the result of {@link #ofTopicDeletion}. */
  public static void logTopicDeletion(
      ServingCluster cluster, Topic topic, Map<Long, Long> bySource) {
    for (Queue queue : cluster.view().queuesOf(topic.name())) {
      LOG.warn(
          "a topic of a queue was deleted: cluster={} queue={} topic={} expired={}",
          cluster.name(),
          queue.name(),
          topic.name(),
          bySource.getOrDefault(sourceId(queue, topic), 0L));
    }
  }

  /** Deletes a cluster by calling {@code deletion}, and logs the jobs that its queues had. */
  public static ServiceResult<Done> logClusterDeletion(
      ServingCluster cluster, Supplier<ServiceResult<Done>> deletion) {
    List<ServedQueue> queues =
        cluster.view().queues().stream()
            .map(queue -> ServedQueue.of(cluster, queue, _ -> true))
            .toList();
    List<Long> jobs = ServedQueue.batched(queues).stream().map(QueueLosses::countJobs).toList();
    ServiceResult<Done> result = deletion.get();
    if (result instanceof ServiceResult.Ok<Done>) {
      for (int i = 0; i < queues.size(); i++) {
        logDiscarded(cluster, queues.get(i).queue(), "cluster_deleted", jobs.get(i));
      }
    }
    return result;
  }

  /** Counts the unfinished events and dead letters in those partitions that are available. */
  static long countJobs(ServedQueue queue) {
    return jobsOf(availableCounts(queue));
  }

  private static QueueCounts availableCounts(ServedQueue queue) {
    return queue.partitions().stream()
        .map(queue.batchedQuery(new QueueQuery.CountEvents()))
        .map(counts -> counts.orElse(QueueCounts.NONE))
        .reduce(QueueCounts.NONE, QueueCounts::plus);
  }

  private static long jobsOf(QueueCounts counts) {
    return counts.unfinished() + counts.dead();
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
