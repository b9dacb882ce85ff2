package io.ottla.storage.segment;

import io.ottla.platform.disk.DiskFile;
import io.ottla.storage.record.BatchScanner;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Scans a segment's batches to validate, extend or rebuild its indexes. Usable only while the file
 * is open. Not thread-safe.
 */
final class IndexScanner {
  private final DiskFile file;
  private final Path path;
  private final SegmentVerifier.Bounds bounds;
  private final int indexIntervalBytes;
  private long lastIndexedBaseOffset;

  /**
   * Creates a scanner for an open segment file.
   *
   * @param bounds the part of the file to scan
   * @param indexIntervalBytes the number of log bytes between two index entries
   */
  IndexScanner(DiskFile file, Path path, SegmentVerifier.Bounds bounds, int indexIntervalBytes) {
    this.file = file;
    this.path = path;
    this.bounds = bounds;
    this.indexIntervalBytes = indexIntervalBytes;
  }

  SegmentVerifier.Bounds bounds() {
    return bounds;
  }

  /**
   * Returns the base offset of the batch that the last offset index entry points to. Valid after
   * {@link #lastEntriesMatch} has returned true.
   */
  long lastIndexedBaseOffset() {
    return lastIndexedBaseOffset;
  }

  /** Returns whether the last entry of each index matches the batch that it points to. */
  boolean lastEntriesMatch(SegmentIndexes indexes) throws IOException {
    int lastEntry = indexes.offsetIndex().count() - 1;
    long segmentBase = bounds.summary().baseOffset();
    BatchScanner scanner = scannerAt(indexes.offsetIndex().positionBytes(lastEntry));
    try {
      if (!scanner.next()
          || scanner.lastOffset()
              != segmentBase + indexes.offsetIndex().relativeOffset(lastEntry)) {
        return false;
      }
      lastIndexedBaseOffset = scanner.baseOffset();
      int lastTimeEntry = indexes.timeIndex().count() - 1;
      return lastTimeEntry < 0 || timeEntryMatches(indexes, lastTimeEntry);
    } catch (CorruptBatchException e) {
      return false;
    }
  }

  private boolean timeEntryMatches(SegmentIndexes indexes, int entry) throws IOException {
    int relativeOffset = indexes.timeIndex().relativeOffset(entry);
    int offsetEntry = indexes.offsetIndex().floor(relativeOffset);
    BatchScanner scanner =
        scannerAt(offsetEntry < 0 ? 0 : indexes.offsetIndex().positionBytes(offsetEntry));
    long offset = bounds.summary().baseOffset() + relativeOffset;
    while (scanner.next()) {
      if (scanner.lastOffset() >= offset) {
        return scanner.lastOffset() == offset
            && scanner.maxTimestampMs() == indexes.timeIndex().timestampMs(entry);
      }
    }
    return false;
  }

  /**
   * Returns whether a batch after the last index entry should have an entry of its own. Returns
   * false if corruption prevents the check.
   */
  boolean hasMissingEntries(SegmentIndexes indexes) throws IOException {
    int lastEntry = indexes.offsetIndex().count() - 1;
    SegmentIndexes tailIndexes = SegmentIndexes.empty(bounds.summary().baseOffset());
    BatchScanner scanner =
        scannerAt(lastEntry < 0 ? 0 : indexes.offsetIndex().positionBytes(lastEntry));
    try {
      while (tailIndexes.offsetIndex().count() == 0 && scanner.next()) {
        indexBatch(scanner, tailIndexes);
      }
    } catch (CorruptBatchException e) {
      return false;
    }
    return tailIndexes.offsetIndex().count() > 0;
  }

  /**
   * Indexes the batches from a position to the end of the segment, using only their headers.
   *
   * <p>If the first batch already has the last index entry, it is not indexed twice, because a new
   * entry is added only after a full interval of bytes has been counted.
   *
   * @param offset the expected base offset of the first batch
   * @return false if the headers do not form a contiguous sequence up to the end of the segment;
   *     the indexes must then be discarded
   */
  boolean indexFrom(SegmentIndexes indexes, long positionBytes, long offset) throws IOException {
    long nextOffset = offset;
    BatchScanner scanner = scannerAt(positionBytes);
    try {
      while (scanner.next()) {
        if (scanner.baseOffset() != nextOffset || scanner.lastOffset() < nextOffset) {
          return false;
        }
        nextOffset = scanner.lastOffset() + 1;
        indexBatch(scanner, indexes);
      }
    } catch (CorruptBatchException e) {
      return false;
    }
    return nextOffset == bounds.nextOffset();
  }

  private void indexBatch(BatchScanner scanner, SegmentIndexes indexes) {
    indexes.append(
        scanner.lastOffset(),
        scanner.maxTimestampMs(),
        scanner.positionBytes(),
        scanner.sizeBytes(),
        indexIntervalBytes);
  }

  /** Builds partial indexes from the intact batches, skipping corrupt ranges. */
  SegmentIndexes indexIntactBatches() throws IOException {
    long segmentBase = bounds.summary().baseOffset();
    SegmentIndexes indexes = SegmentIndexes.empty(segmentBase);
    indexes.markPartial();
    SegmentVerifier verifier =
        new SegmentVerifier(file, path, bounds, BatchVerifier.ANY_EPOCH, 0, segmentBase);
    while (verifier.next()) {
      if (verifier.isIntact()) {
        indexes.append(
            verifier.batch().lastOffset(),
            verifier.batch().maxTimestampMs(),
            verifier.positionBytes(),
            verifier.batch().sizeBytes(),
            indexIntervalBytes);
      }
    }
    return indexes;
  }

  private BatchScanner scannerAt(long positionBytes) {
    return new BatchScanner(file, path, positionBytes, bounds.sizeBytes());
  }
}
