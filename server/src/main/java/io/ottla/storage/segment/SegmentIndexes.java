package io.ottla.storage.segment;

import java.io.IOException;

/**
 * The offset and time indexes of one segment, as they are at some time. Immutable.
 *
 * @param isTrusted whether a mismatch between an entry and its batch is attributed to the batch.
 *     Otherwise the indexes are rebuilt
 */
record SegmentIndexes(SparseIndex offsets, SparseIndex times, boolean isTrusted) {
  /** Indexes without entries. They suit every segment, but each lookup scans it from its start. */
  static final SegmentIndexes NONE =
      new SegmentIndexes(
          SparseIndex.empty(IndexType.OFFSET, null), SparseIndex.empty(IndexType.TIME, null), true);

  SegmentIndexes trusted() {
    return new SegmentIndexes(offsets, times, true);
  }

  /** Writes the buffered entries to the files, and returns indexes without any. Does not fsync. */
  SegmentIndexes store() throws IOException {
    return new SegmentIndexes(offsets.store(0), times.store(0), isTrusted);
  }

  /** Removes whatever the files have after these entries. */
  void truncateFiles() throws IOException {
    offsets.truncateFile();
    times.truncateFile();
  }

  /** Returns the size of the buffered entries. */
  int heapBytes() {
    return offsets.heapBytes() + times.heapBytes();
  }
}
