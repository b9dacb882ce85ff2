package io.ottla.storage.segment;

/**
 * The physical location of a batch. It is the same on every replica of a partition, because their
 * segment files are byte-identical. Immutable.
 *
 * @param segmentBaseOffset the base offset of the segment
 * @param compactions the number of times that the segment has been compacted
 * @param positionBytes the start of the batch in the segment's {@code .log} file
 */
public record BatchPosition(long segmentBaseOffset, int compactions, long positionBytes) {
  /** Returns the name of the segment's {@code .log} file. */
  public String fileName() {
    return SegmentNames.stem(segmentBaseOffset, compactions) + SegmentNames.LOG_SUFFIX;
  }

  /** Returns whether this position refers to the given segment's file, regardless of its size. */
  public boolean isIn(SegmentSummary segment) {
    return segment.baseOffset() == segmentBaseOffset && segment.compactions() == compactions;
  }
}
