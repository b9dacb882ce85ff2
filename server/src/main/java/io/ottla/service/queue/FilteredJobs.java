package io.ottla.service.queue;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.content.filter.Filter;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.Queue;
import io.ottla.state.queue.QueueState;
import java.io.IOException;
import java.util.List;

/**
 * Counts the unfinished jobs that a new filter would remove from a queue or webhook, for one
 * request. As in {@link QueueLosses}, a concurrent publish is not counted. Not thread-safe.
 *
 * <p>A job in flight counts, because it would not be retried. A dead letter does not, because the
 * filter judges it only when it is redriven. A job on which the filter fails counts, because it
 * would lose its due time and its turn as a dead letter.
 */
public final class FilteredJobs {
  private final Filter filter;
  private final JobMatcher matcher;
  private final Jobs jobs = new Jobs();
  private final JobSearch search =
      new JobSearch(JobSelector.Matching.ALL, /* needsEvents= */ false);
  private long count;

  private FilteredJobs(ServingCluster cluster, Filter filter) {
    this.filter = filter;
    this.matcher = new JobMatcher(cluster);
  }

  /**
   * Checks that a change is forced, or that its filter removes no job. Blocks for one {@link
   * JobSearch}. Below feature level 2, a new filter leaves the scanned jobs alone, and is not
   * checked.
   *
   * @throws ServiceException {@code DATA_LOSS_NOT_ALLOWED} with the number of jobs, also if not all
   *     could be examined, or a retriable error if they cannot be read
   */
  public static void check(ServingCluster cluster, Queue before, Queue after, boolean isForced) {
    if (isForced
        || after.settings().filter().isEmpty()
        || after.settings().filter().equals(before.settings().filter())
        || cluster.featureLevel() < FeatureLevel.V2_0) {
      return;
    }
    var removed = new FilteredJobs(cluster, ScannedQueues.filterOf(after).orElseThrow());
    boolean isComplete = removed.countIn(ServedQueue.of(cluster, before, _ -> true).partitions());
    if (removed.count > 0 || !isComplete) {
      String jobs = QueueLosses.pluralize(removed.count, "unfinished job");
      String effect =
          removed.count == 0
              ? "may remove unfinished jobs, because not all of them could be checked"
              : "would remove " + (isComplete ? jobs : "at least " + jobs);
      String detail =
          "the new filter of %s %s: finish or cancel jobs, or %s"
              .formatted(before.name(), effect, QueueLosses.USE_FORCE);
      throw ServiceError.of(ErrorCode.DATA_LOSS_NOT_ALLOWED, detail).inField("force").exception();
    }
  }

  /** Returns whether {@link #check} rejects a change that is not forced. */
  public static boolean needsForce(ServingCluster cluster, Queue before, Queue after) {
    try {
      check(cluster, before, after, /* isForced= */ false);
      return false;
    } catch (ServiceException e) {
      return true;
    }
  }

  /** Returns whether all jobs were examined. Those behind an open transaction cannot be. */
  private boolean countIn(List<QueuePartition> partitions) {
    boolean isComplete = true;
    try {
      for (QueuePartition partition : partitions) {
        var counts =
            LeaderRetry.call(
                partition.cluster(), () -> partition.queryOrError(new QueueQuery.CountEvents()));
        isComplete &= counts.unstable() == 0;
        if (jobs.read(partition, matcher, reader -> search.search(reader, 0, this::add))
            != QueueState.NEVER) {
          return false;
        }
      }
    } catch (ServiceException e) {
      throw e.error()
          .withContext("without \"force\", the unfinished jobs must be counted")
          .inField("force")
          .exception();
    }
    return isComplete;
  }

  /** The search reads the events of all jobs except dead letters. */
  private boolean add(JobSearch.Match match) throws IOException {
    QueueEvent event = match.job().map(Job::event).orElse(null);
    if (event != null
        && !matcher.matchesDecoded(filter, event.partition().topic().name(), event.record())) {
      count++;
    }
    return true;
  }
}
