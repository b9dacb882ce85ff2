package io.ottla.service.queue;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.TieredTopics;
import io.ottla.cluster.api.ValueDecoder;
import io.ottla.content.filter.EventContent;
import io.ottla.content.filter.Filter;
import io.ottla.content.filter.FilterThrottle;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.fetch.reader.HeldParts;
import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.OffsetLookup;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.queue.Resend;
import io.ottla.storage.record.BatchFormat;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.DecompressionBusyException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.RecordScanner;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.segment.BucketUnavailableException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Searches a queue's partitions for the events that one request returns to the queue. The time, the
 * bytes and the number of matches are bounded for all partitions together. Not thread-safe.
 */
final class LogSearch {
  private static final long MAX_SCAN_BYTES = 32 << 20;
  private static final Duration MAX_SCAN_TIME = Duration.ofSeconds(5);
  private static final int READ_BYTES = 256 * 1024;

  private final long sinceMs;
  private final int maxMatches;
  private final long startNanos = System.nanoTime();
  private final FilterThrottle throttle = new FilterThrottle();
  private long scannedBytes;
  private long earlierMatches;

  /** Selects events. */
  interface Condition {
    boolean selects(StoredRecord record, FilterTest filters) throws LeaderCallException;
  }

  /** Evaluates filters on one event. May block to decode its value. */
  interface FilterTest {
    boolean matches(Filter filter) throws LeaderCallException;
  }

  /** The selected offsets of a partition, and where to continue if the search was cut short. */
  record Matches(List<Long> offsets, Optional<Long> nextOffset) {}

  /**
   * Creates a search.
   *
   * @param sinceMs if positive, each partition is read from its first event with such a timestamp
   * @param maxMatches at most {@link Resend#MAX_OFFSETS}
   */
  LogSearch(long sinceMs, int maxMatches) {
    this.sinceMs = sinceMs;
    this.maxMatches = maxMatches;
  }

  /** Searches the offsets {@code [fromOffset, endOffset)} of a partition. Blocks. */
  Matches find(QueuePartition partition, long fromOffset, long endOffset, Condition condition) {
    Matches matches =
        LeaderRetry.call(
            partition.cluster(),
            () -> HeldParts.call(() -> findMatches(partition, fromOffset, endOffset, condition)));
    earlierMatches += matches.offsets().size();
    return matches;
  }

  private Matches findMatches(
      QueuePartition partition, long fromOffset, long endOffset, Condition condition) {
    PartitionId id = partition.id();
    PartitionReader reader = partition.group().leaderReader().orElse(null);
    LogOffsets offsets =
        reader == null ? null : reader.offsets(id.topicId(), id.partition()).orElse(null);
    if (reader == null || offsets == null) {
      throw partition.unavailable().exception();
    }
    try {
      long firstOffset = sinceMs > 0 ? offsetForSince(reader, id) : offsets.logStartOffset();
      long from = Math.max(fromOffset, firstOffset);
      long end = Math.min(endOffset, offsets.lastStableOffset());
      return DecompressionBusyException.retry(() -> {
        try {
          return scan(reader, partition, from, end, condition);
        } finally {
          throttle.release();
        }
      });
    } catch (DecompressionBusyException e) {
      throw RecordCollector.toError(e).exception();
    } catch (LeaderCallException e) {
      throw e.error().exception();
    } catch (BucketUnavailableException e) {
      throw TieredTopics.toError(e).exception();
    } catch (CorruptBatchException e) {
      throw new ServiceException(
          ErrorCode.DAMAGED_RECORD,
          "partition %s of topic %s has a corrupt batch in the range"
              .formatted(id.partition(), partition.topic().name()));
    } catch (IOException e) {
      throw partition.unavailable().exception();
    }
  }

  private long offsetForSince(PartitionReader reader, PartitionId id) throws IOException {
    return switch (reader.offsetForTimestamp(id.topicId(), id.partition(), sinceMs)) {
      case OffsetLookup.Found(long offset, _, _) -> offset;
      case OffsetLookup.NotFound(long logEndOffset) -> logEndOffset;
      case OffsetLookup.NoSuchPartition() -> throw new IOException("the partition has moved");
    };
  }

  private Matches scan(
      PartitionReader reader,
      QueuePartition partition,
      long fromOffset,
      long endOffset,
      Condition condition)
      throws IOException {
    List<Long> offsets = new ArrayList<>();
    var decoder = new ValueDecoder(partition.cluster(), throttle);
    long position = fromOffset;
    while (position < endOffset) {
      throttle.release();
      PartitionRead read =
          reader.read(partition.key().topicId(), partition.key().partition(), position, READ_BYTES);
      if (!(read instanceof PartitionRead.Batches(ByteBuffer bytes, _)) || !bytes.hasRemaining()) {
        throw new IOException("the replica does not have offset " + position);
      }
      for (RecordBatch batch : RecordBatches.iterate(bytes)) {
        boolean isSkipped = batch.isControl() || batch.baseOffset() >= endOffset;
        RecordScanner records = isSkipped ? null : batch.tryScanner();
        while (records != null && records.next() && records.offset() < endOffset) {
          if (records.offset() < position) {
            continue;
          }
          if (isExhausted(offsets.size())) {
            return new Matches(offsets, Optional.of(records.offset()));
          }
          if (selects(condition, partition.topic(), records.record(), decoder)) {
            offsets.add(records.offset());
          }
        }
        position = batch.nextOffset();
        scannedBytes += BatchFormat.HEADER_BYTES;
      }
      // Aborted batches have no records, so they do not reach the check above.
      if (position < endOffset && isExhausted(offsets.size())) {
        return new Matches(offsets, Optional.of(position));
      }
    }
    return new Matches(offsets, Optional.empty());
  }

  /** Returns whether the request has reached a limit. It always examines at least one event. */
  private boolean isExhausted(int newMatches) {
    return earlierMatches + newMatches >= maxMatches
        || scannedBytes >= MAX_SCAN_BYTES
        || (scannedBytes > 0 && System.nanoTime() - startNanos > MAX_SCAN_TIME.toNanos());
  }

  private boolean selects(
      Condition condition, Topic topic, StoredRecord record, ValueDecoder decoder)
      throws LeaderCallException {
    scannedBytes += Math.max(1, RecordCollector.heapBytes(record));
    throttle.beforeEvaluating(RecordCollector.sizeBytes(record));
    return condition.selects(
        record,
        filter ->
            decoder.decodeForFilter(
                record,
                filter.usesKey(),
                filter.usesValue(),
                event ->
                    filter.evaluate(new EventContent(topic.name(), event))
                        == Filter.Verdict.MATCH));
  }
}
