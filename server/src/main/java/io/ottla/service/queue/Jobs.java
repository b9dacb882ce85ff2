package io.ottla.service.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.TieredTopics;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.service.fetch.reader.HeldParts;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.fetch.reader.RecentBatches;
import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.state.queue.JobPage;
import io.ottla.state.queue.JobPage.JobRange;
import io.ottla.state.queue.JobState;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.ChangeJob;
import io.ottla.state.queue.QueueState;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.DecompressionBusyException;
import io.ottla.storage.record.DueTime;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.segment.BucketUnavailableException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Lists, finds, cancels and reschedules the jobs of a queue on which the caller has been
 * authorized. All methods block. Thread-safe.
 */
public final class Jobs {
  /** The maximum number of jobs that one id may select. */
  public static final int MAX_SELECTED = 1000;

  /** The number of offsets after which a listing returns, even if few of them had a job. */
  private static final int MAX_EXAMINED_OFFSETS = 50_000;

  private static final Duration TRANSACTION_WAIT = Duration.ofSeconds(3);

  private final RecentBatches batchCache = new RecentBatches();

  /** Selects jobs in each partition of a {@link ServedQueue}. */
  public sealed interface Selector {
    /** Selects the unfinished, dead and recently cancelled jobs that were published with an id. */
    record ById(String id) implements Selector {}

    /** Selects the job at an offset, in any state. */
    record ByOffset(long offset) implements Selector {}
  }

  /**
   * A page of a listing. Its key is that of a {@link QueuePosition}.
   *
   * @param unreadable the jobs that the page omits, because their events are damaged
   */
  public record Listing(Page<Job> page, List<UnreadableJobs> unreadable) {}

  /**
   * The jobs that a {@link Selector} has found.
   *
   * @param unreadable the jobs that were skipped, of which some may have the id too
   * @param bucketError the reason, if it is an outage and not known damage
   */
  public record Selection(
      List<Job> jobs, List<UnreadableJobs> unreadable, Optional<ServiceError> bucketError) {
    /** Makes an error for an absent job say which jobs were skipped. */
    private ServiceError explain(ServiceError error) {
      if (error.code() != ErrorCode.JOB_NOT_FOUND || unreadable.isEmpty()) {
        return error;
      }
      String text = "no readable job has this id, and " + UnreadableJobs.describe(unreadable);
      return bucketError
          .map(cause -> cause.withContext(text))
          .orElseGet(() -> ServiceError.of(ErrorCode.JOB_NOT_FOUND, text));
    }

    /** Fails during an outage, because a skipped job with the same id would run unchanged. */
    private ServiceResult<Changes> toChanges(ServiceResult<List<Position>> changed) {
      if (changed instanceof ServiceResult.Ok<?> && bucketError.isPresent()) {
        String text = "the readable jobs were changed, but " + UnreadableJobs.describe(unreadable);
        return ServiceResult.rejected(bucketError.get().withContext(text));
      }
      return changed.mapError(this::explain).map(positions -> new Changes(positions, unreadable));
    }
  }

  /**
   * The jobs that were cancelled or rescheduled.
   *
   * @param unreadable the damaged jobs, which become dead letters and may have the id too
   */
  public record Changes(List<Position> jobs, List<UnreadableJobs> unreadable) {}

  /**
   * The result of redriving or discarding dead letters.
   *
   * @param unfinished the selected jobs that a discard has left in the queue, because they are not
   *     dead letters
   */
  public record Settled(long count, List<Position> unfinished) {}

  /** Selects the dead letters to redrive or discard. */
  public sealed interface DeadLetters {
    /** Selects all dead letters of the queue. */
    record All() implements DeadLetters {}

    /** Selects the dead letters at these offsets of each partition. */
    record Listed(Map<QueueKey, List<Long>> offsets) implements DeadLetters {}

    /** Selects the dead letters at these positions. */
    static DeadLetters at(List<Position> jobs) {
      return new Listed(
          jobs.stream()
              .collect(
                  Collectors.groupingBy(
                      job -> job.partition().key(),
                      Collectors.mapping(Position::offset, Collectors.toList()))));
    }
  }

  /** Identifies a job without its event. */
  public record Position(QueuePartition partition, long offset) {
    /** Returns the position of a job. */
    public static Position of(Job job) {
      return new Position(job.event().partition(), job.event().offset());
    }
  }

  private interface Read<T> {
    T from(JobReader reader) throws IOException;
  }

  /**
   * Lists the jobs in a tracked state, by topic, partition and offset. Corrupt events are only
   * counted.
   */
  public ServiceResult<Listing> list(
      ServedQueue queue, JobState state, QueuePosition from, ReadLimits limits) {
    var matcher = new JobMatcher(queue.cluster());
    Lister lister = new Lister(state, new RecordCollector(queue.cluster(), limits));
    for (QueuePartition partition : from.remainingPartitions(queue)) {
      long first = from.firstOffsetIn(partition);
      switch (readAndCollect(
          partition, matcher, lister.collector, reader -> lister.addFrom(reader, first))) {
        case ServiceResult.Rejected<Long>(ServiceError error) -> {
          return ServiceResult.rejected(error);
        }
        case ServiceResult.Ok<Long>(Long next) when next != QueueState.NEVER -> {
          return lister.jobs.isEmpty() && !lister.isLimitReached
              ? ServiceResult.rejected(RecordCollector.memoryExhaustedError())
              : ServiceResult.ok(lister.toListing(Optional.of(QueuePosition.of(partition, next))));
        }
        case ServiceResult.Ok<Long> _ -> {}
      }
    }
    return ServiceResult.ok(lister.toListing(Optional.empty()));
  }

  /**
   * Returns at least one job, or fails with {@code JOB_NOT_FOUND}. If the job could be behind an
   * open transaction, waits a few seconds for that to end, and then fails with {@code
   * TRANSACTION_OPEN}. A search for an id skips the jobs that it cannot read. If it finds no other
   * while the bucket is unavailable, it fails with {@code BUCKET_UNAVAILABLE}.
   */
  public ServiceResult<Selection> find(ServedQueue queue, Selector selector, ReadLimits limits) {
    return selectAll(queue, selector, limits)
        .then(
            found -> {
              // An id may have been used again since its earlier job was cancelled or
              // dead-lettered.
              boolean isFound =
                  found.jobs().stream()
                      .anyMatch(
                          job ->
                              job.state().isUnfinished() || selector instanceof Selector.ByOffset);
              return isFound
                  ? ServiceResult.ok(found)
                  : awaitAllStable(queue).then(_ -> selectAll(queue, selector, limits));
            })
        .then(
            found ->
                found.jobs().isEmpty()
                    ? Jobs.<Selection>notFound().mapError(found::explain)
                    : ServiceResult.ok(found));
  }

  private ServiceResult<Selection> selectAll(
      ServedQueue queue, Selector selector, ReadLimits limits) {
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
      switch (readAndCollect(
          partition, matcher, collector, reader -> select(reader, selector, collector, jobs))) {
        case ServiceResult.Rejected<JobReader>(ServiceError error) -> {
          return ServiceResult.rejected(error);
        }
        case ServiceResult.Ok<JobReader>(JobReader reader) -> {
          reader.unreadable().ifPresent(unreadable::add);
          bucketError = bucketError.or(reader::bucketError);
        }
      }
    }
    return ServiceResult.ok(new Selection(jobs, unreadable, bucketError));
  }

  /** Adds the selected jobs of one partition to a list. The reader then knows what it skipped. */
  private JobReader select(
      JobReader reader, Selector selector, RecordCollector collector, List<Job> jobs)
      throws IOException {
    Collection<Long> offsets =
        switch (selector) {
          case Selector.ById(String id) ->
              JobIdSearch.find(reader, id.getBytes(UTF_8), MAX_SELECTED + 1);
          case Selector.ByOffset(long offset) -> List.of(offset);
        };
    ServiceError tooMany =
        ServiceError.invalid("id", "id selects too many jobs; select them by position");
    if (offsets.size() > MAX_SELECTED) {
      throw new JobLookupException(tooMany);
    }
    for (long offset : offsets) {
      if (reader.matcher.isLimitReached()) {
        throw new JobLookupException(tooMany);
      }
      Job job = reader.find(offset).orElse(null);
      if (job != null
          && (job.state() != JobState.FINISHED || selector instanceof Selector.ByOffset)) {
        if (!collect(job, collector, jobs)) {
          throw new JobLookupException(
              jobs.isEmpty() ? RecordCollector.memoryExhaustedError() : tooMany);
        }
      }
    }
    return reader;
  }

  /** Adds a job with its decoded value to a list, and returns false if it does not fit. */
  private static boolean collect(Job job, RecordCollector collector, List<Job> jobs)
      throws LeaderCallException {
    StoredRecord record = collector.decodeAndAdd(job.event().record());
    if (record == null) {
      return false;
    }
    var event = new QueueEvent(job.event().partition(), record, job.event().range());
    return jobs.add(new Job(event, job.state(), job.history()));
  }

  private static ServiceResult<?> awaitAllStable(ServedQueue queue) {
    ServiceResult<?> result = ServiceResult.ok(queue);
    for (QueuePartition partition : queue.partitions()) {
      result = result.then(_ -> awaitStable(partition));
    }
    return result;
  }

  /** Waits until the events that the partition has now are below its last stable offset. */
  private static ServiceResult<Long> awaitStable(QueuePartition partition) {
    return LeaderRetry.call(partition.cluster(), partition::offsets)
        .then(
            offsets ->
                offsets.lastStableOffset() >= offsets.logEndOffset()
                        || becomesStable(partition, offsets.logEndOffset())
                    ? ServiceResult.ok(offsets.logEndOffset())
                    : ServiceResult.rejected(
                        ServiceError.of(
                                ErrorCode.TRANSACTION_OPEN,
                                "the job may be behind an open transaction in topic "
                                    + partition.topic().name())
                            .retrySoon()));
  }

  private static boolean becomesStable(QueuePartition partition, long endOffset) {
    long deadlineNanos = System.nanoTime() + TRANSACTION_WAIT.toNanos();
    try (Waiter waiter = partition.cluster().waiters().register(List.of(partition.id()))) {
      while (partition
          .offsets()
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
   * Cancels waiting jobs and discards dead ones, durably. Succeeds for a job that is already
   * cancelled. A job that is selected by its offset need not be readable.
   *
   * @return the jobs that had not finished, or {@code JOB_NOT_FOUND} if all had. If one is in
   *     flight, the others are cancelled, and the result is {@code JOB_NOT_WAITING}. See also
   *     {@link #find}
   */
  public ServiceResult<Changes> cancel(ServedQueue queue, Selector selector, ReadLimits limits) {
    ServiceResult<Selection> selected = find(queue, selector, limits);
    if (selector instanceof Selector.ByOffset(long offset)
        && selected instanceof ServiceResult.Rejected<Selection>(ServiceError error)
        && (error.code() == ErrorCode.BUCKET_UNAVAILABLE
            || error.code() == ErrorCode.DAMAGED_RECORD)) {
      var position = new Position(queue.partitions().getFirst(), offset);
      return beginAudit(OperationType.JOB_CANCEL, List.of(position))
          .end(change(position, new ChangeJob(offset, QueueState.NEVER, -1)))
          .map(job -> new Changes(List.of(job), List.of()));
    }
    return selected.then(
        found ->
            beginAudit(OperationType.JOB_CANCEL, positionsOf(found))
                .end(found.toChanges(changeAll(found.jobs(), QueueState.NEVER))));
  }

  private static List<Position> positionsOf(Selection selection) {
    return selection.jobs().stream().map(Position::of).toList();
  }

  private static AuditedOperation beginAudit(OperationType type, List<Position> jobs) {
    QueuePartition first = jobs.getFirst().partition();
    return AuditedOperation.begin(type, first.queue().name())
        .in(first.cluster().name())
        .with("jobs", jobs.stream().map(job -> positionOf(job.partition(), job.offset())).toList());
  }

  private static String positionOf(QueuePartition partition, long offset) {
    return partition.topic().name() + "-" + partition.key().partition() + "@" + offset;
  }

  /**
   * Redrives or discards dead letters, one partition after another.
   *
   * @param type {@code REDRIVE} or {@code DISCARD}
   */
  public ServiceResult<Settled> settleDeadLetters(
      ServedQueue queue, AckType type, DeadLetters selected) {
    var audit =
        queue.beginAudit(
            type == AckType.REDRIVE
                ? OperationType.DEAD_LETTER_REDRIVE
                : OperationType.DEAD_LETTER_DISCARD);
    boolean isAll = selected instanceof DeadLetters.All;
    Map<QueueKey, List<Long>> listed =
        selected instanceof DeadLetters.Listed(var offsets) ? offsets : Map.of();
    List<String> positions = new ArrayList<>();
    ServiceResult<Long> count = ServiceResult.ok(0L);
    for (QueuePartition partition : queue.partitions()) {
      List<Ack> acks = new ArrayList<>();
      if (isAll) {
        acks.add(new Ack(type, 0, 0, Long.MAX_VALUE));
      }
      for (long offset : listed.getOrDefault(partition.key(), List.of())) {
        acks.add(new Ack(type, 0, offset, offset + 1));
        positions.add(positionOf(partition, offset));
      }
      if (!acks.isEmpty()) {
        count = count.then(sum -> partition.ack(acks).map(result -> sum + result.settledEvents()));
      }
    }
    if (type == AckType.DISCARD) {
      long discarded = count.toOptional().orElse(0L);
      QueueLosses.logDiscarded(queue.cluster(), queue.queue(), "discard", discarded);
    }
    return audit
        .with("jobs", isAll ? "all" : positions)
        .with("count", count.toOptional())
        .end(count)
        .then(
            settled ->
                type == AckType.DISCARD && settled < positions.size()
                    ? findUnfinished(queue, listed)
                        .map(unfinished -> new Settled(settled, unfinished))
                    : ServiceResult.ok(new Settled(settled, List.of())));
  }

  private ServiceResult<List<Position>> findUnfinished(
      ServedQueue queue, Map<QueueKey, List<Long>> selected) {
    List<Position> jobs = new ArrayList<>();
    var matcher = new JobMatcher(queue.cluster());
    for (QueuePartition partition : queue.partitions()) {
      var offsets = new TreeSet<>(selected.getOrDefault(partition.key(), List.of()));
      if (offsets.isEmpty()) {
        continue;
      }
      switch (read(partition, matcher, reader -> reader.unfinishedAmong(offsets))) {
        case ServiceResult.Rejected<List<Long>>(ServiceError error) -> {
          return ServiceResult.rejected(error.withContext("the dead letters were discarded"));
        }
        case ServiceResult.Ok<List<Long>>(List<Long> unfinished) ->
            unfinished.forEach(offset -> jobs.add(new Position(partition, offset)));
      }
    }
    return ServiceResult.ok(jobs);
  }

  /**
   * Sets the due time of waiting jobs, durably. Fails like {@link #cancel}, or with {@code
   * DELAY_EXCEEDS_RETENTION} before any change. Jobs that will not be delivered again are passed
   * over, unless there are no others.
   *
   * @param dueMs in epoch milliseconds; a time in the past means now
   * @return the jobs that were rescheduled
   */
  public ServiceResult<Changes> reschedule(Selection selected, long dueMs) {
    var audit =
        beginAudit(OperationType.JOB_RESCHEDULE, positionsOf(selected))
            .with("due_at", dueMs == 0 ? "now" : Instant.ofEpochMilli(dueMs).toString());
    return audit.end(selected.toChanges(checkAndReschedule(selected.jobs(), dueMs)));
  }

  private ServiceResult<List<Position>> checkAndReschedule(List<Job> selected, long dueMs) {
    List<Job> tracked = selected.stream().filter(job -> job.state().isTracked()).toList();
    List<Job> jobs = tracked.stream().filter(job -> !isExhausted(job)).toList();
    if (jobs.isEmpty()) {
      return tracked.isEmpty() ? notFound() : exhausted();
    }
    ServiceResult<?> checked = ServiceResult.ok(jobs);
    for (Job job : jobs) {
      checked = checked.then(_ -> checkRetention(job, dueMs));
    }
    return checked.then(_ -> changeAll(jobs, dueMs));
  }

  /** Returns whether a job is a dead letter, or becomes one instead of its next delivery. */
  private static boolean isExhausted(Job job) {
    int maxDeliveries = job.event().partition().rules().retry().maxDeliveries();
    return job.state() == JobState.DEAD
        || (job.state().isWaiting() && job.event().range().deliveries() >= maxDeliveries);
  }

  private static ServiceResult<List<Ack>> checkRetention(Job job, long dueMs) {
    QueuePartition partition = job.event().partition();
    long offset = job.event().offset();
    long delayMs = dueMs - partition.cluster().clock().wallMs();
    return partition.validate(
        List.of(new Ack(AckType.POSTPONE, 0, offset, offset + 1, delayMs, "")));
  }

  /** The state of one job does not keep the others from being changed. */
  private ServiceResult<List<Position>> changeAll(List<Job> jobs, long dueMs) {
    List<Position> changed = new ArrayList<>();
    ServiceError failure = null;
    for (Job job : jobs) {
      var position = Position.of(job);
      var command =
          new ChangeJob(position.offset(), dueMs, DueTime.of(job.event().record().headers()));
      if (!(change(position, command)
          instanceof ServiceResult.Rejected<Position>(ServiceError error))) {
        changed.add(position);
      } else if (error.code() == ErrorCode.JOB_NOT_WAITING) {
        failure = error;
      } else if (error.code() != ErrorCode.JOB_NOT_FOUND) {
        failure = error;
        break;
      }
    }
    if (failure != null) {
      return ServiceResult.rejected(
          changed.isEmpty()
              ? failure
              : failure.withContext("only some of the jobs with this id were changed"));
    }
    return changed.isEmpty() ? notFound() : ServiceResult.ok(changed);
  }

  private ServiceResult<Position> change(Position job, ChangeJob command) {
    QueuePartition partition = job.partition();
    return partition
        .changeJob(command)
        .mapError(
            error ->
                error.code() == ErrorCode.TOO_MANY_QUEUES
                    ? error.withContext("too many changed jobs are waiting for their original turn")
                    : error)
        .then(
            result ->
                result.isChanged()
                    ? ServiceResult.ok(job)
                    : read(
                            partition,
                            new JobMatcher(partition.cluster()),
                            reader -> reader.stateAt(job.offset()))
                        .then(state -> explainUnchanged(job, state, command)));
  }

  private static ServiceResult<Position> explainUnchanged(
      Position job, JobState state, ChangeJob command) {
    return switch (state) {
      case CANCELLED -> command.isCancellation() ? ServiceResult.ok(job) : notFound();
      case FINISHED -> notFound();
      case DEAD -> exhausted();
      // A job that is waiting now was in flight when the command was applied.
      case IN_FLIGHT, READY, SCHEDULED, RETRYING, BLOCKED, UNSCANNED ->
          ServiceResult.rejected(
              ErrorCode.JOB_NOT_WAITING,
              "a worker is processing the job; try again when that attempt has ended");
    };
  }

  private static <T> ServiceResult<T> exhausted() {
    return ServiceResult.rejected(
        ErrorCode.JOB_NOT_WAITING,
        "the job is a dead letter, or has no attempts left; redrive or discard it");
  }

  private static <T> ServiceResult<T> notFound() {
    return ServiceResult.rejected(
        ErrorCode.JOB_NOT_FOUND,
        "the queue has no such job: it has finished, was cancelled, or never existed");
  }

  /** Runs a read that collects jobs, and repeats it if the first job had to wait for memory. */
  private <T> ServiceResult<T> readAndCollect(
      QueuePartition partition, JobMatcher matcher, RecordCollector collector, Read<T> read) {
    ServiceResult<T> result;
    do {
      result = read(partition, matcher, read);
    } while (collector.awaitMemory());
    collector.releaseUnusedMemory();
    return result;
  }

  private <T> ServiceResult<T> read(QueuePartition partition, JobMatcher matcher, Read<T> read) {
    return HeldParts.call(() -> readWithPermit(partition, matcher, read));
  }

  private <T> ServiceResult<T> readWithPermit(
      QueuePartition partition, JobMatcher matcher, Read<T> read) {
    try {
      return ServiceResult.ok(read.from(new JobReader(partition, matcher, batchCache)));
    } catch (JobLookupException e) {
      return ServiceResult.rejected(e.error);
    } catch (LeaderCallException e) {
      return ServiceResult.rejected(e.error());
    } catch (BucketUnavailableException e) {
      return ServiceResult.rejected(TieredTopics.toError(e));
    } catch (DecompressionBusyException e) {
      return ServiceResult.rejected(RecordCollector.toError(e));
    } catch (CorruptBatchException e) {
      return ServiceResult.rejected(ErrorCode.DAMAGED_RECORD, QueueState.CORRUPTION_REASON);
    } catch (IOException e) {
      return ServiceResult.rejected(
          partition.group().readBarrierError().orElseGet(partition::unavailable));
    }
  }

  /** Collects one page of a listing. Not thread-safe. */
  private static final class Lister {
    final List<Job> jobs = new ArrayList<>();

    /** Whether the page has ended because of the work done, and so may be empty. */
    boolean isLimitReached;

    private final Map<QueueKey, UnreadableJobs> unreadable = new LinkedHashMap<>();
    private int examined;
    private final JobState state;
    private final RecordCollector collector;

    Lister(JobState state, RecordCollector collector) {
      this.state = state;
      this.collector = collector;
    }

    Listing toListing(Optional<QueuePosition> next) {
      return new Listing(
          new Page<>(jobs, next.map(QueuePosition::key)), List.copyOf(unreadable.values()));
    }

    /** Returns the offset at which the page became full, or {@link QueueState#NEVER}. */
    long addFrom(JobReader reader, long first) throws IOException {
      JobPage page = null;
      while (page == null || page.hasMore()) {
        page =
            reader.page(
                Optional.of(state), page == null ? first : page.nextOffset(), QueueState.NEVER);
        for (JobRange range : page.jobs()) {
          for (long offset = range.range().first(); offset < range.range().end(); offset++) {
            isLimitReached = ++examined > MAX_EXAMINED_OFFSETS || reader.matcher.isLimitReached();
            if (isLimitReached || !tryAdd(reader, page, range, offset)) {
              return offset;
            }
          }
        }
      }
      return QueueState.NEVER;
    }

    private boolean tryAdd(JobReader reader, JobPage page, JobRange range, long offset)
        throws IOException {
      try {
        Optional<Job> job = reader.read(page, range, offset);
        return job.isEmpty() || collect(job.get(), collector, jobs);
      } catch (CorruptBatchException e) {
        reader.noteUnreadable(offset);
        unreadable.put(reader.partition.key(), reader.unreadable().orElseThrow());
        return true;
      }
    }
  }
}
