package io.ottla.storage.segment;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * A sparse in-memory index from timestamps to offsets in a segment.
 *
 * <pre>{@code
 * 00000000000000001000.timeindex      12-byte entries in the Kafka format
 * long maxTimestamp | int lastOffset - baseOffset    of the first batch with that timestamp
 * }</pre>
 *
 * <p>Both fields are strictly increasing. No record up to and including an entry's batch has a
 * greater timestamp than the entry. The file has no checksum; instead, readers validate an entry
 * against the batch that it points to.
 *
 * <h2>Threads</h2>
 *
 * A single writer appends. Any thread may read the first {@link #count} entries.
 */
final class TimeIndex {
  static final int ENTRY_BYTES = 12;

  private volatile long[] timestamps;
  private volatile int[] relativeOffsets;
  private volatile int count;

  TimeIndex() {
    this(0);
  }

  private TimeIndex(int count) {
    this.timestamps = new long[count];
    this.relativeOffsets = new int[count];
    this.count = count;
  }

  int count() {
    return count;
  }

  /** Appends an entry if its timestamp is greater than that of the last entry. */
  void maybeAppend(long timestampMs, int relativeOffset) {
    int entry = count;
    if (timestampMs <= (entry == 0 ? -1 : timestamps[entry - 1])) {
      return;
    }
    if (entry == timestamps.length) {
      int newCapacity = Math.max(8, entry * 2);
      timestamps = Arrays.copyOf(timestamps, newCapacity);
      relativeOffsets = Arrays.copyOf(relativeOffsets, newCapacity);
    }
    set(entry, timestampMs, relativeOffset);
    count = entry + 1;
  }

  /**
   * Returns the index of the last entry whose timestamp is less than {@code timestampMs}, or -1 if
   * there is none.
   */
  int lastBefore(long timestampMs) {
    int low = 0;
    int high = count - 1;
    long[] source = timestamps;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (source[middle] < timestampMs) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return high;
  }

  /** Returns the timestamp of the last entry, or -1 if the index is empty. */
  long lastTimestampMs() {
    return count == 0 ? -1 : timestamps[count - 1];
  }

  /** Returns a copy with only the entries up to and including a relative offset. */
  TimeIndex truncatedTo(int lastRelativeOffset) {
    int retainedCount = 0;
    while (retainedCount < count && relativeOffsets[retainedCount] <= lastRelativeOffset) {
      retainedCount++;
    }
    TimeIndex truncated = new TimeIndex(retainedCount);
    truncated.timestamps = Arrays.copyOf(timestamps, retainedCount);
    truncated.relativeOffsets = Arrays.copyOf(relativeOffsets, retainedCount);
    return truncated;
  }

  long timestampMs(int entry) {
    return timestamps[entry];
  }

  int relativeOffset(int entry) {
    return relativeOffsets[entry];
  }

  /** Encodes the first {@code entryCount} entries in the file format. */
  ByteBuffer encode(int entryCount) {
    ByteBuffer bytes = ByteBuffer.allocate(entryCount * ENTRY_BYTES);
    for (int i = 0; i < entryCount; i++) {
      bytes.putLong(timestamps[i]).putInt(relativeOffsets[i]);
    }
    return bytes.flip();
  }

  /**
   * Decodes an index file. Returns empty if it is malformed, or exceeds the given offset count or
   * maximum timestamp.
   */
  static Optional<TimeIndex> decode(byte[] bytes, long offsetCount, long maxTimestampMs) {
    if (bytes.length % ENTRY_BYTES != 0) {
      return Optional.empty();
    }
    ByteBuffer source = ByteBuffer.wrap(bytes);
    TimeIndex index = new TimeIndex(bytes.length / ENTRY_BYTES);
    long previousTimestamp = -1;
    int previousOffset = -1;
    for (int i = 0; i < index.count; i++) {
      long timestampMs = source.getLong();
      int relativeOffset = source.getInt();
      if (timestampMs <= previousTimestamp || relativeOffset <= previousOffset) {
        return Optional.empty();
      }
      index.set(i, timestampMs, relativeOffset);
      previousTimestamp = timestampMs;
      previousOffset = relativeOffset;
    }
    return previousOffset < offsetCount && previousTimestamp <= maxTimestampMs
        ? Optional.of(index)
        : Optional.empty();
  }

  private void set(int entry, long timestampMs, int relativeOffset) {
    timestamps[entry] = timestampMs;
    relativeOffsets[entry] = relativeOffset;
  }
}
