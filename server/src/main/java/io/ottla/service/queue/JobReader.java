package io.ottla.service.queue;

import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.QueueQuery;
import io.ottla.cluster.api.TieredTopics;
import io.ottla.content.filter.Filter;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.fetch.reader.DecodedBatch;
import io.ottla.service.fetch.reader.RecentBatches;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.queue.JobOutcome;
import io.ottla.state.queue.JobPage;
import io.ottla.state.queue.JobPage.JobRange;
import io.ottla.state.queue.JobState;
import io.ottla.state.queue.JobStatus;
import io.ottla.state.queue.QueueState;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.segment.ReadTarget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Combines the state of a queue's partition with the records in its log. Its methods block, and
 * throw {@link ServiceException} if the state cannot be read, and {@link IOException} if the log
 * cannot. Confined to one request's thread.
 */
final class JobReader {
  final QueuePartition partition;
  final JobMatcher matcher;
  private final RecentBatches batchCache;
  private @Nullable DecodedBatch batch;

  /** Why the offsets below {@link #skippedEndOffset} are skipped, or empty if none are. */
  private Optional<ServiceError> bucketError = Optional.empty();

  private long skippedEndOffset;
  private @Nullable UnreadableJobs unreadable;

  JobReader(QueuePartition partition, JobMatcher matcher, RecentBatches batchCache) {
    this.partition = partition;
    this.batchCache = batchCache;
    this.matcher = matcher;
  }

  /** Fetches the first page of the jobs in {@code [first, end)}, in one state or in all. */
  JobPage page(Optional<JobState> state, long first, long end) {
    matcher.beginPage();
    var query = new QueueQuery.ListJobs(state, first, end);
    return LeaderRetry.call(partition.cluster(), () -> partition.queryOrError(query));
  }

  /** Returns the job at an offset, or empty if it has no event, or one that the queue never had. */
  Optional<Job> find(long offset) throws IOException {
    JobStatus status = statusAt(offset).orElse(null);
    if (status == null) {
      return Optional.empty();
    }
    boolean hasLeft = status.outcome().isPresent();
    // A deleted record can still be in the cache, or share its batch with remaining ones.
    StoredRecord record = hasLeft && offset < offsets().logStartOffset() ? null : recordAt(offset);
    if (record == null || (hasLeft && isBeingErased(record)) || !matches(status.filter(), record)) {
      return Optional.empty();
    }
    var event = new QueueEvent(partition, record, status.job().range());
    Optional<JobOutcome> outcome = status.outcome();
    if (outcome.equals(Optional.of(JobOutcome.SUCCEEDED))
        && mayBeSkipped(status.filter(), record)) {
      outcome = Optional.of(JobOutcome.UNKNOWN);
    }
    return Optional.of(new Job(event, status.job().state(), status.history(), outcome));
  }

  /** The scan may have decoded a matching record with a schema that has since been deleted. */
  private boolean mayBeSkipped(String filter, StoredRecord record) throws IOException {
    return !filter.isEmpty()
        && !matcher.matchesDecoded(compile(filter), partition.topic().name(), record);
  }

  /** Returns the state of the job at an offset, without reading its event. */
  JobState stateAt(long offset) {
    return statusAt(offset).map(status -> status.job().state()).orElse(JobState.FINISHED);
  }

  private Optional<JobStatus> statusAt(long offset) {
    matcher.beginPage();
    var query = new QueueQuery.DescribeJob(offset);
    return LeaderRetry.call(partition.cluster(), () -> partition.queryOrError(query)).stream()
        .findFirst();
  }

  LogOffsets offsets() {
    return LeaderRetry.call(partition.cluster(), partition::offsets);
  }

  /** Takes and scans pass over such a record of the current batch, and record no outcome. */
  private boolean isBeingErased(StoredRecord record) {
    int leaderEpoch = Objects.requireNonNull(batch).leaderEpoch();
    return partition.cluster().view().erasures().runningIn(partition.topic().id()).stream()
        .anyMatch(erasure -> erasure.covers(partition.id().partition(), leaderEpoch, record));
  }

  /** Returns those of the offsets that have an unfinished job, without reading any event. */
  List<Long> unfinishedAmong(NavigableSet<Long> offsets) {
    List<Long> unfinished = new ArrayList<>();
    for (Long first = offsets.first(); first != null; ) {
      JobPage page = page(Optional.empty(), first, QueueState.NEVER);
      for (JobRange job : page.jobs()) {
        if (job.state().isUnfinished()) {
          unfinished.addAll(offsets.subSet(job.range().first(), job.range().end()));
        }
      }
      first = page.hasMore() ? offsets.ceiling(page.nextOffset()) : null;
    }
    return unfinished;
  }

  /** Reads one job of a range. Empty if it has no event, or one that the filter excludes. */
  Optional<Job> read(JobPage page, JobRange range, long offset) throws IOException {
    StoredRecord record = recordAt(offset);
    String filter = partition.queue().settings().filter().orElse("");
    if (record == null || (range.state() == JobState.UNSCANNED && !matches(filter, record))) {
      return Optional.empty();
    }
    var event = new QueueEvent(partition, record, range.range());
    return Optional.of(new Job(event, range.state(), page.historyOf(offset), Optional.empty()));
  }

  /** Returns null if the record was deleted or its transaction was aborted. */
  @Nullable StoredRecord recordAt(long offset) throws IOException {
    if (batch == null || offset < batch.baseOffset() || offset >= batch.nextOffset()) {
      batch = null; // The read may wait for memory.
      batch = partition.batchAt(batchCache, offset, false, ReadTarget.HEAP);
    }
    if (batch == null) {
      return null;
    }
    int index = batch.indexOf(offset);
    boolean exists =
        index < batch.records().size() && batch.records().get(index).offset() == offset;
    return exists ? batch.records().get(index) : null;
  }

  /**
   * Skips all offloaded events from now on, because each further attempt could take seconds.
   *
   * @return false if the failure is not one of the bucket
   */
  boolean trySkip(IOException failure) throws IOException {
    bucketError = TieredTopics.bucketErrorOf(failure);
    if (bucketError.isPresent()) {
      QueueKey key = partition.key();
      skippedEndOffset = partition.reader(0).remoteEndOffset(key.topicId(), key.partition());
    }
    return bucketError.isPresent();
  }

  boolean isSkipped(long offset) {
    return offset < skippedEndOffset;
  }

  /** Counts a job that the request passes over, because it is skipped or corrupt. */
  void noteUnreadable(long offset) {
    unreadable =
        unreadable == null
            ? new UnreadableJobs(
                partition.topic().name(), partition.key().partition(), offset, offset, 1)
            : unreadable.plus(offset);
  }

  Optional<UnreadableJobs> unreadable() {
    return Optional.ofNullable(unreadable);
  }

  /** Returns the failure that made this reader skip events, if any. */
  Optional<ServiceError> bucketError() {
    return bucketError;
  }

  private Filter compile(String filter) {
    return Filter.compile(filter).withStrictness(partition.queue().hasStrictFilter());
  }

  private boolean matches(String filter, StoredRecord record) throws IOException {
    return filter.isEmpty() || matcher.matches(compile(filter), partition.topic().name(), record);
  }
}
