package io.ottla.broker.read;

import java.util.List;

/** The result of reading records. Immutable. */
public sealed interface RecordRead {
  /**
   * Records that were read.
   *
   * @param runs consecutive runs, as many as there was room for. Empty at the end of the partition,
   *     and where all records were compacted away
   * @param nextOffset the offset at which the next read continues
   * @param endOffset the partition's next offset, an exclusive end
   */
  record Taken(List<RecordRun> runs, long nextOffset, long endOffset) implements RecordRead {}

  /** The offset is lower than the partition's start offset or higher than its end offset. */
  record OutOfRange(long startOffset, long endOffset) implements RecordRead {}

  /** The replica does not have the partition: it is not created yet, or it was deleted. */
  record NoSuchPartition() implements RecordRead {}
}
