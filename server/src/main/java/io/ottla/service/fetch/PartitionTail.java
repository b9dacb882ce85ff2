package io.ottla.service.fetch;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.cluster.api.TopicDirectory.TopicRef;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.DeletionChecks;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.BatchReader.RecordRead;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Reads on in one partition, without a consumer. The leader answers, so a read sees every append
 * that was answered before the read began. Without a leader, the most advanced sure replica
 * answers, and the result says so. One owner at a time; any thread may {@link #end} the tail.
 */
public final class PartitionTail implements AutoCloseable {
  /**
   * The longest pause before a read that found no replica to answer looks again, even if nobody
   * wakes it.
   */
  private static final long LOOK_AGAIN_NANOS = Duration.ofMillis(100).toNanos();

  /** The time for which a replica that cannot answer now is asked again. */
  private static final long PATIENCE_NANOS = Duration.ofSeconds(2).toNanos();

  private final TopicDirectory directory;
  private final ServingCluster cluster;
  private final Topic topic;
  private final FetchRequest request;
  private final BatchReader batches;

  private final Waiter waiter;
  private final long openedNanos = System.nanoTime();

  /** The offset at which the next read begins. Empty until a replica has looked up the start. */
  private OptionalLong nextOffset;

  /** The exclusive end of the read. Empty without one, and until the leader has looked it up. */
  private OptionalLong untilOffset = OptionalLong.empty();

  private volatile boolean ended;

  private PartitionTail(
      TopicDirectory directory, TopicRef found, FetchRequest request, BatchReader batches) {
    this.directory = directory;
    this.cluster = found.cluster();
    this.topic = found.topic();
    this.request = request;
    this.batches = batches;

    this.nextOffset = request.offset().map(OptionalLong::of).orElse(OptionalLong.empty());
    this.waiter =
        cluster.waiters().register(List.of(new PartitionId(topic.id(), request.partition())));
  }

  /** Opens a tail that begins at the place that the request names. */
  public static ServiceResult<PartitionTail> open(
      TopicDirectory directory, FetchRequest request, BatchReader batches) {
    return directory
        .topic(request.cluster(), request.topic())
        .then(
            found -> {
              Optional<ServiceError> refusal =
                  otherTopic(found.topic(), request)
                      .or(() -> ConsumerLookup.outOfRange(found.topic(), request.partition()));
              return refusal.isPresent()
                  ? ServiceResult.rejected(refusal.get())
                  : ServiceResult.ok(new PartitionTail(directory, found, request, batches));
            });
  }

  private static Optional<ServiceError> otherTopic(Topic topic, FetchRequest request) {
    return request
        .topicId()
        .filter(id -> !id.equals(topic.id()))
        .map(
            id ->
                ServiceError.of(
                        ErrorCode.TOPIC_NOT_FOUND,
                        "topic %s was made again: its id is %s, not %s"
                            .formatted(topic.name(), topic.id(), id))
                    .inField("topic_id"));
  }

  /** A partition reader, and whether it is the leader's. */
  private record TailSource(PartitionReader reader, boolean isLeader) {}

  /**
   * Reads the next records, up to the limits. The answer comes as soon as there is one record, at
   * the latest after {@code maxWait} or when {@link #end} is called. A replica that cannot answer
   * now is asked again for up to two seconds, even if {@code maxWait} is shorter.
   */
  public ServiceResult<FetchResult> next(Duration maxWait) throws InterruptedException {
    long startNanos = System.nanoTime();
    while (true) {
      Optional<ServiceError> deleted =
          DeletionChecks.cluster(directory, cluster)
              .or(() -> DeletionChecks.topic(cluster, topic.id(), topic.name()));
      if (deleted.isPresent()) {
        return ServiceResult.rejected(deleted.get());
      }
      Optional<ServiceResult<FetchResult>> answer = look();
      long waitedNanos = System.nanoTime() - startNanos;
      long leftNanos = maxWait.toNanos() - waitedNanos;
      if (answer.isPresent()) {
        if (ended || isWhole() || !isEmpty(answer.get())) {
          return answer.get();
        }
        if (hasAdvanced(answer.get())) {
          continue; // there may be a record after the gap
        }
        if (leftNanos <= 0) {
          return answer.get();
        }
        waiter.await(leftNanos);
      } else if ((!cluster.isMultiNode() && source().isEmpty()) || waitedNanos >= PATIENCE_NANOS) {
        return ServiceResult.rejected(
            CoordinatorErrors.noLeader(
                "partition " + request.partition() + " of topic " + topic.name()));
      } else {
        waiter.await(LOOK_AGAIN_NANOS);
      }
    }
  }

  /** Returns whether everything before the request's end was read. No read waits from then on. */
  public boolean isWhole() {
    return untilOffset.isPresent() && nextOffset.orElse(-1) >= untilOffset.getAsLong();
  }

  /** Reads once. Returns empty if no replica can answer now. */
  private Optional<ServiceResult<FetchResult>> look() {
    Optional<TailSource> source = source();
    if (nextOffset.isEmpty() && source.isPresent()) {
      StartFrom from = request.from().orElse(new StartFrom.Earliest());
      nextOffset = StartOffsets.find(source.get().reader(), topic.id(), request.partition(), from);
    }
    if (request.until().isPresent() && untilOffset.isEmpty()) {
      // Only the leader knows the end. Another replica might cut the read short.
      if (source.filter(TailSource::isLeader).isPresent()) {
        untilOffset =
            StartOffsets.find(
                source.get().reader(), topic.id(), request.partition(), request.until().get());
      }
      if (untilOffset.isEmpty()) {
        return Optional.empty();
      }
    }
    return source.isEmpty() || nextOffset.isEmpty()
        ? Optional.empty()
        : read(source.get(), nextOffset.getAsLong());
  }

  private Optional<TailSource> source() {
    DataGroup dataGroup = cluster.dataGroup(topic, request.partition());
    return dataGroup
        .leaderReader(openedNanos)
        .map(reader -> new TailSource(reader, true))
        .or(() -> dataGroup.mostRecentReader().map(reader -> new TailSource(reader, false)));
  }

  /**
   * Reads until the answer is full or the partition's end is reached. Returns empty if the replica
   * cannot answer now.
   */
  private Optional<ServiceResult<FetchResult>> read(TailSource source, long offset) {
    ReadLimits limits = request.limits();
    RecordCollector collector =
        new RecordCollector(limits.maxEvents(), limits.maxBytes(), limits.memory());
    untilOffset.ifPresent(collector::stopBefore);
    List<RecordRun> runs = new ArrayList<>();
    long next = offset;
    long endOffset = offset;
    boolean hasMore = true;
    while (hasMore) {
      switch (readOnce(source, next, collector)) {
        case TailRead.Records(RecordRead.Taken taken) -> {
          runs.addAll(taken.runs());
          endOffset = taken.endOffset();
          hasMore =
              taken.nextOffset() > next && taken.nextOffset() < endOffset && !collector.isFull();
          next = taken.nextOffset();
        }
        case TailRead.Other(Optional<ServiceResult<FetchResult>> answer) -> {
          if (next == offset) {
            return answer;
          }
          hasMore = false; // what was read before is answered first
        }
      }
    }
    nextOffset = OptionalLong.of(next);
    return Optional.of(
        ServiceResult.ok(result(new RecordRead.Taken(runs, next, endOffset), offset, source)));
  }

  /** The result of one read. */
  private sealed interface TailRead {
    /** Records, perhaps none. */
    record Records(RecordRead.Taken taken) implements TailRead {}

    /** Another answer than records; empty if the replica cannot answer now. */
    record Other(Optional<ServiceResult<FetchResult>> answer) implements TailRead {}
  }

  private TailRead readOnce(TailSource source, long offset, RecordCollector collector) {
    try {
      return switch (batches.read(
          source.reader(), topic.id(), request.partition(), offset, collector)) {
        case RecordRead.Taken _ when collector.isStarved() ->
            new TailRead.Other(Optional.of(ServiceResult.rejected(RecordCollector.noMemory())));
        case RecordRead.Taken taken -> new TailRead.Records(taken);
        case RecordRead.OutOfRange range ->
            offset < range.startOffset()
                ? new TailRead.Other(
                    Optional.of(ServiceResult.rejected(gone(offset, range.startOffset()))))
                : new TailRead.Records(new RecordRead.Taken(List.of(), offset, range.endOffset()));
        case RecordRead.NoSuchPartition() -> new TailRead.Other(Optional.empty());
      };
    } catch (CorruptBatchException e) {
      return new TailRead.Other(
          Optional.of(
              ServiceResult.rejected(
                  ErrorCode.DAMAGED_RECORD, "damaged record: " + e.getMessage())));
    } catch (IOException e) {
      return new TailRead.Other(Optional.empty());
    }
  }

  private FetchResult result(RecordRead.Taken taken, long offset, TailSource source) {
    return new FetchResult(
        topic.name(),
        topic.id(),
        request.partition(),
        taken.runs(),
        offset,
        taken.nextOffset(),
        taken.endOffset(),
        source.isLeader());
  }

  private static boolean isEmpty(ServiceResult<FetchResult> answer) {
    return switch (answer) {
      case ServiceResult.Ok<FetchResult>(FetchResult result) -> result.runs().isEmpty();
      case ServiceResult.Rejected<FetchResult> _ -> false;
    };
  }

  /** Returns whether the read passed over offsets without records. Compaction leaves such gaps. */
  private static boolean hasAdvanced(ServiceResult<FetchResult> answer) {
    return answer instanceof ServiceResult.Ok<FetchResult>(FetchResult result)
        && result.nextOffset() > result.startOffset();
  }

  private ServiceError gone(long offset, long startOffset) {
    return ServiceError.of(
            ErrorCode.OFFSET_OUT_OF_RANGE,
            "partition %d of topic %s starts at %d; %d is no longer there"
                .formatted(request.partition(), topic.name(), startOffset, offset))
        .with(new ErrorDetail.StartOffset(startOffset));
  }

  /** Waits a moment, or until something may have changed. */
  public void pause() throws InterruptedException {
    waiter.await(LOOK_AGAIN_NANOS);
  }

  /** Ends the wait for records, now and in later reads. */
  public void end() {
    ended = true;
    waiter.wake();
  }

  @Override
  public void close() {
    waiter.close();
  }
}
