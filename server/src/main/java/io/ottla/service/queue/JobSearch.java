package io.ottla.service.queue;

import io.ottla.service.queue.JobSelector.Matching;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.state.queue.JobHistory;
import io.ottla.state.queue.JobPage;
import io.ottla.state.queue.JobPage.JobRange;
import io.ottla.state.queue.JobState;
import io.ottla.state.queue.QueueState;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the jobs that match a selector, for one request. The work is bounded for all partitions
 * together, but at least one job is examined. Not thread-safe.
 */
final class JobSearch {
  /** The number of jobs or ranges after which a search ends, even if few of them matched. */
  private static final int MAX_EXAMINED = 50_000;

  private static final Duration MAX_DURATION = Duration.ofSeconds(5);

  private final Matching selector;
  private final boolean needsEvents;
  private final long startNanos = System.nanoTime();
  private final Map<QueueKey, UnreadableJobs> unreadable = new LinkedHashMap<>();
  private int examined;
  private boolean isLimitReached;

  /**
   * Consecutive matching jobs.
   *
   * @param job present if the event was read. The range then has only this job
   */
  record Match(DeliveryRange range, Optional<String> lastError, Optional<Job> job) {}

  /** Receives the matches in offset order. */
  interface Sink {
    /** Returns false if the match was not taken, which ends the search before it. */
    boolean add(Match match) throws IOException;
  }

  /**
   * Creates a search.
   *
   * @param needsEvents if false, dead letters are not read unless the selector depends on their
   *     events. Other jobs always are, because an offset may turn out to have no job
   */
  JobSearch(Matching selector, boolean needsEvents) {
    this.selector = selector;
    this.needsEvents = needsEvents || selector.readsEvents();
  }

  /** Returns whether the search has ended because of the work done, and so may be empty. */
  boolean isLimitReached() {
    return isLimitReached;
  }

  /** Returns the jobs that were passed over, because their events are corrupt. */
  List<UnreadableJobs> unreadable() {
    return List.copyOf(unreadable.values());
  }

  /** Returns the offset at which the search has ended early, or {@link QueueState#NEVER}. */
  long search(JobReader reader, long first, Sink sink) throws IOException {
    JobPage page = null;
    while (page == null || page.hasMore()) {
      page =
          reader.page(selector.state(), page == null ? first : page.nextOffset(), QueueState.NEVER);
      for (JobRange jobs : page.jobs()) {
        long nextOffset = searchRange(reader, page, jobs, sink);
        if (nextOffset < jobs.range().end()) {
          return nextOffset;
        }
      }
    }
    return QueueState.NEVER;
  }

  private long searchRange(JobReader reader, JobPage page, JobRange jobs, Sink sink)
      throws IOException {
    DeliveryRange range = jobs.range();
    boolean readsEvents = needsEvents || jobs.state() != JobState.DEAD;
    boolean needsError = !readsEvents || selector.error().isPresent();
    List<JobHistory.Entry> history =
        needsError && range.reason().isEmpty() ? page.historyOf(range) : List.of();
    long offset = range.first();
    while (offset < range.end() && mayExamineMore(reader)) {
      // The jobs of a range have the same last error, unless that is only in their histories.
      DeliveryRange next =
          history.isEmpty() ? range.slice(offset, range.end()) : one(range, offset);
      Optional<String> error = Job.lastErrorOf(next, history);
      if (selector.matchesError(error.orElse(""))) {
        next = readsEvents ? one(range, offset) : next;
        Optional<Job> job =
            readsEvents ? readIfMatches(reader, page, jobs, offset) : Optional.empty();
        if ((job.isPresent() || !readsEvents)
            && !sink.add(new Match(next, job.isPresent() ? job.get().lastError() : error, job))) {
          break;
        }
      }
      offset = next.end();
    }
    return offset;
  }

  private static DeliveryRange one(DeliveryRange range, long offset) {
    return range.slice(offset, offset + 1);
  }

  private boolean mayExamineMore(JobReader reader) {
    isLimitReached =
        examined >= MAX_EXAMINED
            || reader.matcher.isLimitReached()
            || (examined > 0 && System.nanoTime() - startNanos > MAX_DURATION.toNanos());
    examined++;
    return !isLimitReached;
  }

  private Optional<Job> readIfMatches(JobReader reader, JobPage page, JobRange jobs, long offset)
      throws IOException {
    try {
      Optional<Job> job = reader.read(page, jobs, offset);
      return job.isPresent() && matches(reader, job.get().event().record())
          ? job
          : Optional.empty();
    } catch (CorruptBatchException e) {
      reader.noteUnreadable(offset);
      unreadable.put(reader.partition.key(), reader.unreadable().orElseThrow());
      return Optional.empty();
    }
  }

  private boolean matches(JobReader reader, StoredRecord record) throws IOException {
    String topic = reader.partition.topic().name();
    return (selector.key().isEmpty() || reader.matcher.hasKey(selector.key().get(), record))
        && (selector.filter().isEmpty()
            || reader.matcher.matches(selector.filter().get(), topic, record));
  }
}
