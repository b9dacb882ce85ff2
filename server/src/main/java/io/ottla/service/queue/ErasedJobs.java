package io.ottla.service.queue;

import io.ottla.cluster.api.JobsOfKeys;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.fetch.reader.HeldParts;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.queue.CancelErased;
import io.ottla.state.queue.JobCount;
import io.ottla.state.queue.QueueResult.CancelErasedResult;
import io.ottla.storage.record.KeyDigests;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The unfinished jobs and dead letters of the events that an erasure removes, in all queues and
 * webhooks of a topic. As in {@link QueueLosses}, they include the jobs behind an open transaction,
 * and events that a queue has yet to recognize as aborted or filtered.
 *
 * <p>Each method blocks while the leaders read the parts of the log in which any queue has a job.
 * The memory for that does not depend on the number of jobs. Not thread-safe.
 */
public final class ErasedJobs {
  private final ServingCluster cluster;
  private final Topic topic;
  private final KeyDigests keys;
  private final List<Long> endOffsets;

  private CancelErasedResult cancelled = CancelErasedResult.NONE;

  /** Receives the jobs of one queue among some offsets of a partition. */
  private interface Visitor {
    void visit(QueuePartition partition, List<Long> offsets, JobCount jobs);
  }

  /**
   * Selects jobs.
   *
   * @param endOffsets the offset below which the keys are erased, by partition number
   */
  public ErasedJobs(ServingCluster cluster, Topic topic, KeyDigests keys, List<Long> endOffsets) {
    this.cluster = cluster;
    this.topic = topic;
    this.keys = keys;
    this.endOffsets = endOffsets;
  }

  /**
   * Returns the removal of the jobs, which needs force.
   *
   * @throws ServiceException a retriable error if a partition or the bucket is unavailable
   */
  public List<Consequence> find() {
    Map<String, JobCount> byQueue = new HashMap<>();
    visitAll((partition, _, jobs) -> byQueue.merge(partition.queue().name(), jobs, JobCount::plus));
    return QueueLosses.describe(byQueue);
  }

  /**
   * Cancels the jobs durably, including those in flight. Safe to repeat.
   *
   * @return the counts of this instance
   * @throws ServiceException a retriable error, after which some jobs may be left
   */
  public CancelErasedResult cancel() {
    visitAll((partition, offsets, _) ->
        cancelled = cancelled.plus(partition.cancelErased(new CancelErased(offsets))));
    return cancelled;
  }

  /** Visits the jobs of the queues that still exist. */
  private void visitAll(Visitor visitor) {
    for (int number = 0; number < endOffsets.size(); number++) {
      var id = new PartitionId(topic.id(), number);
      long offset = 0;
      while (offset < endOffsets.get(number) && !cluster.view().queuesOf(topic.name()).isEmpty()) {
        var query = new LeaderQuery.FindJobsOfKeys(id, keys, offset, endOffsets.get(number));
        JobsOfKeys found =
            LeaderRetry.call(
                cluster,
                () ->
                    HeldParts.call(
                        () -> cluster.dataGroup(topic, id.partition()).queryLeader(query)));
        for (var jobs : found.bySource().entrySet()) {
          cluster
              .view()
              .queueOfSource(jobs.getKey())
              .flatMap(queue -> ServedQueue.ofPartition(cluster, queue, id))
              .map(queue -> queue.partitions().getFirst())
              .ifPresent(partition -> visitor.visit(partition, found.offsets(), jobs.getValue()));
        }
        offset = found.nextOffset();
      }
    }
  }
}
