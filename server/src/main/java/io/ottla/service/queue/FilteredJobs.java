package io.ottla.service.queue;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.content.filter.Filter;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.Consequence.Count;
import io.ottla.platform.result.Consequence.Kind;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.Queue;
import io.ottla.state.queue.JobState;
import io.ottla.state.queue.QueueCounts;
import io.ottla.state.queue.QueueState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Counts the jobs of a queue or webhook by their events, for one request and in one {@link
 * JobSearch}. As in {@link QueueLosses}, a concurrent publish is not counted. Not thread-safe.
 */
final class FilteredJobs {
  private final JobMatcher matcher;
  private final Jobs jobs = new Jobs();
  private final JobSearch search;
  private final Condition condition;
  private long count;

  private interface Condition {
    boolean holds(Job job, JobMatcher matcher) throws LeaderCallException;
  }

  private FilteredJobs(ServingCluster cluster, JobSearch search, Condition condition) {
    this.matcher = new JobMatcher(cluster);
    this.search = search;
    this.condition = condition;
  }

  /**
   * Returns the removal of jobs by a change, which needs force, also if not all jobs could be
   * examined. Blocks for one {@link JobSearch}. Below feature level 2, a new filter leaves the
   * scanned jobs alone.
   *
   * <p>A job in flight counts, because it would not be retried. A dead letter does not, because the
   * filter judges it only when it is redriven. A job on which the filter fails counts, because it
   * would lose its due time and its turn as a dead letter.
   *
   * @throws ServiceException a retriable error if the jobs cannot be read
   */
  static List<Consequence> find(ServingCluster cluster, Queue before, Queue after) {
    if (after.settings().filter().isEmpty()
        || after.settings().filter().equals(before.settings().filter())
        || cluster.featureLevel() < FeatureLevel.V2_0) {
      return List.of();
    }
    // The search reads the events of all jobs except dead letters.
    var search = new JobSearch(JobSelector.Matching.ALL, /* needsEvents= */ false);
    Count count =
        new FilteredJobs(cluster, search, isExcludedBy(after))
            .countIn(
                ServedQueue.of(cluster, before, kept -> after.consumes(kept.topic().name())),
                "unfinished job",
                QueueCounts::unfinished);
    String format =
        count.value() > 0
            ? "The new filter would remove %s of %s."
            : "The new filter may remove %s of %s, because not all of them could be checked.";
    return List.of(
        Consequence.of(Kind.JOBS_FILTERED, count, List.of(before.name()), format).guarded());
  }

  /**
   * Counts the matching dead letters that the queue's filter would remove once they are redriven.
   */
  static Count countExcluded(ServedQueue queue, JobSelector.Matching selector) {
    var search = new JobSearch(selector.in(JobState.DEAD), /* needsEvents= */ true);
    return new FilteredJobs(queue.cluster(), search, isExcludedBy(queue.queue()))
        .countIn(queue, "dead letter", QueueCounts::dead);
  }

  /** Like {@link #countExcluded(ServedQueue, JobSelector.Matching)}, among jobs that were read. */
  static Count countExcluded(ServedQueue queue, List<Job> jobs) {
    Condition isExcluded = isExcludedBy(queue.queue());
    var matcher = new JobMatcher(queue.cluster());
    long count = 0;
    try {
      for (Job job : jobs) {
        if (job.state() == JobState.DEAD && isExcluded.holds(job, matcher)) {
          count++;
        }
      }
    } catch (LeaderCallException e) {
      throw e.error().exception();
    }
    return new Count(count, "dead letter");
  }

  /** Counts the waiting jobs of a key. */
  static Count countWaiting(ServedQueue queue, ByteBuffer key) {
    var selector =
        new JobSelector.Matching(
            Optional.empty(), Optional.of(key), Optional.empty(), Optional.empty());
    var search = new JobSearch(selector, /* needsEvents= */ true);
    return new FilteredJobs(queue.cluster(), search, (job, _) -> job.state().isWaiting())
        .countIn(queue, "waiting job", QueueCounts::unfinished);
  }

  private static Condition isExcludedBy(Queue queue) {
    Filter filter = ScannedQueues.filterOf(queue).orElseThrow();
    return (job, matcher) ->
        !matcher.matchesDecoded(
            filter, job.event().partition().topic().name(), job.event().record());
  }

  /**
   * Counts the jobs that meet the condition. Those behind an open transaction cannot be examined.
   *
   * @param candidates the upper bound, in case not all jobs are examined
   */
  private Count countIn(ServedQueue queue, String noun, ToLongFunction<QueueCounts> candidates) {
    boolean isComplete = true;
    for (QueuePartition partition : queue.partitions()) {
      isComplete =
          isComplete
              && jobs.read(partition, matcher, reader -> search.search(reader, 0, this::add))
                  == QueueState.NEVER;
    }
    QueueCounts counts = queue.awaitLeaders(ServedQueue::counts);
    isComplete &= counts.unstable() == 0;
    return new Count(count, isComplete ? count : candidates.applyAsLong(counts), noun);
  }

  private boolean add(JobSearch.Match match) throws IOException {
    if (match.job().isPresent() && condition.holds(match.job().get(), matcher)) {
      count++;
    }
    return true;
  }
}
