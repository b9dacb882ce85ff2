package io.ottla.storage.segment;

import java.nio.ByteBuffer;

/** The result of a read of {@code PartitionLog}. */
public sealed interface ReadResult {
  /**
   * Whole batches with verified checksums.
   *
   * @param bytes the batches, which the reader owns. The first one holds the requested offset;
   *     empty at the end of the log
   * @param endOffset the log's end, at or behind the end of these batches
   */
  record Batches(ByteBuffer bytes, long endOffset) implements ReadResult {}

  /** The result for an offset outside of {@code [startOffset, endOffset]}. */
  record OutOfRange(long startOffset, long endOffset) implements ReadResult {}
}
