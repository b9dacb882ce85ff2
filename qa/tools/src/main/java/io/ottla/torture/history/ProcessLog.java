package io.ottla.torture.history;

import java.util.Arrays;

/**
 * The events of one client process and their outcomes. Uses 13 bytes per event. Thread-safe.
 *
 * <p>An event starts as unknown, and a response makes it acked or failed. The acked state is final.
 * A failed event becomes unknown again when it is retried.
 */
final class ProcessLog {
  static final byte UNKNOWN = 0;
  static final byte FAILED = 1;
  static final byte ACKED = 2;

  private static final int STATE_MASK = 3;
  private static final int SEEN = 4;
  private static final int SEEN_IN_FINAL_READ = 8;
  private static final int UNSET = -1;

  private int count;
  private byte[] flags = new byte[64];
  private int[] partitions = new int[64];
  private long[] offsets = new long[64];

  /** Adds an event and returns its index. */
  synchronized int add() {
    if (count == flags.length) {
      int newCapacity = count * 2;
      flags = Arrays.copyOf(flags, newCapacity);
      partitions = Arrays.copyOf(partitions, newCapacity);
      offsets = Arrays.copyOf(offsets, newCapacity);
    }
    partitions[count] = UNSET;
    offsets[count] = UNSET;
    return count++;
  }

  synchronized int count() {
    return count;
  }

  /** Returns the number of events in the given state. */
  synchronized long count(byte state) {
    long matches = 0;
    for (int i = 0; i < count; i++) {
      matches += state(i) == state ? 1 : 0;
    }
    return matches;
  }

  synchronized byte state(int event) {
    return (byte) (flags[event] & STATE_MASK);
  }

  synchronized boolean isSeen(int event) {
    return (flags[event] & SEEN) != 0;
  }

  synchronized boolean isSeenInFinalRead(int event) {
    return (flags[event] & SEEN_IN_FINAL_READ) != 0;
  }

  /** Returns the {@link PartitionOrder#number} of the event's partition, or -1 if it is unknown. */
  synchronized int partition(int event) {
    return partitions[event];
  }

  synchronized long offset(int event) {
    return offsets[event];
  }

  synchronized void fail(int event) {
    if (state(event) == UNKNOWN) {
      flags[event] |= FAILED;
    }
  }

  /** Resets a failed event to unknown, because the retry may succeed. */
  synchronized void retry(int event) {
    if (state(event) == FAILED) {
      flags[event] &= ~STATE_MASK;
    }
  }

  /**
   * Marks an event as acked, and records its position unless {@code offset} is negative. Returns
   * false if a different position was already recorded.
   */
  synchronized boolean ack(int event, int partition, long offset) {
    flags[event] = (byte) ((flags[event] & ~STATE_MASK) | ACKED);
    return offset < 0 || setOrCheckPosition(event, partition, offset);
  }

  /** The result of comparing the position at which an event was read with its recorded position. */
  enum ReadResult {
    CONSISTENT,
    MOVED,
    DUPLICATE
  }

  /** Records that an event was read at the given position. */
  synchronized ReadResult recordRead(int event, int partition, long offset, boolean finalRead) {
    boolean seenBefore = isSeen(event);
    boolean samePosition = setOrCheckPosition(event, partition, offset);
    if (samePosition) {
      flags[event] |= (byte) (finalRead ? SEEN | SEEN_IN_FINAL_READ : SEEN);
      return ReadResult.CONSISTENT;
    }
    return seenBefore ? ReadResult.DUPLICATE : ReadResult.MOVED;
  }

  private boolean setOrCheckPosition(int event, int partition, long offset) {
    if (offsets[event] == UNSET) {
      partitions[event] = partition;
      offsets[event] = offset;
      return true;
    }
    return partitions[event] == partition && offsets[event] == offset;
  }
}
