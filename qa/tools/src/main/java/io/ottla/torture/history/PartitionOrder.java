package io.ottla.torture.history;

import java.util.Arrays;

/**
 * Maps the offsets of a partition to event ids, as observed in acknowledgements and reads. Uses 8
 * bytes per offset. Thread-safe.
 */
final class PartitionOrder {
  private static final long NO_EVENT = -1;
  private static final long MAX_OFFSET = 1L << 28;

  private final PartitionRef partition;
  private final int number;
  private long[] eventIds = new long[0];
  private long startOffset;

  /**
   * Creates an empty mapping.
   *
   * @param number the number that identifies the partition in {@link ProcessLog}
   */
  PartitionOrder(PartitionRef partition, int number) {
    this.partition = partition;
    this.number = number;
  }

  PartitionRef partition() {
    return partition;
  }

  int number() {
    return number;
  }

  /**
   * Records the event at an offset, unless one is already recorded.
   *
   * @return the id recorded at the offset, which differs from {@code id} on a conflict
   */
  synchronized long putIfAbsent(long offset, long id) {
    if (offset < 0 || offset > MAX_OFFSET) {
      throw new IllegalArgumentException(partition + ": offset out of range: " + offset);
    }
    if (offset >= eventIds.length) {
      int oldLength = eventIds.length;
      eventIds =
          Arrays.copyOf(eventIds, (int) Math.max(offset + 1, Math.min(oldLength * 2L, MAX_OFFSET)));
      Arrays.fill(eventIds, oldLength, eventIds.length, NO_EVENT);
    }
    int index = (int) offset;
    if (eventIds[index] == NO_EVENT) {
      eventIds[index] = id;
    }
    return eventIds[index];
  }

  /**
   * Records an observed start offset.
   *
   * @return the highest start offset observed before, which exceeds {@code offset} if the start
   *     moved backward
   */
  synchronized long advanceStartOffset(long offset) {
    long previous = startOffset;
    startOffset = Math.max(previous, offset);
    return previous;
  }
}
