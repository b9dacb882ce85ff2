package io.ottla.service.fetch;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.LeaderOffsets;
import io.ottla.cluster.api.LongPollPacer;
import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TieredTopics;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.fetch.ReadResolver.ReadableTopic;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.BatchReader.RecordRead;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.service.fetch.reader.FilteredScan;
import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.service.fetch.reader.ScanSummary;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.segment.BucketUnavailableException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * Reads one partition sequentially, without a consumer. Reads are served by the leader, so they see
 * every append that was acknowledged before the tailer was opened. If there is no leader, the most
 * up-to-date replica with a trusted state is used, and {@link FetchResult#fromLeader} is false.
 *
 * <p>Not thread-safe, except that any thread may call {@link #cancel}.
 */
public final class PartitionTailer implements AutoCloseable {
  /** Maximum wait before retrying when no replica is available. A wakeup ends it early. */
  private static final long RETRY_BACKOFF_NANOS = Duration.ofMillis(100).toNanos();

  /** How long to keep retrying while no replica can serve the read. */
  private static final long RETRY_TIMEOUT_NANOS = Duration.ofSeconds(2).toNanos();

  private final ReadResolver resolver;
  private final ServingCluster cluster;
  private final Topic topic;
  private final FetchRequest request;
  private final BatchReader batchReader;

  private final Waiter waiter;
  private final long openedNanos = System.nanoTime();

  /** The offset of the next read. Empty until the start position has been resolved. */
  private OptionalLong nextOffset;

  /**
   * The exclusive end offset. Empty if the read is unbounded or the leader has not resolved it yet.
   */
  private OptionalLong untilOffset = OptionalLong.empty();

  /** The cursor's leader epoch until the position has been checked for truncation, or else -1. */
  private int unvalidatedEpoch;

  /** The scan of the current response. */
  private FilteredScan scan;

  private volatile boolean cancelled;

  /** Why the latest read attempt failed, if it was a request to a remote leader or the bucket. */
  private Optional<ServiceError> callError = Optional.empty();

  private PartitionTailer(
      ReadResolver resolver,
      ReadableTopic topicRef,
      FetchRequest request,
      BatchReader batchReader) {
    this.resolver = resolver;
    this.cluster = topicRef.cluster();
    this.topic = topicRef.topic();
    this.request = request;
    this.batchReader = batchReader;
    this.scan = topicRef.startScan(batchReader, request.limits().quota());

    this.nextOffset =
        request
            .cursor()
            .map(PartitionCursor::nextOffset)
            .or(request::offset)
            .map(OptionalLong::of)
            .orElse(OptionalLong.empty());
    this.unvalidatedEpoch = request.cursor().map(PartitionCursor::leaderEpoch).orElse(-1);
    this.waiter =
        cluster.waiters().register(List.of(new PartitionId(topic.id(), request.partition())));
  }

  /** Opens a tailer at the requested start position. The caller must close it. */
  public static PartitionTailer open(
      ReadResolver resolver, FetchRequest request, BatchReader batchReader) {
    return open(resolver, request, batchReader, false);
  }

  /** Like {@link #open}, but also accepts the cursor of a deleted topic; see {@link #topicId}. */
  public static PartitionTailer openForStream(
      ReadResolver resolver, FetchRequest request, BatchReader batchReader) {
    return open(resolver, request, batchReader, true);
  }

  private static PartitionTailer open(
      ReadResolver resolver, FetchRequest request, BatchReader batchReader, boolean isStream) {
    ReadableTopic topicRef =
        resolver
            .topic(request.cluster(), request.topic(), request.filter())
            .within(request.from(), request.until());
    Topic topic = topicRef.topic();
    UUID requestedId = request.topicId().orElse(topic.id());
    if (!requestedId.equals(topic.id())) {
      throw ServiceError.of(
              ErrorCode.TOPIC_NOT_FOUND,
              "topic %s was recreated: its id is %s, not %s"
                  .formatted(topic.name(), topic.id(), requestedId))
          .inField("topic_id")
          .exception();
    }
    request.cursor().ifPresent(cursor -> validateCursor(cursor, topicRef, isStream));
    ConsumerLookup.validatePartition(topic, request.partition());
    request.limits().reserveReaderMemory(topicRef.filter().memoryBytes());
    return new PartitionTailer(resolver, topicRef, request, batchReader);
  }

  private static void validateCursor(
      PartitionCursor cursor, ReadableTopic source, boolean isStream) {
    UUID id = cursor.topicId();
    if (id.equals(source.topic().id())) {
      return;
    }
    // The cursor may come from a node that has already seen a newer topic.
    if (!source.cluster().canResolve(view -> view.topic(id).isPresent())) {
      throw source.cluster().staleViewError().exception();
    }
    if (!isStream || source.cluster().view().topic(id).isPresent()) {
      throw source.foreignCursor();
    }
  }

  /** Returns the id of the topic. If the cursor has another, the caller must {@link #restart}. */
  public UUID topicId() {
    return topic.id();
  }

  /** A partition reader, and whether it reads from the leader. */
  private record ReadSource(PartitionReader reader, boolean isLeader) {}

  /**
   * Reads the next records, up to the request's limits. Blocks until a record is available, {@code
   * maxWait} expires, the filter's scan limit is reached or {@link #cancel} is called. An
   * unavailable replica is retried for up to two seconds, even if {@code maxWait} is shorter.
   */
  public FetchResult next(Duration maxWait) throws InterruptedException {
    return next(maxWait, false);
  }

  private FetchResult next(Duration maxWait, boolean pacesFirstRead) throws InterruptedException {
    long startNanos = System.nanoTime();
    scan = scan.next();
    for (boolean isPaced = pacesFirstRead; ; isPaced = false) {
      resolver.checkDeleted(cluster, topic);
      FetchResult result = (isPaced ? tryReadPaced() : tryRead()).orElse(null);
      long waitedNanos = System.nanoTime() - startNanos;
      long remainingNanos = maxWait.toNanos() - waitedNanos;
      if (result != null) {
        if (cancelled || isComplete() || scan.isLimitReached() || !result.runs().isEmpty()) {
          return result;
        }
        if (stoppedAfterGap(result)) {
          continue; // there may be a record after the gap
        }
        if (remainingNanos <= 0) {
          return result;
        }
        scan.onEmptyPass();
        waiter.await(remainingNanos);
      } else if ((!cluster.isMultiNode() && selectSource().isEmpty())
          || waitedNanos >= RETRY_TIMEOUT_NANOS) {
        throw callError
            .or(cluster.dataGroup(topic, request.partition())::readBarrierError)
            .orElse(
                CoordinatorErrors.noLeader(
                    "partition " + request.partition() + " of topic " + topic.name()))
            .exception();
      } else {
        waiter.await(RETRY_BACKOFF_NANOS);
      }
    }
  }

  /** Like {@link #next(Duration)}, for the only read of a poll. See {@link LongPollPacer}. */
  FetchResult poll() throws InterruptedException {
    return next(request.limits().maxWait(), cluster.isMultiNode() && nextOffset.isPresent());
  }

  private Optional<FetchResult> tryReadPaced() throws InterruptedException {
    var position =
        Map.of(new TopicPartition(topic.id(), request.partition()), nextOffset.orElseThrow());
    LongPollPacer pacer = cluster.waiters().pacer(topic.id());
    return pacer.pace(
        request.limits().maxWait(),
        request.limits().maxEvents(),
        () -> LeaderOffsets.estimateUnread(cluster, position),
        this::tryRead);
  }

  /**
   * Returns whether a bounded read has reached its end offset. Subsequent reads do not wait for
   * records.
   */
  public boolean isComplete() {
    return untilOffset.isPresent() && nextOffset.orElse(-1) >= untilOffset.getAsLong();
  }

  /** Continues at another offset after a read, and returns the offset that was due next. */
  public long seek(long offset) {
    long previous = nextOffset.orElseThrow();
    nextOffset = OptionalLong.of(offset);
    unvalidatedEpoch = -1;
    return previous;
  }

  /** Returns the cursor of an offset in the partition's present log. */
  public PartitionCursor cursorAt(long offset) {
    int leaderEpoch =
        selectSource()
            .map(source -> source.reader().epochBefore(topic.id(), request.partition(), offset))
            .orElse(-1);
    return new PartitionCursor(topic.id(), request.partition(), offset, leaderEpoch);
  }

  /**
   * Makes the next read start at the request's {@code from}, or else at the oldest event.
   *
   * @return the offset that was due next
   */
  public OptionalLong restart() {
    OptionalLong previous = nextOffset;
    nextOffset = OptionalLong.empty();
    unvalidatedEpoch = -1;
    return previous;
  }

  /** Attempts one read. Returns empty if no replica is available. */
  private Optional<FetchResult> tryRead() {
    callError = Optional.empty();
    try {
      return resolveAndRead();
    } catch (CorruptBatchException e) {
      throw new ServiceException(ErrorCode.DAMAGED_RECORD, "corrupt record: " + e.getMessage());
    } catch (LeaderCallException e) {
      callError = Optional.of(e.error());
    } catch (BucketUnavailableException e) {
      callError = Optional.of(TieredTopics.toError(e));
    } catch (IOException e) {
      // The replica is unavailable.
    }
    return Optional.empty();
  }

  private Optional<FetchResult> resolveAndRead() throws IOException {
    Optional<ReadSource> source = selectSource();
    if (nextOffset.isEmpty() && source.isPresent()) {
      StartFrom from = request.from().orElse(new StartFrom.Earliest());
      nextOffset =
          StartOffsets.resolve(source.get().reader(), topic.id(), request.partition(), from);
    }
    if (request.until().isPresent() && untilOffset.isEmpty()) {
      // Resolve the end only on the leader. A lagging replica could end the read too early.
      if (source.filter(ReadSource::isLeader).isPresent()) {
        untilOffset =
            StartOffsets.resolveEnd(
                source.get().reader(), topic.id(), request.partition(), request.until().get());
      }
      if (untilOffset.isEmpty()) {
        return Optional.empty();
      }
    }
    return source.isEmpty()
            || nextOffset.isEmpty()
            || !validatePosition(source.get(), nextOffset.getAsLong())
        ? Optional.empty()
        : read(source.get(), nextOffset.getAsLong());
  }

  /**
   * Rejects a cursor behind the point at which the log was truncated, because new events may have
   * reused the offsets. Returns false if the replica cannot tell, such as a follower that lags.
   */
  private boolean validatePosition(ReadSource source, long offset) {
    if (unvalidatedEpoch < 0) {
      return true;
    }
    var epochEnd = source.reader().endOfEpoch(topic.id(), request.partition(), unvalidatedEpoch);
    if (epochEnd.isPresent() && epochEnd.get().endOffset() >= offset) {
      unvalidatedEpoch = -1;
      return true;
    }
    if (epochEnd.isPresent() && source.isLeader()) {
      throw positionTruncated(offset, epochEnd.get().endOffset());
    }
    return false;
  }

  private Optional<ReadSource> selectSource() {
    DataGroup dataGroup = cluster.dataGroup(topic, request.partition());
    return dataGroup
        .leaderReader(openedNanos)
        .map(reader -> new ReadSource(reader, true))
        .or(() -> dataGroup.mostRecentReader().map(reader -> new ReadSource(reader, false)));
  }

  /**
   * Reads until the response is full or the end of the partition is reached. Returns empty if the
   * replica does not have the partition.
   */
  private Optional<FetchResult> read(ReadSource source, long offset) throws IOException {
    RecordCollector collector = new RecordCollector(cluster, request.limits(), scan);
    untilOffset.ifPresent(collector::stopBefore);
    List<RecordRun> runs = new ArrayList<>();
    long position = offset;
    LogOffsets offsets = null;
    boolean hasMore = true;
    try {
      while (hasMore) {
        RecordRead.Records records = readOnce(source, position, collector).orElse(null);
        if (records == null) {
          break;
        }
        runs.addAll(records.runs());
        offsets = records.offsets();
        hasMore =
            records.nextOffset() > position
                && records.nextOffset() < offsets.lastStableOffset()
                && !collector.isFull();
        position = records.nextOffset();
      }
    } catch (ServiceException | IOException e) {
      // A read that has advanced first returns the records that it has.
      if (position == offset) {
        throw e;
      }
    }
    if (offsets == null) {
      return Optional.empty();
    }
    // Waiting for the log to reach the offset would skip the events before it. A follower may lag.
    if (source.isLeader() && offset > offsets.logEndOffset()) {
      throw offsetBeyondEnd(offset, offsets.logEndOffset());
    }
    nextOffset = OptionalLong.of(position);
    // A bounded read that an open transaction stops must not look complete.
    boolean isBlocked = position >= offsets.lastStableOffset() && position < untilOffset.orElse(0);
    return Optional.of(
        new FetchResult(
            cluster.name(),
            topic,
            request.partition(),
            runs,
            offset,
            position,
            source.reader().epochBefore(topic.id(), request.partition(), position),
            offsets,
            source.isLeader(),
            isBlocked ? new ScanSummary(scan.summary().errors(), true) : scan.summary()));
  }

  /** Reads the next batches, if any. Returns empty if the replica does not have the partition. */
  private Optional<RecordRead.Records> readOnce(
      ReadSource source, long offset, RecordCollector collector) throws IOException {
    RecordRead read =
        batchReader.read(
            source.reader(),
            cluster.historyId(),
            topic.id(),
            request.partition(),
            offset,
            collector);
    return switch (read) {
      case RecordRead.Records _ when collector.error().isPresent() ->
          throw collector.error().get().exception();
      case RecordRead.Records records -> Optional.of(records);
      case RecordRead.OutOfRange(LogOffsets offsets) when offset < offsets.logStartOffset() ->
          throw offsetOutOfRange(offset, offsets.logStartOffset());
      case RecordRead.OutOfRange(LogOffsets offsets) ->
          Optional.of(new RecordRead.Records(List.of(), offset, offsets));
      case RecordRead.NoSuchPartition() -> Optional.empty();
    };
  }

  /**
   * Returns whether an empty read skipped over an offset gap, such as one left by compaction,
   * without reaching the end.
   */
  private static boolean stoppedAfterGap(FetchResult result) {
    return result.nextOffset() > result.startOffset()
        && result.nextOffset() < result.offsets().lastStableOffset();
  }

  private ServiceException offsetOutOfRange(long offset, long startOffset) {
    return ServiceError.of(
            ErrorCode.OFFSET_OUT_OF_RANGE,
            "partition %d of topic %s starts at offset %d; offset %d has been deleted"
                .formatted(request.partition(), topic.name(), startOffset, offset))
        .with(new ErrorDetail.StartOffset(startOffset))
        .exception();
  }

  private ServiceException offsetBeyondEnd(long offset, long endOffset) {
    return ServiceError.of(
            ErrorCode.OFFSET_BEYOND_END,
            "partition %d of topic %s ends at offset %d; offset %d is from another topic or from lost data"
                .formatted(request.partition(), topic.name(), endOffset, offset))
        .with(new ErrorDetail.EndOffset(endOffset))
        .exception();
  }

  private ServiceException positionTruncated(long offset, long endOffset) {
    return ServiceError.of(
            ErrorCode.OFFSET_BEYOND_END,
            "partition %d of topic %s was truncated at offset %d; the cursor's offset %d is from lost data"
                .formatted(request.partition(), topic.name(), endOffset, offset))
        .with(new ErrorDetail.EndOffset(endOffset))
        .exception();
  }

  /** Blocks for the retry backoff, or until the next wakeup. */
  public void backOff() throws InterruptedException {
    waiter.await(RETRY_BACKOFF_NANOS);
  }

  /** Stops the current read, and all later reads, from waiting for records. */
  public void cancel() {
    cancelled = true;
    waiter.wake();
  }

  /** Returns the name of the cluster that is read. */
  public String cluster() {
    return cluster.name();
  }

  @Override
  public void close() {
    waiter.close();
  }
}
