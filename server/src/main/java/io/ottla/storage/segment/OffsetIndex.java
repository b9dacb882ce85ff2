package io.ottla.storage.segment;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * A sparse in-memory index from offsets to positions in a segment file, with one entry every few
 * KiB.
 *
 * <pre>{@code
 * 00000000000000001000.index      8-byte entries in the Kafka format, each for one batch
 * int lastOffset - baseOffset | int positionBytes
 * }</pre>
 *
 * <p>Both fields are strictly increasing. The file has no checksum; instead, readers validate an
 * entry against the batch that it points to.
 *
 * <h2>Threads</h2>
 *
 * A single writer appends. Any thread may read the first {@link #count} entries.
 */
public final class OffsetIndex {
  /** The default number of log bytes between two entries. */
  public static final int DEFAULT_INTERVAL_BYTES = 4096;

  static final int ENTRY_BYTES = 8;

  /** Interleaved pairs of relative offset and position. */
  private volatile int[] entries;

  private volatile int count;

  OffsetIndex() {
    this(new int[0]);
  }

  private OffsetIndex(int[] entries) {
    this.entries = entries;
    this.count = entries.length / 2;
  }

  int count() {
    return count;
  }

  void append(int relativeOffset, int positionBytes) {
    int slot = count * 2;
    int[] target = entries;
    if (slot == target.length) {
      target = Arrays.copyOf(target, Math.max(16, slot * 2));
    }
    target[slot] = relativeOffset;
    target[slot + 1] = positionBytes;
    entries = target;
    count = slot / 2 + 1;
  }

  /** Returns the index of the last entry at or below a relative offset, or -1 if there is none. */
  int floor(long relativeOffset) {
    return floor(relativeOffset, 0);
  }

  /** Returns the index of the last entry at or before a position, or -1 if there is none. */
  int floorByPosition(long positionBytes) {
    return floor(positionBytes, 1);
  }

  /**
   * Returns a copy with only the entries within the first {@code offsetCount} offsets and {@code
   * segmentBytes} bytes.
   */
  OffsetIndex truncatedTo(long offsetCount, long segmentBytes) {
    int retainedCount = Math.min(floor(offsetCount - 1), floorByPosition(segmentBytes - 1)) + 1;
    return new OffsetIndex(Arrays.copyOf(entries, retainedCount * 2));
  }

  private int floor(long key, int field) {
    int low = 0;
    int high = count - 1;
    int[] source = entries;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (source[middle * 2 + field] <= key) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return high;
  }

  int relativeOffset(int entry) {
    return entries[entry * 2];
  }

  int positionBytes(int entry) {
    return entries[entry * 2 + 1];
  }

  /** Encodes the first {@code entryCount} entries in the file format. */
  ByteBuffer encode(int entryCount) {
    ByteBuffer bytes = ByteBuffer.allocate(entryCount * ENTRY_BYTES);
    bytes.asIntBuffer().put(entries, 0, entryCount * 2);
    return bytes;
  }

  /**
   * Decodes an index file. Returns empty if it is malformed, or points beyond the given offset
   * count or segment size.
   */
  static Optional<OffsetIndex> decode(byte[] bytes, long offsetCount, long segmentBytes) {
    if (bytes.length % ENTRY_BYTES != 0) {
      return Optional.empty();
    }
    int[] entries = new int[bytes.length / 4];
    ByteBuffer.wrap(bytes).asIntBuffer().get(entries);
    int previousOffset = -1;
    int previousPosition = -1;
    for (int i = 0; i < entries.length; i += 2) {
      if (entries[i] <= previousOffset || entries[i + 1] <= previousPosition) {
        return Optional.empty();
      }
      previousOffset = entries[i];
      previousPosition = entries[i + 1];
    }
    return previousOffset < offsetCount && previousPosition < segmentBytes
        ? Optional.of(new OffsetIndex(entries))
        : Optional.empty();
  }
}
