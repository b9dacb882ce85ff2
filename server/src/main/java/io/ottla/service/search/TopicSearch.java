package io.ottla.service.search;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.content.filter.FilterThrottle;
import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;

/**
 * Merges the searches of several partitions, newest event first. Each step collects an event from,
 * or scans the next chunk of, the partition with the newest timestamp. Single-use and not
 * thread-safe.
 */
final class TopicSearch {
  /** The maximum total size of the events in a result. A single event may exceed it. */
  static final int MAX_RESULT_BYTES = 1024 * 1024;

  /** The maximum total size of the events buffered across all partitions. No event exceeds it. */
  private static final long MAX_BUFFERED_BYTES = 8L * MAX_RESULT_BYTES;

  /** The number of corrupt ranges after which the search returns early. */
  private static final int MAX_CORRUPT_RANGES = 1_000;

  private static final Comparator<PartitionSearch> NEWEST_FIRST =
      Comparator.comparingLong(PartitionSearch::newestTimestampMs)
          .reversed()
          .thenComparingInt(PartitionSearch::partition);

  private final List<PartitionSearch> partitions;
  private final int maxEvents;
  private final long timeBudgetNanos;
  private final RecordCollector collector;

  /** The partitions that still have buffered events or unsearched offsets. */
  private final PriorityQueue<PartitionSearch> unfinished = new PriorityQueue<>(NEWEST_FIRST);

  private final List<FoundEvent> events = new ArrayList<>();
  private final List<CorruptOffsetRange> corruptRanges = new ArrayList<>();
  private boolean isFull;

  /**
   * Creates a search over the given partition ranges.
   *
   * @param timeBudgetNanos the time after which the search ends, once it has advanced
   * @param collector decodes and limits the result. It has an error if not even one event fitted
   */
  TopicSearch(
      List<PartitionSearch> partitions,
      int maxEvents,
      long timeBudgetNanos,
      RecordCollector collector) {
    this.collector = collector;
    this.timeBudgetNanos = timeBudgetNanos;
    this.partitions = partitions;
    this.maxEvents = maxEvents;
    partitions.forEach(this::enqueueIfUnfinished);
  }

  private void enqueueIfUnfinished(PartitionSearch partition) {
    if (!partition.isDone()) {
      unfinished.add(partition);
    }
  }

  /** Returns the matching events, newest first. */
  List<FoundEvent> events() {
    return events;
  }

  /** Returns the corrupt ranges that were skipped. */
  List<CorruptOffsetRange> corruptRanges() {
    return corruptRanges;
  }

  /**
   * Returns the number of offsets that have been searched and whose matches have been collected.
   */
  long searchedOffsets() {
    return partitions.stream().mapToLong(PartitionSearch::searchedOffsets).sum();
  }

  /** Returns the number of offsets that remain to be searched. */
  long remainingOffsets() {
    return partitions.stream().mapToLong(PartitionSearch::remainingOffsets).sum();
  }

  /**
   * Searches until the result is full, all offsets are covered or the time budget is spent. Scans
   * at least one offset, if any remain.
   *
   * @throws IOException if a replica is currently unreadable; the events collected so far remain
   *     available
   */
  void run() throws IOException {
    long startNanos = System.nanoTime();
    BooleanSupplier isExpired = () -> System.nanoTime() - startNanos >= timeBudgetNanos;
    collectNewest();
    do {
      searchNextChunk(isExpired);
      collectNewest();
    } while (!isFull
        && !unfinished.isEmpty()
        && !unfinished.element().isScanLimitReached()
        && corruptRanges.size() < MAX_CORRUPT_RANGES
        && !isExpired.getAsBoolean());
    if (searchedOffsets() == 0) {
      collectBuffered();
    }
  }

  /**
   * Moves buffered events to the result until the next event could come from a chunk that has not
   * been scanned yet.
   */
  private void collectNewest() throws LeaderCallException {
    while (!isFull && !unfinished.isEmpty() && unfinished.element().hasEvent()) {
      StoredRecord event = collector.decodeAndAdd(unfinished.element().peekEvent());
      if (event == null) {
        isFull = !collector.awaitMemory();
        continue;
      }
      PartitionSearch newest = unfinished.remove();
      newest.removeEvent();
      events.add(new FoundEvent(newest.partition(), event));
      isFull = events.size() >= maxEvents;
      enqueueIfUnfinished(newest);
    }
    collector.releaseUnusedMemory();
  }

  /**
   * Collects the buffered events even though unscanned chunks may contain newer ones. This
   * guarantees progress when there are too many partitions to scan one chunk of each within the
   * time budget.
   */
  private void collectBuffered() throws LeaderCallException {
    collectNewest();
    while (!isFull && !unfinished.isEmpty()) {
      unfinished.remove();
      collectNewest();
    }
  }

  private void searchNextChunk(BooleanSupplier isExpired) throws IOException {
    if (unfinished.isEmpty()) {
      return;
    }
    PartitionSearch newest = unfinished.remove();
    corruptRanges.addAll(
        newest.searchChunk(maxEvents - events.size(), MAX_RESULT_BYTES, isExpired));
    enqueueIfUnfinished(newest);
    enforceBufferLimit();
    FilterThrottle.yieldIfVirtual();
  }

  /**
   * Evicts the buffers with the oldest events until the total is within {@link
   * #MAX_BUFFERED_BYTES}.
   */
  private void enforceBufferLimit() {
    long bufferedBytes = 0;
    for (PartitionSearch partition : unfinished) {
      bufferedBytes += partition.bufferedBytes();
    }
    while (bufferedBytes > MAX_BUFFERED_BYTES) {
      PartitionSearch oldest =
          unfinished.stream().filter(PartitionSearch::hasEvent).max(NEWEST_FIRST).orElseThrow();
      bufferedBytes -= oldest.bufferedBytes();
      unfinished.remove(oldest);
      oldest.evictBuffer();
      unfinished.add(oldest);
    }
  }
}
