package io.ottla.service.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.cluster.api.TieredTopics;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.service.fetch.reader.HeldParts;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.fetch.reader.RecentBatches;
import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.service.queue.JobSelector.ById;
import io.ottla.service.queue.JobSelector.ByPosition;
import io.ottla.service.queue.JobSelector.Named;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.queue.JobState;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.ChangeJob;
import io.ottla.state.queue.QueueState;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.DecompressionBusyException;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.segment.BucketUnavailableException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Finds and changes the jobs that a request names, in a queue on which the caller has been
 * authorized. All methods block. Thread-safe.
 */
public final class Jobs {
  /** The maximum number of jobs that one request may name. */
  public static final int MAX_SELECTED = 1000;

  private static final Duration TRANSACTION_WAIT = Duration.ofSeconds(3);

  /** How long a search for finished jobs may read events whose ids are not indexed yet. */
  private static final Duration UNINDEXED_SEARCH_TIME = Duration.ofSeconds(5);

  private final RecentBatches batchCache = new RecentBatches();

  /**
   * A page of a listing. Its key is that of a {@link QueuePosition}.
   *
   * @param unreadable the jobs that the page omits, because their events are damaged
   */
  public record Listing(Page<Job> page, List<UnreadableJobs> unreadable) {}

  /**
   * The jobs that a {@link Named} selector has found.
   *
   * @param unreadable the jobs that were skipped, of which some may have the id too
   * @param bucketError the reason, if it is an outage and not known damage
   */
  public record Selection(
      List<Job> jobs, List<UnreadableJobs> unreadable, Optional<ServiceError> bucketError) {
    /** Returns the error for an absent job, which says which jobs were skipped. */
    private ServiceException notFound() {
      if (unreadable.isEmpty()) {
        return bucketError.map(ServiceError::exception).orElseGet(Jobs::notFound);
      }
      String text = "no readable job has this id, and " + UnreadableJobs.describe(unreadable);
      return bucketError
          .map(cause -> cause.withContext(text).exception())
          .orElseGet(() -> new ServiceException(ErrorCode.JOB_NOT_FOUND, text));
    }

    /** Fails during an outage, because a skipped job with the same id would run unchanged. */
    private JobChanges toChanges(List<Position> changed) {
      if (bucketError.isPresent()) {
        String text = "the readable jobs were changed, but " + UnreadableJobs.describe(unreadable);
        throw bucketError.get().withContext(text).exception();
      }
      return changesOf(changed, jobs.size() - changed.size(), unreadable);
    }
  }

  /** Identifies a job without its event. */
  public record Position(QueuePartition partition, long offset) {
    /** Returns the position of a job. */
    public static Position of(Job job) {
      return new Position(job.event().partition(), job.event().offset());
    }

    private String describe() {
      return partition.topic().name() + "-" + partition.key().partition() + "@" + offset;
    }
  }

  interface Read<T> {
    T from(JobReader reader) throws IOException;
  }

  /** Returns the operations on the jobs that match some conditions. */
  public MatchingJobs matching() {
    return new MatchingJobs(this);
  }

  /**
   * Like {@link #find}, but an id without an unfinished job also selects its latest job in each
   * partition. That fails with {@code NOT_READY} while a large log is being indexed.
   */
  public Selection describe(ServedQueue queue, Named selector, ReadLimits limits) {
    return find(queue, selector, limits, true);
  }

  /**
   * Returns at least one job, or fails with {@code JOB_NOT_FOUND}. If the job could be behind an
   * open transaction, waits a few seconds for that to end, and then fails with {@code
   * TRANSACTION_OPEN}. A search for an id skips the jobs that it cannot read. If it finds no other
   * while the bucket is unavailable, it fails with {@code BUCKET_UNAVAILABLE}.
   */
  private Selection find(ServedQueue queue, Named selector, ReadLimits limits) {
    return find(queue, selector, limits, false);
  }

  private Selection find(ServedQueue queue, Named selector, ReadLimits limits, boolean addsLatest) {
    Selection found = selectAll(queue, selector, limits, OptionalLong.empty());
    // An id may have been used again since its earlier job was cancelled or dead-lettered.
    if (found.jobs().stream()
        .noneMatch(job -> job.state().isUnfinished() || selector instanceof ByPosition)) {
      queue.partitions().forEach(Jobs::awaitStable);
      OptionalLong deadlineNanos =
          addsLatest
              ? OptionalLong.of(System.nanoTime() + UNINDEXED_SEARCH_TIME.toNanos())
              : OptionalLong.empty();
      found = selectAll(queue, selector, limits, deadlineNanos);
    }
    if (found.jobs().isEmpty()) {
      throw found.notFound();
    }
    return found;
  }

  /** With a deadline, an id also selects its latest job; see {@link JobIdSearch#findLatest}. */
  private Selection selectAll(
      ServedQueue queue, Named selector, ReadLimits limits, OptionalLong deadlineNanos) {
    List<Job> jobs = new ArrayList<>();
    var matcher = new JobMatcher(queue.cluster());
    var collector =
        new RecordCollector(
            queue.cluster(),
            new ReadLimits(MAX_SELECTED, limits.maxBytes(), Duration.ZERO, limits.memory())
                .withRaw(limits.raw()));
    List<UnreadableJobs> unreadable = new ArrayList<>();
    Optional<ServiceError> bucketError = Optional.empty();
    for (QueuePartition partition : queue.partitions()) {
      JobReader reader =
          readAndCollect(
              partition,
              matcher,
              collector,
              each -> select(each, selector, deadlineNanos, collector, jobs));
      reader.unreadable().ifPresent(unreadable::add);
      bucketError = bucketError.or(reader::bucketError);
    }
    return new Selection(jobs, unreadable, bucketError);
  }

  /** Adds the selected jobs of one partition to a list. The reader then knows what it skipped. */
  private JobReader select(
      JobReader reader,
      Named selector,
      OptionalLong deadlineNanos,
      RecordCollector collector,
      List<Job> jobs)
      throws IOException {
    Collection<Long> offsets =
        switch (selector) {
          case ById(String id) -> findById(reader, id.getBytes(UTF_8), deadlineNanos);
          case ByPosition positions -> positions.offsetsIn(reader.partition);
        };
    ServiceError tooMany =
        selector instanceof ById
            ? ServiceError.invalid("id", "id selects too many jobs; select them by position")
            : ServiceError.invalid("events", "events selects too many jobs for one request");
    if (offsets.size() > MAX_SELECTED) {
      throw tooMany.exception();
    }
    boolean includesFinished = selector instanceof ByPosition || deadlineNanos.isPresent();
    for (long offset : offsets) {
      if (reader.matcher.isLimitReached()) {
        throw tooMany.exception();
      }
      Job job = reader.find(offset).orElse(null);
      if (job != null && (job.state() != JobState.FINISHED || includesFinished)) {
        if (!collect(job, collector, jobs)) {
          throw (jobs.isEmpty() ? RecordCollector.memoryExhaustedError() : tooMany).exception();
        }
      }
    }
    return reader;
  }

  private static NavigableSet<Long> findById(
      JobReader reader, byte[] id, OptionalLong deadlineNanos) throws IOException {
    NavigableSet<Long> offsets = JobIdSearch.find(reader, id, MAX_SELECTED + 1);
    if (deadlineNanos.isPresent()) {
      long fromOffset = offsets.isEmpty() ? 0 : offsets.last() + 1;
      JobIdSearch.findLatest(reader, id, fromOffset, deadlineNanos.getAsLong())
          .ifPresent(offsets::add);
    }
    return offsets;
  }

  /** Adds a job with its decoded value to a list, and returns false if it does not fit. */
  static boolean collect(Job job, RecordCollector collector, List<Job> jobs)
      throws LeaderCallException {
    StoredRecord record = collector.decodeAndAdd(job.event().record());
    if (record == null) {
      return false;
    }
    var event = new QueueEvent(job.event().partition(), record, job.event().range());
    return jobs.add(new Job(event, job.state(), job.history(), job.outcome()));
  }

  /** Waits until the events that the partition has now are below its last stable offset. */
  private static void awaitStable(QueuePartition partition) {
    LogOffsets offsets = LeaderRetry.call(partition.cluster(), partition::offsets);
    if (offsets.lastStableOffset() < offsets.logEndOffset()
        && !becomesStable(partition, offsets.logEndOffset())) {
      throw ServiceError.of(
              ErrorCode.TRANSACTION_OPEN,
              "the job may be behind an open transaction in topic " + partition.topic().name())
          .retrySoon()
          .exception();
    }
  }

  private static boolean becomesStable(QueuePartition partition, long endOffset) {
    long deadlineNanos = System.nanoTime() + TRANSACTION_WAIT.toNanos();
    try (Waiter waiter = partition.cluster().waiters().register(List.of(partition.id()))) {
      while (ServiceResult.of(partition::offsets)
          .toOptional()
          .filter(now -> now.lastStableOffset() >= endOffset)
          .isEmpty()) {
        long remainingNanos = deadlineNanos - System.nanoTime();
        if (remainingNanos <= 0) {
          return false;
        }
        waiter.await(remainingNanos);
      }
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /**
   * Changes jobs, durably. A job that is selected by its position need not be readable, unless it
   * is to be rescheduled.
   *
   * <ul>
   *   <li>Cancelling succeeds for a job that is already cancelled.
   *   <li>Rescheduling calls {@link QueuePartition#checkHeldUntilDue} before any change. It skips
   *       the jobs that will not be delivered again, unless there are no others.
   *   <li>Both fail with {@code JOB_NOT_FOUND} if all jobs have finished. If one is in flight, the
   *       others are changed, and the error is {@code JOB_NOT_WAITING}.
   *   <li>Discarding also removes the job that blocks an ordered queue.
   * </ul>
   *
   * <p>See also the errors of {@link #find}.
   */
  public JobChanges change(ServedQueue queue, Named selector, JobAction action, ReadLimits limits) {
    return switch (action) {
      case JobAction.SetDueTime _ when action.equals(JobAction.cancel()) ->
          cancel(queue, selector, limits);
      case JobAction.SetDueTime(long dueMs) -> {
        Selection found = find(queue, selector, limits);
        yield action
            .describe(beginAudit(action.operation(), positionsOf(found)))
            .call(() -> reschedule(found, dueMs));
      }
      case JobAction.Settle settle when selector instanceof ByPosition positions ->
          settle(queue, settle, positions, List.of());
      case JobAction.Settle settle -> {
        Selection found = find(queue, selector, limits);
        yield settle(queue, settle, ByPosition.of(positionsOf(found)), found.unreadable());
      }
    };
  }

  /**
   * Counts the jobs whose state allows an action, and changes nothing. Fails like {@link #find},
   * and like {@link QueuePartition#checkHeldUntilDue}.
   */
  public JobChanges dryRun(ServedQueue queue, Named selector, JobAction action, ReadLimits limits) {
    Selection found = find(queue, selector, limits);
    List<Job> jobs = found.jobs().stream().filter(job -> wouldChange(action, job)).toList();
    int skipped = found.jobs().size() - jobs.size();
    validateDelays(jobs, action);
    return new JobChanges(
        jobs.size(), List.of(), skipped, List.of(), found.unreadable(), Optional.empty());
  }

  /** Unlike a matching job, a named one is rescheduled if it is due, and discarded if it blocks. */
  private static boolean wouldChange(JobAction action, Job job) {
    if (action.operation() == OperationType.JOB_RESCHEDULE) {
      return job.state().isWaiting() && !job.isExhausted();
    }
    return action.appliesTo(job.state()) || (action.equals(JobAction.discard()) && isBlocking(job));
  }

  private static boolean isBlocking(Job job) {
    return job.event()
        .partition()
        .query(new QueueQuery.DescribeFailures())
        .flatMap(QueueQuery.Failures::blocking)
        .filter(blocking -> blocking.first() == job.event().offset())
        .isPresent();
  }

  private static JobChanges changesOf(
      List<Position> jobs, long skipped, List<UnreadableJobs> unreadable) {
    return new JobChanges(jobs.size(), jobs, skipped, List.of(), unreadable, Optional.empty());
  }

  private JobChanges cancel(ServedQueue queue, Named selector, ReadLimits limits) {
    Selection found;
    try {
      found = find(queue, selector, limits);
    } catch (ServiceException e) {
      boolean isUnreadable =
          e.code() == ErrorCode.BUCKET_UNAVAILABLE || e.code() == ErrorCode.DAMAGED_RECORD;
      if (!isUnreadable || !(selector instanceof ByPosition positions) || positions.size() != 1) {
        throw e;
      }
      // A single position identifies the job without its event.
      return cancelUnreadable(positions.in(queue).getFirst());
    }
    return beginAudit(OperationType.JOB_CANCEL, positionsOf(found))
        .call(() -> setDueTime(found, found.jobs(), QueueState.NEVER));
  }

  private JobChanges cancelUnreadable(Position job) {
    return beginAudit(OperationType.JOB_CANCEL, List.of(job))
        .call(() -> {
          Change change = changeOne(job, new ChangeJob(job.offset(), QueueState.NEVER, -1));
          if (change != Change.CHANGED) {
            throw change == Change.GONE ? notFound() : notWaiting(change);
          }
          return changesOf(List.of(job), 0, List.of());
        });
  }

  private static List<Position> positionsOf(Selection selection) {
    return selection.jobs().stream().map(Position::of).toList();
  }

  private static AuditedOperation beginAudit(OperationType type, List<Position> jobs) {
    QueuePartition first = jobs.getFirst().partition();
    return AuditedOperation.begin(type, first.queue().name())
        .in(first.cluster().name())
        .with("jobs", jobs.stream().map(Position::describe).toList());
  }

  /** Redrives or discards dead letters, one partition after another. */
  private JobChanges settle(
      ServedQueue queue,
      JobAction.Settle action,
      ByPosition selected,
      List<UnreadableJobs> unreadable) {
    List<String> positions = selected.in(queue).stream().map(Position::describe).toList();
    var audit = queue.beginAudit(action.operation()).with("jobs", positions);
    boolean isDiscard = action.equals(JobAction.discard());
    long settled = 0;
    try {
      for (QueuePartition partition : queue.partitions()) {
        List<Ack> acks =
            selected.offsetsIn(partition).stream()
                .map(offset -> new Ack(action.type(), 0, offset, offset + 1))
                .toList();
        settled += acks.isEmpty() ? 0 : partition.ack(acks).settledEvents();
      }
    } catch (ServiceException e) {
      throw (settled > 0 ? audit.with("count", settled) : audit).reject(e.error());
    } finally {
      if (isDiscard) {
        QueueLosses.logDiscarded(queue.cluster(), queue.queue(), "discard", settled);
      }
    }
    audit.with("count", settled).succeed();
    long skipped = positions.size() - settled;
    List<Position> unfinished =
        isDiscard && skipped > 0 ? findUnfinished(queue, selected) : List.of();
    return new JobChanges(settled, List.of(), skipped, unfinished, unreadable, Optional.empty());
  }

  private List<Position> findUnfinished(ServedQueue queue, ByPosition selected) {
    List<Position> jobs = new ArrayList<>();
    var matcher = new JobMatcher(queue.cluster());
    for (QueuePartition partition : queue.partitions()) {
      var offsets = selected.offsetsIn(partition);
      if (offsets.isEmpty()) {
        continue;
      }
      try {
        read(partition, matcher, reader -> reader.unfinishedAmong(offsets))
            .forEach(offset -> jobs.add(new Position(partition, offset)));
      } catch (ServiceException e) {
        throw e.error().withContext("the dead letters were discarded").exception();
      }
    }
    return jobs;
  }

  private JobChanges reschedule(Selection found, long dueMs) {
    List<Job> tracked = found.jobs().stream().filter(job -> job.state().isTracked()).toList();
    List<Job> jobs = tracked.stream().filter(job -> !job.isExhausted()).toList();
    if (jobs.isEmpty()) {
      throw tracked.isEmpty() ? found.notFound() : exhausted();
    }
    validateDelays(jobs, new JobAction.SetDueTime(dueMs));
    return setDueTime(found, jobs, dueMs);
  }

  private static void validateDelays(List<Job> jobs, JobAction action) {
    if (action instanceof JobAction.SetDueTime(long dueMs)) {
      jobs.forEach(job -> job.event().partition().checkHeldUntilDue(List.of(job.toChange(dueMs))));
    }
  }

  /**
   * Changes some of the found jobs. The state of one does not keep the others from being changed.
   */
  private JobChanges setDueTime(Selection found, List<Job> jobs, long dueMs) {
    List<Position> changed = new ArrayList<>();
    List<Change> refused = new ArrayList<>();
    try {
      for (Job job : jobs) {
        var position = Position.of(job);
        Change change = changeOne(position, job.toChange(dueMs));
        switch (change) {
          case CHANGED -> changed.add(position);
          case IN_FLIGHT, EXHAUSTED -> refused.add(change);
          case GONE -> {}
        }
      }
      if (!refused.isEmpty()) {
        throw notWaiting(refused.getLast());
      }
    } catch (ServiceException e) {
      throw changed.isEmpty()
          ? e
          : e.error().withContext("only some of the selected jobs were changed").exception();
    }
    if (changed.isEmpty()) {
      throw found.notFound();
    }
    return found.toChanges(changed);
  }

  /** What became of a command that cancels or reschedules one job. */
  private enum Change {
    CHANGED,
    /** The job has finished, or was cancelled before a rescheduling. */
    GONE,
    IN_FLIGHT,
    EXHAUSTED
  }

  private Change changeOne(Position job, ChangeJob command) {
    QueuePartition partition = job.partition();
    if (partition.changeJob(command).isChanged()) {
      return Change.CHANGED;
    }
    var matcher = new JobMatcher(partition.cluster());
    return switch (read(partition, matcher, reader -> reader.stateAt(job.offset()))) {
      case CANCELLED -> command.isCancellation() ? Change.CHANGED : Change.GONE;
      case FINISHED -> Change.GONE;
      case DEAD -> Change.EXHAUSTED;
      // A job that is waiting now was in flight when the command was applied.
      case IN_FLIGHT, READY, SCHEDULED, RETRYING, BLOCKED, UNSCANNED -> Change.IN_FLIGHT;
    };
  }

  private static ServiceException notWaiting(Change change) {
    return change == Change.EXHAUSTED
        ? exhausted()
        : new ServiceException(
            ErrorCode.JOB_NOT_WAITING,
            "a worker is processing the job; try again when that attempt has ended");
  }

  private static ServiceException exhausted() {
    return new ServiceException(
        ErrorCode.JOB_NOT_WAITING,
        "the job is a dead letter, or has no attempts left; redrive or discard it");
  }

  private static ServiceException notFound() {
    return new ServiceException(
        ErrorCode.JOB_NOT_FOUND,
        "the queue has no such job: it never had the event, the event was deleted, or the job has"
            + " finished and cannot be changed");
  }

  /** Runs a read that collects jobs, and repeats it if the first job had to wait for memory. */
  <T> T readAndCollect(
      QueuePartition partition, JobMatcher matcher, RecordCollector collector, Read<T> read) {
    ServiceResult<T> result;
    do {
      result = ServiceResult.of(() -> read(partition, matcher, read));
    } while (collector.awaitMemory());
    collector.releaseUnusedMemory();
    return result.orThrow();
  }

  <T> T read(QueuePartition partition, JobMatcher matcher, Read<T> read) {
    return HeldParts.call(() -> readWithPermit(partition, matcher, read));
  }

  private <T> T readWithPermit(QueuePartition partition, JobMatcher matcher, Read<T> read) {
    try {
      return read.from(new JobReader(partition, matcher, batchCache));
    } catch (LeaderCallException e) {
      throw e.error().exception();
    } catch (BucketUnavailableException e) {
      throw TieredTopics.toError(e).exception();
    } catch (DecompressionBusyException e) {
      throw RecordCollector.toError(e).exception();
    } catch (CorruptBatchException e) {
      throw new ServiceException(ErrorCode.DAMAGED_RECORD, QueueState.CORRUPTION_REASON);
    } catch (IOException e) {
      throw partition.group().readBarrierError().orElseGet(partition::unavailable).exception();
    }
  }
}
