package io.ottla.storage.log;

import io.ottla.platform.disk.Disk;
import io.ottla.storage.log.LogCheckpoint.AbortIndexSummary;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import io.ottla.storage.segment.OpenFileCache;
import io.ottla.storage.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Queue;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Tracks the open and aborted transactions of one log. Unlike in Kafka, the log itself contains no
 * transaction markers. Open transactions are kept on the heap, and aborted ones in an {@link
 * AbortIndex} per segment. Modified by the log's writer; any thread may read it.
 *
 * <p>Invariant: a transaction is recorded as open before its first batch is appended, and as
 * aborted before it stops being open. The outcome of every record below the last stable offset is
 * therefore known and final.
 */
public final class LogTransactions {
  private static final Comparator<TransactionRange> ORDER =
      Comparator.comparingLong(TransactionRange::producerId)
          .thenComparingLong(TransactionRange::firstOffset);

  private final Disk disk;
  private final Path directory;
  private final OpenFileCache openFiles;

  private final Map<Long, TransactionRange> openByProducerId = new ConcurrentSkipListMap<>();

  private volatile long firstOpenOffset = TransactionRange.OPEN;

  /** In offset order. Replaced on each change, so that a reader can detect a removal. */
  private volatile List<AbortIndex> indexes = List.of();

  /** Removed indexes, whose files an older checkpoint still references. */
  private final Queue<AbortIndex> obsoleteIndexes = new ConcurrentLinkedQueue<>();

  LogTransactions(Disk disk, Path directory, OpenFileCache openFiles) {
    this.disk = disk;
    this.directory = directory;
    this.openFiles = openFiles;
  }

  /** Begins a transaction at the log end offset, unless the producer already has an open one. */
  public void begin(long producerId, long endOffset) {
    firstOpenOffset = Math.min(firstOpenOffset, endOffset);
    openByProducerId.putIfAbsent(
        producerId, new TransactionRange(producerId, endOffset, TransactionRange.OPEN));
  }

  /**
   * Commits or aborts the producer's open transaction, if any, at the log end offset.
   *
   * @param activeBaseOffset the base offset of the active segment
   */
  void end(long producerId, boolean commit, long activeBaseOffset, long endOffset)
      throws IOException {
    TransactionRange ended = openByProducerId.remove(producerId);
    long nextOpenOffset =
        openByProducerId.values().stream()
            .mapToLong(TransactionRange::firstOffset)
            .min()
            .orElse(TransactionRange.OPEN);
    if (ended != null && !commit) {
      activeIndex(activeBaseOffset)
          .append(
              new TransactionRange(producerId, ended.firstOffset(), endOffset),
              Math.min(nextOpenOffset, endOffset));
    }
    firstOpenOffset = nextOpenOffset;
  }

  private AbortIndex activeIndex(long baseOffset) throws IOException {
    List<AbortIndex> current = indexes;
    if (current.isEmpty() || current.getLast().summary().baseOffset() != baseOffset) {
      AbortIndex created =
          AbortIndex.open(disk, directory, openFiles, AbortIndexSummary.emptyAt(baseOffset));
      indexes = Stream.concat(current.stream(), Stream.of(created)).toList();
    }
    return indexes.getLast();
  }

  /** Returns whether the producer has an open transaction in this log. */
  public boolean isOpen(long producerId) {
    return openByProducerId.containsKey(producerId);
  }

  /**
   * Returns the lowest offset, from the given one on, that may belong to an aborted transaction, or
   * {@link Long#MAX_VALUE} if there is none. Does no I/O.
   */
  public long nextPossiblyAborted(long offset) {
    return indexes.stream()
        .map(AbortIndex::summary)
        .filter(summary -> offset < summary.endOffset())
        .mapToLong(summary -> Math.max(offset, summary.firstOffset()))
        .min()
        .orElse(Long.MAX_VALUE);
  }

  long firstOpenOffset() {
    return firstOpenOffset;
  }

  List<TransactionRange> open() {
    return List.copyOf(openByProducerId.values());
  }

  /**
   * Returns the current indexes. They cover the batches that were below the last stable offset
   * before this call, and are read after it.
   */
  List<AbortIndex> indexes() {
    return indexes;
  }

  List<AbortIndex> obsoleteIndexes() {
    return List.copyOf(obsoleteIndexes);
  }

  /**
   * Returns a predicate that matches those of the given batches whose transaction aborted. Reads
   * only the indexes that overlap a transactional batch.
   *
   * @param source supplies copies of corrupt index entries
   */
  static Predicate<RecordBatch> findAborted(
      List<AbortIndex> indexes, ByteBuffer batches, RepairSource source) throws IOException {
    long fromOffset = Long.MAX_VALUE;
    long toOffset = 0;
    for (RecordBatch batch : RecordBatches.iterate(batches)) {
      if (batch.isTransactional()) {
        fromOffset = Math.min(fromOffset, batch.baseOffset());
        toOffset = batch.nextOffset();
      }
    }
    NavigableSet<TransactionRange> ranges = new TreeSet<>(ORDER);
    for (AbortIndex index : indexes) {
      index.collect(fromOffset, toOffset, source, ranges);
    }
    return batch -> {
      TransactionRange range =
          ranges.floor(new TransactionRange(batch.producerId(), batch.baseOffset(), 0));
      return range != null && range.contains(batch);
    };
  }

  /**
   * Removes the indexes whose batches retention or compaction has removed. The index of the active
   * segment stays, because its file name would otherwise be reused before the file is deleted.
   */
  void removeUnusedIndexes(List<Segment> segments) {
    if (indexes.isEmpty()) {
      return;
    }

    // A rewrite drops all aborted records, so only the other segments can contain any.
    NavigableMap<Long, Segment> uncompacted = new TreeMap<>();
    for (Segment segment : segments) {
      if (segment.summary().compactions() == 0) {
        uncompacted.put(segment.baseOffset(), segment);
      }
    }
    List<AbortIndex> remaining = new ArrayList<>();
    for (AbortIndex index : indexes) {
      AbortIndexSummary summary = index.summary();
      Map.Entry<Long, Segment> last = uncompacted.lowerEntry(summary.endOffset());
      if (summary.baseOffset() == segments.getLast().baseOffset()
          || (last != null && last.getValue().nextOffset() > summary.firstOffset())) {
        remaining.add(index);
      } else {
        obsoleteIndexes.add(index);
      }
    }
    indexes = List.copyOf(remaining);
  }

  void delete(List<AbortIndex> obsolete) throws IOException {
    for (AbortIndex index : obsolete) {
      index.close();
      disk.delete(directory.resolve(index.summary().fileName()));
      obsoleteIndexes.remove(index);
    }
  }

  /** Returns the current indexes, and the obsolete ones whose files still exist. */
  List<AbortIndex> indexesOnDisk() {
    return Stream.concat(indexes.stream(), obsoleteIndexes.stream()).toList();
  }

  void restore(LogCheckpoint checkpoint) throws IOException {
    checkpoint.openTransactions().forEach(range -> begin(range.producerId(), range.firstOffset()));
    List<AbortIndex> restored = new ArrayList<>();
    for (AbortIndexSummary summary : checkpoint.abortIndexes()) {
      restored.add(AbortIndex.open(disk, directory, openFiles, summary));
    }
    indexes = List.copyOf(restored);
  }
}
