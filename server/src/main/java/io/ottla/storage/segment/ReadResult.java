package io.ottla.storage.segment;

import java.nio.ByteBuffer;

/** The result of reading from a {@code PartitionLog}. */
public sealed interface ReadResult {
  /**
   * Complete batches with verified checksums.
   *
   * @param bytes the batches, owned by the caller. The first contains the requested offset. Empty
   *     at the end of the log
   * @param endOffset the log end offset, or the last stable offset for a committed read; at or
   *     after the end of these batches
   */
  record Batches(ByteBuffer bytes, long endOffset) implements ReadResult {}

  /** The requested offset is outside {@code [startOffset, endOffset]}. */
  record OutOfRange(long startOffset, long endOffset) implements ReadResult {}
}
