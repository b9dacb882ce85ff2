package io.ottla.storage.segment;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Appends entries to the indexes of one segment, by the same rule as Kafka. Not thread-safe.
 *
 * <p>The entries depend only on the batches and the index interval. A corrupt index can therefore
 * be rebuilt in place, while other threads search it or append to it: all write the same bytes.
 */
final class IndexWriter {
  private final long baseOffset;
  private final int intervalBytes;
  private final boolean isPartial;
  private SegmentIndexes indexes;
  private long bytesSinceLastEntry;
  private long maxTimestampMs = -1;
  private long offsetOfMaxTimestamp;
  private long lastIndexedTimestampMs = -1;

  private IndexWriter(
      long baseOffset, int intervalBytes, boolean isPartial, SegmentIndexes indexes) {
    this.baseOffset = baseOffset;
    this.intervalBytes = intervalBytes;
    this.isPartial = isPartial;
    this.indexes = indexes;
  }

  /** Returns a writer that keeps all entries on the heap. */
  static IndexWriter onHeap(long baseOffset, int intervalBytes) {
    return new IndexWriter(baseOffset, intervalBytes, false, SegmentIndexes.NONE);
  }

  /**
   * Returns a writer that starts at the beginning of the index files. Does no I/O.
   *
   * @param isPartial whether corrupt batches are going to be omitted
   */
  static IndexWriter create(
      SegmentFiles files, long baseOffset, int intervalBytes, boolean isPartial) {
    var empty =
        new SegmentIndexes(
            SparseIndex.empty(IndexType.OFFSET, files.index(IndexType.OFFSET, isPartial)),
            SparseIndex.empty(IndexType.TIME, files.index(IndexType.TIME, isPartial)),
            isPartial);
    return new IndexWriter(baseOffset, intervalBytes, isPartial, empty);
  }

  /**
   * Returns a writer that continues after existing entries. The first batch to append is that of
   * the last offset index entry, which is not indexed again.
   */
  static IndexWriter resume(
      long baseOffset,
      int intervalBytes,
      SegmentIndexes indexes,
      SparseIndex.@Nullable Entry lastTimeEntry) {
    var writer = new IndexWriter(baseOffset, intervalBytes, false, indexes);
    if (lastTimeEntry != null) {
      writer.maxTimestampMs = lastTimeEntry.key();
      writer.lastIndexedTimestampMs = lastTimeEntry.key();
      writer.offsetOfMaxTimestamp = baseOffset + lastTimeEntry.value();
    }
    return writer;
  }

  SegmentIndexes indexes() {
    return indexes;
  }

  /** Returns whether the indexes omit corrupt batches. They can still locate the intact ones. */
  boolean isPartial() {
    return isPartial;
  }

  /** Returns the largest timestamp of the batches so far, or -1. */
  long maxTimestampMs() {
    return maxTimestampMs;
  }

  /** Accounts for an appended batch, adding index entries if the interval has been exceeded. */
  void append(long lastOffset, long batchTimestampMs, long positionBytes, int sizeBytes)
      throws IOException {
    if (batchTimestampMs > maxTimestampMs) {
      maxTimestampMs = batchTimestampMs;
      offsetOfMaxTimestamp = lastOffset;
    }
    if (bytesSinceLastEntry > intervalBytes) {
      appendTimeEntry(indexes.offsets().append(lastOffset - baseOffset, (int) positionBytes));
      bytesSinceLastEntry = 0;
    }
    bytesSinceLastEntry += sizeBytes;
  }

  /** Adds the final time index entry, for the maximum timestamp, and returns the indexes. */
  SegmentIndexes seal() throws IOException {
    appendTimeEntry(indexes.offsets());
    return indexes;
  }

  private void appendTimeEntry(SparseIndex offsets) throws IOException {
    SparseIndex times = indexes.times();
    if (maxTimestampMs > lastIndexedTimestampMs) {
      times = times.append(maxTimestampMs, (int) (offsetOfMaxTimestamp - baseOffset));
      lastIndexedTimestampMs = maxTimestampMs;
    }
    indexes = new SegmentIndexes(offsets, times, indexes.isTrusted());
  }
}
