package io.ottla.storage.segment;

/**
 * The place at which a batch begins. It is the same on every replica of a partition, since their
 * files hold the same bytes. Immutable.
 *
 * @param segmentBaseOffset the base offset of the batch's segment
 * @param compactions how often the segment was compacted
 * @param positionBytes the position in the segment's {@code .log} file
 */
public record BatchPosition(long segmentBaseOffset, int compactions, long positionBytes) {
  /** The name of the segment's {@code .log} file. */
  public String fileName() {
    return SegmentNames.stem(segmentBaseOffset, compactions) + SegmentNames.LOG;
  }

  public boolean isIn(SegmentSummary segment) {
    return segment.baseOffset() == segmentBaseOffset && segment.compactions() == compactions;
  }
}
