package io.ottla.service.queue;

import io.ottla.platform.result.Page;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.audit.OperationType;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.service.queue.JobSearch.Match;
import io.ottla.service.queue.JobSelector.Matching;
import io.ottla.state.queue.ErrorGroup;
import io.ottla.state.queue.JobState;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.ChangeJob;
import io.ottla.state.queue.QueueResult.ChangeJobResult;
import io.ottla.state.queue.QueueState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Lists, counts and changes the jobs that match some conditions, in a queue on which the caller has
 * been authorized. All methods block. Thread-safe.
 *
 * <p>Invariant: a request does a bounded amount of work, in the order of {@link QueuePosition}. It
 * returns a position to continue from unless it has examined every job. If it fails after it has
 * changed jobs, it returns them and the position of the failure instead of the error.
 */
public final class MatchingJobs {
  /** The limit of a change that takes all matching jobs. */
  public static final long NO_LIMIT = Long.MAX_VALUE;

  /** The number of commands or acknowledgements after which a request returns. */
  private static final int MAX_CHANGES = 1000;

  /** The number of distinct errors after which a summary returns. */
  private static final int MAX_ERRORS = 1000;

  private final Jobs jobs;

  /**
   * The number of matching jobs in one page.
   *
   * @param countByError by {@linkplain ErrorGroup#mask masked} last error, which is empty for jobs
   *     without one
   */
  public record Summary(
      Map<Optional<String>, Long> countByError,
      List<UnreadableJobs> unreadable,
      Optional<QueuePosition> next) {}

  MatchingJobs(Jobs jobs) {
    this.jobs = jobs;
  }

  /** Lists a page of jobs. Corrupt events are only counted. */
  public Jobs.Listing list(
      ServedQueue queue, Matching selector, QueuePosition from, ReadLimits limits) {
    var matcher = new JobMatcher(queue.cluster());
    var search = new JobSearch(selector, /* needsEvents= */ true);
    var collector = new RecordCollector(queue.cluster(), limits);
    List<Job> found = new ArrayList<>();
    JobSearch.Sink sink = match -> Jobs.collect(match.job().orElseThrow(), collector, found);
    Optional<QueuePosition> next =
        forEachPartition(
            queue,
            from,
            (partition, first) ->
                jobs.readAndCollect(
                    partition, matcher, collector, reader -> search.search(reader, first, sink)));
    if (next.isPresent() && found.isEmpty() && !search.isLimitReached()) {
      throw RecordCollector.memoryExhaustedError().exception();
    }
    return new Jobs.Listing(new Page<>(found, next.map(QueuePosition::key)), search.unreadable());
  }

  /** Counts a page of jobs by their last error. */
  public Summary summarize(ServedQueue queue, Matching selector, QueuePosition from) {
    var matcher = new JobMatcher(queue.cluster());
    var search = new JobSearch(selector, /* needsEvents= */ false);
    Map<Optional<String>, Long> counts = new HashMap<>();
    JobSearch.Sink sink =
        match -> {
          Optional<String> error = match.lastError().map(ErrorGroup::mask);
          boolean fits = counts.size() < MAX_ERRORS || counts.containsKey(error);
          if (fits) {
            counts.merge(error, match.range().count(), Long::sum);
          }
          return fits;
        };
    Optional<QueuePosition> next =
        forEachPartition(
            queue,
            from,
            (partition, first) ->
                jobs.read(partition, matcher, reader -> search.search(reader, first, sink)));
    return new Summary(counts, search.unreadable(), next);
  }

  /** Counts the jobs of a page that {@link #change} would change. */
  public JobChanges dryRun(
      ServedQueue queue, Matching selector, JobAction action, QueuePosition from) {
    var change = new Change(queue, selector, action, NO_LIMIT, /* isDryRun= */ true);
    return change.toResult(forEachPartition(queue, from, change::applyIn));
  }

  /**
   * Changes a page of jobs, durably. Jobs whose state does not allow the change are skipped. All
   * dead letters are redriven or discarded in one request if there is neither a limit nor another
   * condition. Such a request fails instead of returning a position.
   *
   * @param limit the number of changed jobs at which the whole change ends, or {@link #NO_LIMIT}
   */
  public JobChanges change(
      ServedQueue queue, Matching selector, JobAction action, QueuePosition from, long limit) {
    var change = new Change(queue, selector, action, limit, /* isDryRun= */ false);
    var audit = action.describe(queue.beginAudit(action.operation()));
    audit.with("jobs", selector.describe());
    return audit.call(() -> {
      try {
        return change.toResult(forEachPartition(queue, from, change::applyIn));
      } finally {
        audit.with("count", change.count);
        if (action.operation() == OperationType.DEAD_LETTER_DISCARD) {
          QueueLosses.logDiscarded(queue.cluster(), queue.queue(), "discard", change.count);
        }
      }
    });
  }

  private interface PartitionStep {
    /** Returns the offset at which the request ends, or {@link QueueState#NEVER} to go on. */
    long run(QueuePartition partition, long firstOffset);
  }

  private static Optional<QueuePosition> forEachPartition(
      ServedQueue queue, QueuePosition from, PartitionStep step) {
    for (QueuePartition partition : from.remainingPartitions(queue)) {
      long offset = step.run(partition, from.firstOffsetIn(partition));
      if (offset != QueueState.NEVER) {
        return Optional.of(QueuePosition.of(partition, offset));
      }
    }
    return Optional.empty();
  }

  /** One request to change jobs. Confined to its thread. */
  private final class Change {
    private final JobAction action;
    private final long limit;
    private final boolean isDryRun;
    private final boolean takesAllDeadLetters;
    private final JobMatcher matcher;
    private final JobSearch search;
    private final List<Jobs.Position> changed = new ArrayList<>();

    // What was found in the current partition. None holds an event.
    private final List<Ack> acks = new ArrayList<>();
    private final List<ChangeJob> commands = new ArrayList<>();

    private int remainingChanges = MAX_CHANGES;
    private long selected;
    private long count;
    private long skipped;

    Change(ServedQueue queue, Matching selector, JobAction action, long limit, boolean isDryRun) {
      boolean settles = action instanceof JobAction.Settle;
      this.action = action;
      this.limit = limit;
      this.isDryRun = isDryRun;
      this.takesAllDeadLetters =
          settles
              && !isDryRun
              && limit == NO_LIMIT
              && !selector.readsEvents()
              && selector.error().isEmpty();
      this.matcher = new JobMatcher(queue.cluster());
      this.search = new JobSearch(settles ? selector.in(JobState.DEAD) : selector, !settles);
    }

    JobChanges toResult(Optional<QueuePosition> next) {
      return new JobChanges(
          count, changed, skipped, List.of(), search.unreadable(), next.filter(_ -> count < limit));
    }

    long applyIn(QueuePartition partition, long first) {
      long skippedBefore = skipped;
      acks.clear();
      commands.clear();
      try {
        long nextOffset = find(partition, first);
        if (!acks.isEmpty()) {
          count += partition.ack(List.copyOf(acks)).settledEvents();
        }
        partition.checkHeldUntilDue(commands);
        return isDryRun ? nextOffset : Math.min(nextOffset, changeEach(partition));
      } catch (ServiceException e) {
        if (count == 0 || isDryRun || takesAllDeadLetters) {
          throw e;
        }
        // An error would hide the count. If it persists, the next request gets it.
        skipped = skippedBefore;
        return first;
      }
    }

    private long find(QueuePartition partition, long first) {
      if (takesAllDeadLetters && action instanceof JobAction.Settle(AckType type)) {
        acks.add(new Ack(type, 0, first, QueueState.NEVER));
        return QueueState.NEVER;
      }
      return jobs.read(partition, matcher, reader -> search.search(reader, first, this::add));
    }

    private boolean add(Match match) {
      if (match.job().filter(job -> !action.appliesTo(job)).isPresent()) {
        skipped++;
      } else if (isDryRun) {
        count += match.range().count();
        // A dry run checks only the oldest job, which usually expires first.
        if (commands.isEmpty() && action instanceof JobAction.SetDueTime(long dueMs)) {
          match.job().ifPresent(job -> commands.add(job.toChange(dueMs)));
        }
      } else if (remainingChanges-- <= 0 || selected >= limit) {
        return false;
      } else if (action instanceof JobAction.Settle(AckType type)) {
        long size = Math.min(match.range().count(), limit - selected);
        acks.add(new Ack(type, 0, match.range().first(), match.range().first() + size));
        selected += size;
      } else if (action instanceof JobAction.SetDueTime(long dueMs)) {
        commands.add(match.job().orElseThrow().toChange(dueMs));
        selected++;
      }
      return true;
    }

    /** Returns the offset of the first job that failed, or {@link QueueState#NEVER}. */
    private long changeEach(QueuePartition partition) {
      Set<Long> rescheduled = new TreeSet<>(partition.rescheduleInBulk(commands));
      rescheduled.forEach(offset -> changed.add(new Jobs.Position(partition, offset)));
      count += rescheduled.size();
      commands.removeIf(command -> rescheduled.contains(command.offset()));
      List<ServiceResult<ChangeJobResult>> results = partition.changeJobs(commands);
      long failedOffset = QueueState.NEVER;
      ServiceError failure = null;
      for (int i = 0; i < results.size(); i++) {
        long offset = commands.get(i).offset();
        switch (results.get(i)) {
          case ServiceResult.Ok<ChangeJobResult>(var result) when result.isChanged() -> {
            changed.add(new Jobs.Position(partition, offset));
            count++;
          }
          case ServiceResult.Ok<ChangeJobResult> _ -> skipped++;
          case ServiceResult.Rejected<ChangeJobResult>(var error) -> {
            failure = error;
            failedOffset = Math.min(failedOffset, offset);
          }
        }
      }
      if (failure != null && count == 0) {
        throw failure.exception();
      }
      return failedOffset;
    }
  }
}
