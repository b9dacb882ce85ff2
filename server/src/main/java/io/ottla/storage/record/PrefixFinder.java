package io.ottla.storage.record;

import io.ottla.storage.record.BatchPart.Content;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Finds where the records below an offset end, while their batch is being decompressed. Single use;
 * not thread-safe.
 */
final class PrefixFinder extends RecordFieldReader {
  /** The maximum size of a record's length, attributes, timestamp delta and offset delta. */
  private static final int MAX_LEADING_BYTES = 5 + 1 + 10 + 5;

  private final long endDelta;
  private int recordCount;
  private int sizeBytes;
  private @Nullable Content prefix;

  /** Creates a finder for the records whose offset delta is less than {@code endDelta}. */
  PrefixFinder(long endDelta) {
    this.endDelta = endDelta;
  }

  /**
   * Returns whether a record that follows the prefix has begun.
   *
   * @param uncompressed the start of the batch's records, which includes that of the previous call
   */
  boolean find(ByteBuffer uncompressed) throws CorruptBatchException {
    setInput(uncompressed);
    int start = position;
    position += sizeBytes;
    while (end - position >= MAX_LEADING_BYTES) {
      int length = readVarint();
      long recordEnd = (long) position + length;
      readByte();
      readVarlong();
      if (readVarint() >= endDelta) {
        prefix = new Content(0, endDelta, recordCount, uncompressed.slice(0, sizeBytes));
        return true;
      }
      if (recordEnd < position) {
        throw new CorruptBatchException("invalid record length " + length);
      }
      if (recordEnd > end) {
        return false;
      }
      position = (int) recordEnd;
      sizeBytes = position - start;
      recordCount++;
    }
    return false;
  }

  /** Returns the records, which are unchecked, or null unless {@link #find} has returned true. */
  @Nullable Content prefix() {
    return prefix;
  }
}
