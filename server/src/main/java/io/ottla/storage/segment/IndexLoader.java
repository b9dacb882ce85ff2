package io.ottla.storage.segment;

import io.ottla.platform.disk.DiskFile;
import io.ottla.storage.record.BatchScanner;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Opens the index files of a segment, checks their ends against its batches, and rebuilds them.
 * Usable only while the log file is open. Not thread-safe.
 *
 * @param log the open log file
 * @param bounds the part of the log file to index
 * @param intervalBytes the number of log bytes between two index entries
 */
record IndexLoader(
    SegmentFiles files, DiskFile log, SegmentVerifier.Bounds bounds, int intervalBytes) {
  /**
   * Returns the writer of the active segment, and removes the entries past its end from the files.
   * If those are intact, only the batch headers after their last entries are read.
   */
  IndexWriter openActive() throws IOException {
    IndexWriter writer;
    try {
      writer = resume();
    } catch (CorruptIndexException | CorruptBatchException e) {
      writer = rebuild();
      writer.indexes().store();
    }
    writer.indexes().truncateFiles();
    return writer;
  }

  /**
   * Continues the index files of the active segment. All of the following must hold:
   *
   * <ul>
   *   <li>The last entry of each index matches its batch.
   *   <li>The batch headers after it are contiguous up to the end of the segment, and need no
   *       further entry.
   *   <li>The resulting maximum timestamp equals that of the segment.
   * </ul>
   */
  private IndexWriter resume() throws IOException {
    SparseIndex offsets = open(IndexType.OFFSET);
    SparseIndex.Entry last = offsets.floorByValue(bounds.sizeBytes() - 1);
    if (last == null) {
      throw new CorruptIndexException("the index is empty");
    }
    SparseIndex times = open(IndexType.TIME);
    SparseIndex.Entry lastTime = times.floorByValue(last.key());
    var indexes = new SegmentIndexes(offsets.upTo(last), times.upTo(lastTime), false);
    BatchScanner batch = scannerAt(last);
    if (!batch.next()
        || batch.lastOffset() != baseOffset() + last.key()
        || !timeEntryMatches(indexes, lastTime)
        || batch.maxTimestampMs() > (lastTime == null ? -1 : lastTime.key())) {
      throw new CorruptIndexException("the last index entry does not match its batch");
    }
    IndexWriter writer = IndexWriter.resume(baseOffset(), intervalBytes, indexes, lastTime);
    if (!indexFrom(writer, last.value(), batch.baseOffset())
        || writer.indexes().offsets().count() != indexes.offsets().count()) {
      throw new CorruptIndexException("the index is truncated");
    }
    return writer;
  }

  private boolean timeEntryMatches(SegmentIndexes indexes, SparseIndex.@Nullable Entry entry)
      throws IOException {
    if (entry == null) {
      return true;
    }
    BatchScanner scanner = scannerAt(indexes.offsets().floorByKey(entry.value()));
    long offset = baseOffset() + entry.value();
    while (scanner.next()) {
      if (scanner.lastOffset() >= offset) {
        return scanner.lastOffset() == offset && scanner.maxTimestampMs() == entry.key();
      }
    }
    return false;
  }

  /**
   * Opens the index files of a closed segment.
   *
   * @throws CorruptIndexException if either is missing, ends outside the segment, or lacks an entry
   *     for a later batch or for the maximum timestamp
   */
  SegmentIndexes openClosed() throws IOException {
    var indexes = new SegmentIndexes(open(IndexType.OFFSET), open(IndexType.TIME), false);
    SparseIndex.Entry last = indexes.offsets().last();
    SparseIndex.Entry lastTime = indexes.times().last();
    if ((lastTime == null ? -1 : lastTime.key()) != bounds.summary().maxTimestampMs()
        || (last != null && last.value() >= bounds.sizeBytes())
        || lacksEntryAfter(last)) {
      throw new CorruptIndexException("the index does not end where the segment does");
    }
    return indexes;
  }

  /** Returns false if corruption prevents the check. */
  private boolean lacksEntryAfter(SparseIndex.@Nullable Entry last) throws IOException {
    long lastPositionBytes = last == null ? 0 : last.value();
    if (bounds.sizeBytes() - lastPositionBytes <= intervalBytes) {
      return false;
    }
    BatchScanner scanner = scannerAt(last);
    try {
      while (scanner.next()) {
        if (scanner.positionBytes() - lastPositionBytes > intervalBytes) {
          return true;
        }
      }
      return false;
    } catch (CorruptBatchException e) {
      return false;
    }
  }

  /**
   * Indexes the batch headers from the beginning. If they are inconsistent, builds {@linkplain
   * IndexWriter#isPartial partial} indexes instead. The last entries are only buffered.
   */
  IndexWriter rebuild() throws IOException {
    IndexWriter complete = IndexWriter.create(files, baseOffset(), intervalBytes, false);
    if (indexFrom(complete, 0, baseOffset())) {
      return complete;
    }
    IndexWriter partial = IndexWriter.create(files, baseOffset(), intervalBytes, true);
    var verifier =
        new SegmentVerifier(log, files.logPath(), bounds, BatchVerifier.ANY_EPOCH, 0, baseOffset());
    while (verifier.next()) {
      if (verifier.isIntact()) {
        partial.append(
            verifier.batch().lastOffset(),
            verifier.batch().maxTimestampMs(),
            verifier.positionBytes(),
            verifier.batch().sizeBytes());
      }
    }
    return partial;
  }

  /**
   * Indexes the batches from a position to the end of the segment, using only their headers.
   *
   * @param offset the expected base offset of the first batch
   * @return false if the headers are not contiguous, or contradict the segment's end offset or
   *     maximum timestamp; the writer must then be discarded
   */
  private boolean indexFrom(IndexWriter writer, long positionBytes, long offset)
      throws IOException {
    long maxTimestampMs = bounds.summary().maxTimestampMs();
    long nextOffset = offset;
    var scanner = new BatchScanner(log, files.logPath(), positionBytes, bounds.sizeBytes());
    try {
      while (scanner.next()) {
        if (scanner.baseOffset() != nextOffset
            || scanner.lastOffset() < nextOffset
            || scanner.lastOffset() >= bounds.nextOffset()
            || scanner.maxTimestampMs() > maxTimestampMs) {
          return false;
        }
        nextOffset = scanner.lastOffset() + 1;
        writer.append(
            scanner.lastOffset(),
            scanner.maxTimestampMs(),
            scanner.positionBytes(),
            scanner.sizeBytes());
      }
    } catch (CorruptBatchException e) {
      return false;
    }
    return nextOffset == bounds.nextOffset() && writer.maxTimestampMs() == maxTimestampMs;
  }

  private SparseIndex open(IndexType type) throws IOException {
    return SparseIndex.open(type, files.index(type, false));
  }

  private long baseOffset() {
    return bounds.summary().baseOffset();
  }

  /** Returns a scanner before the batch of an offset index entry, or before the first for null. */
  private BatchScanner scannerAt(SparseIndex.@Nullable Entry entry) {
    return new BatchScanner(
        log, files.logPath(), entry == null ? 0 : entry.value(), bounds.sizeBytes());
  }
}
