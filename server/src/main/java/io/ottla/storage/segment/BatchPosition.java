package io.ottla.storage.segment;

/**
 * The physical location of a batch. It is the same on every replica of a partition, because their
 * segment files are byte-identical. Immutable.
 *
 * @param segmentBaseOffset the base offset of the segment
 * @param compactions the number of times that the segment has been compacted, or -1 for a position
 *     in its abort index
 * @param positionBytes the start of the batch in the segment's {@code .log} file
 */
public record BatchPosition(long segmentBaseOffset, int compactions, long positionBytes) {
  private static final int ABORT_INDEX = -1;

  /** Returns a position in a segment's abort index, which is repaired by the same requests. */
  public static BatchPosition inAbortIndex(long segmentBaseOffset, long positionBytes) {
    return new BatchPosition(segmentBaseOffset, ABORT_INDEX, positionBytes);
  }

  /**
   * Returns whether this position refers to the abort index of the segment with this base offset.
   */
  public boolean isInAbortIndexOf(long baseOffset) {
    return compactions == ABORT_INDEX && segmentBaseOffset == baseOffset;
  }

  /** Returns the name of the segment's {@code .log} file, or of its abort index. */
  public String fileName() {
    return compactions == ABORT_INDEX
        ? SegmentNames.stem(segmentBaseOffset, 0) + SegmentNames.ABORT_INDEX_SUFFIX
        : SegmentNames.stem(segmentBaseOffset, compactions) + SegmentNames.LOG_SUFFIX;
  }

  /** Returns whether this position refers to the given segment's file, regardless of its size. */
  public boolean isIn(SegmentSummary segment) {
    return segment.baseOffset() == segmentBaseOffset && segment.compactions() == compactions;
  }
}
