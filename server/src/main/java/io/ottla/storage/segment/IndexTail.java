package io.ottla.storage.segment;

import io.ottla.platform.disk.DiskFile;
import io.ottla.storage.record.BatchScanner;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Compares indexes with a segment's batches, and adds the batches behind their last entries. Has
 * one owner, and is valid while the file is open.
 */
final class IndexTail {
  private final DiskFile file;
  private final Path path;
  private final SegmentVerifier.SurveyBounds bounds;
  private final int indexIntervalBytes;
  private long baseOffset;

  /**
   * @param bounds the part of the segment's file that counts
   * @param indexIntervalBytes the interval of the segment's indexes
   */
  IndexTail(DiskFile file, Path path, SegmentVerifier.SurveyBounds bounds, int indexIntervalBytes) {
    this.file = file;
    this.path = path;
    this.bounds = bounds;
    this.indexIntervalBytes = indexIntervalBytes;
  }

  SegmentVerifier.SurveyBounds bounds() {
    return bounds;
  }

  /** The base offset of the batch to which the last entry leads; valid after {@link #leadsTo}. */
  long baseOffset() {
    return baseOffset;
  }

  /** Returns whether the last entry of each index leads to the batch that it describes. */
  boolean leadsTo(SegmentIndexes indexes) throws IOException {
    int last = indexes.offsets().count() - 1;
    long segmentBase = bounds.summary().baseOffset();
    BatchScanner scanner = scanner(indexes.offsets().positionBytes(last));
    try {
      if (!scanner.next()
          || scanner.lastOffset() != segmentBase + indexes.offsets().relativeOffset(last)) {
        return false;
      }
      baseOffset = scanner.baseOffset();
      int latest = indexes.times().count() - 1;
      return latest < 0 || leadsToTime(indexes, latest);
    } catch (CorruptBatchException e) {
      return false;
    }
  }

  private boolean leadsToTime(SegmentIndexes indexes, int entry) throws IOException {
    int relativeOffset = indexes.times().relativeOffset(entry);
    int before = indexes.offsets().floor(relativeOffset);
    BatchScanner scanner = scanner(before < 0 ? 0 : indexes.offsets().positionBytes(before));
    long offset = bounds.summary().baseOffset() + relativeOffset;
    while (scanner.next()) {
      if (scanner.lastOffset() >= offset) {
        return scanner.lastOffset() == offset
            && scanner.maxTimestampMs() == indexes.times().timestampMs(entry);
      }
    }
    return false;
  }

  /**
   * Returns whether a batch behind the last entry requires an entry that does not exist. Returns
   * false if damage hides this.
   */
  boolean isMissing(SegmentIndexes indexes) throws IOException {
    int last = indexes.offsets().count() - 1;
    SegmentIndexes behind = SegmentIndexes.empty(bounds.summary().baseOffset());
    BatchScanner scanner = scanner(last < 0 ? 0 : indexes.offsets().positionBytes(last));
    try {
      while (behind.offsets().count() == 0 && scanner.next()) {
        take(scanner, behind);
      }
    } catch (CorruptBatchException e) {
      return false;
    }
    return behind.offsets().count() > 0;
  }

  /**
   * Adds batches to indexes by their headers, from a position to the end.
   *
   * <p>If the last entry describes the batch at that position, this batch gets no second entry. A
   * new entry needs batches counted since the last one.
   *
   * @param offset the required base offset of the first batch
   * @return false if the headers do not lead to the segment's end; the indexes are of no use then
   */
  boolean walk(SegmentIndexes indexes, long positionBytes, long offset) throws IOException {
    long nextOffset = offset;
    BatchScanner scanner = scanner(positionBytes);
    try {
      while (scanner.next()) {
        if (scanner.baseOffset() != nextOffset || scanner.lastOffset() < nextOffset) {
          return false;
        }
        nextOffset = scanner.lastOffset() + 1;
        take(scanner, indexes);
      }
    } catch (CorruptBatchException e) {
      return false;
    }
    return nextOffset == bounds.nextOffset();
  }

  private void take(BatchScanner scanner, SegmentIndexes indexes) {
    indexes.append(
        scanner.lastOffset(),
        scanner.maxTimestampMs(),
        scanner.positionBytes(),
        scanner.sizeBytes(),
        indexIntervalBytes);
  }

  /** Returns indexes of the batches that are whole. */
  SegmentIndexes survey() throws IOException {
    long segmentBase = bounds.summary().baseOffset();
    SegmentIndexes made = SegmentIndexes.empty(segmentBase);
    made.lacksDamaged();
    SegmentVerifier survey =
        new SegmentVerifier(file, path, bounds, BatchVerifier.OF_ANY_EPOCH, 0, segmentBase);
    while (survey.next()) {
      if (survey.isWhole()) {
        made.append(
            survey.batch().lastOffset(),
            survey.batch().maxTimestampMs(),
            survey.positionBytes(),
            survey.batch().sizeBytes(),
            indexIntervalBytes);
      }
    }
    return made;
  }

  private BatchScanner scanner(long positionBytes) {
    return new BatchScanner(file, path, positionBytes, bounds.sizeBytes());
  }
}
