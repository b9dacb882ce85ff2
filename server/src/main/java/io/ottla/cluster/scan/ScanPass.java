package io.ottla.cluster.scan;

import io.ottla.cluster.scan.QueueFilters.CompiledRules;
import io.ottla.content.EventContent;
import io.ottla.content.Filter;
import io.ottla.content.FilterThrottle;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.queue.Scan;
import io.ottla.state.queue.Scan.Match;
import io.ottla.state.queue.Scan.QueueMatches;
import io.ottla.state.queue.ScanTable.Request;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.DueTime;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * One read of consecutive offsets, which collects the matches of many queues. It ends early after a
 * bounded time or number of matches, but covers at least one offset. Used once, by one thread.
 */
final class ScanPass {
  private static final int READ_BYTES = 64 * 1024;
  private static final int MAX_MATCHES = 5000;
  private static final long MAX_NANOS = Duration.ofMillis(50).toNanos();

  private final String topic;
  private final QueueFilters filters;
  private final List<Request> requests;
  private final long attachedFrom;
  private final LongPredicate isAttached;
  private final FilterThrottle throttle = new FilterThrottle();
  private final long startNanos = System.nanoTime();

  /** The requests that have space for more matches, by source id. */
  private final Map<Long, Request> openRequests = new HashMap<>();

  /** The offsets at which the other requests have ended. */
  private final Map<Long, Long> endOffsets = new HashMap<>();

  /** Caches {@link #isAttached}, which takes a lock. */
  private final Map<Long, Boolean> attached = new HashMap<>();

  private final Map<Long, List<Match>> matches = new LinkedHashMap<>();
  private int matchCount;
  private long fromOffset;
  private long endOffset;
  private long nextOffset;

  /**
   * Creates a pass.
   *
   * @param attachedFrom the offset from which the attached queues take part
   * @param isAttached tests a source id. If the answer has changed since the plan, apply ignores
   *     the affected results
   */
  ScanPass(
      String topic,
      QueueFilters filters,
      List<Request> requests,
      long attachedFrom,
      LongPredicate isAttached) {
    this.topic = topic;
    this.filters = filters;
    this.requests = requests;
    this.attachedFrom = attachedFrom;
    this.isAttached = isAttached;
    for (Request request : requests) {
      openRequests.put(request.sourceId(), request);
      attached.put(request.sourceId(), false);
    }
  }

  /** Scans a prefix of {@code [from, end)}, and returns the exclusive end of that prefix. */
  long run(PartitionReader reader, PartitionId partition, long from, long end) throws IOException {
    fromOffset = from;
    nextOffset = from;
    endOffset = end;
    while (!isDone()) {
      try {
        scanRead(reader.read(partition.topicId(), partition.partition(), nextOffset, READ_BYTES));
      } catch (CorruptBatchException e) {
        examine(nextOffset, null);
      } finally {
        throttle.release();
      }
    }
    return nextOffset;
  }

  private boolean isDone() {
    return nextOffset >= endOffset
        || matchCount >= MAX_MATCHES
        || (openRequests.isEmpty() && nextOffset < attachedFrom)
        || (nextOffset > fromOffset && System.nanoTime() - startNanos > MAX_NANOS);
  }

  private void scanRead(PartitionRead read) throws IOException {
    if (read instanceof PartitionRead.OutOfRange(var offsets)
        && nextOffset < offsets.logStartOffset()) {
      // The trim has moved every queue to the new start.
      nextOffset = Math.min(offsets.logStartOffset(), endOffset);
      return;
    }
    if (!(read instanceof PartitionRead.Batches batches) || !batches.bytes().hasRemaining()) {
      throw new IOException("this replica does not have offset " + nextOffset);
    }
    for (RecordBatch batch : RecordBatches.iterate(batches.bytes())) {
      for (StoredRecord record : batch.isControl() ? List.<StoredRecord>of() : batch.records()) {
        if (record.offset() >= nextOffset && record.offset() < endOffset) {
          examine(record.offset(), record);
          if (isDone()) {
            return;
          }
        }
      }
      nextOffset = Math.clamp(batch.nextOffset(), nextOffset, endOffset);
      if (isDone()) {
        return;
      }
    }
  }

  /** A corrupt event, whose record is null, might have matched any queue. */
  private void examine(long offset, @Nullable StoredRecord record) {
    EventContent event = record == null ? null : new EventContent(topic, record);
    if (event != null) {
      throttle.beforeEvaluating(event);
    }
    for (CompiledRules queue : filters.candidates(event)) {
      if (takesPart(queue.sourceId(), offset) && isMatch(queue.filter(), event)) {
        add(queue.sourceId(), toMatch(offset, record, queue.rules().orderedByKey()));
      }
    }
    nextOffset = offset + 1;
  }

  private boolean takesPart(long sourceId, long offset) {
    Request request = openRequests.get(sourceId);
    return request != null
        ? offset >= request.fromOffset()
        : offset >= attachedFrom && attached.computeIfAbsent(sourceId, isAttached::test);
  }

  private boolean isMatch(@Nullable Filter filter, @Nullable EventContent event) {
    if (filter == null || event == null) {
      return true;
    }
    throttle.beforeEvaluating(event);
    return filter.evaluate(event) == Filter.Verdict.MATCH;
  }

  private static Match toMatch(long offset, @Nullable StoredRecord record, boolean needsKey) {
    if (record == null) {
      return new Match(offset, Scan.NO_KEY, Scan.CORRUPT);
    }
    long keyHash = needsKey ? Scan.hashKey(record.key()) : Scan.NO_KEY;
    return new Match(offset, keyHash, Math.max(0, DueTime.of(record.headers())));
  }

  private void add(long sourceId, Match match) {
    List<Match> ofQueue = matches.computeIfAbsent(sourceId, _ -> new ArrayList<>());
    ofQueue.add(match);
    matchCount++;
    Request request = openRequests.get(sourceId);
    if (request != null && ofQueue.size() >= request.maxMatches()) {
      openRequests.remove(sourceId);
      endOffsets.put(sourceId, match.offset() + 1);
    }
  }

  /** Returns the result for each queue with a match, and for each request that the pass reached. */
  List<QueueMatches> matches() {
    for (Request request : requests) {
      if (request.fromOffset() <= nextOffset) {
        matches.putIfAbsent(request.sourceId(), List.of());
      }
    }
    List<QueueMatches> results = new ArrayList<>();
    matches.forEach(
        (sourceId, ofQueue) ->
            results.add(
                new QueueMatches(
                    sourceId, endOffsets.getOrDefault(sourceId, nextOffset), ofQueue)));
    return results;
  }
}
