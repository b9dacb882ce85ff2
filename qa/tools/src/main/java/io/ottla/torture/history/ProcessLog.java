package io.ottla.torture.history;

import java.util.Arrays;

/**
 * The events of one client process and their outcomes, with 13 bytes for each event. Guarded by
 * itself.
 *
 * <p>An event begins as unknown. An answer makes it acked or failed. An acked event stays acked,
 * whatever comes later. A failed one that is sent again is unknown again.
 */
final class ProcessLog {
  static final byte UNKNOWN = 0;
  static final byte FAILED = 1;
  static final byte ACKED = 2;

  private static final int STATE = 3;
  private static final int SEEN = 4;
  private static final int SEEN_AT_THE_END = 8;
  private static final int NOWHERE = -1;

  private int count;
  private byte[] flags = new byte[64];
  private int[] places = new int[64];
  private long[] offsets = new long[64];

  /** Adds an event and returns its number. */
  synchronized int add() {
    if (count == flags.length) {
      int longer = count * 2;
      flags = Arrays.copyOf(flags, longer);
      places = Arrays.copyOf(places, longer);
      offsets = Arrays.copyOf(offsets, longer);
    }
    places[count] = NOWHERE;
    offsets[count] = NOWHERE;
    return count++;
  }

  synchronized int count() {
    return count;
  }

  /** Returns the number of events in that state. */
  synchronized long count(byte state) {
    long found = 0;
    for (int i = 0; i < count; i++) {
      found += state(i) == state ? 1 : 0;
    }
    return found;
  }

  synchronized byte state(int event) {
    return (byte) (flags[event] & STATE);
  }

  synchronized boolean isSeen(int event) {
    return (flags[event] & SEEN) != 0;
  }

  synchronized boolean isSeenAtTheEnd(int event) {
    return (flags[event] & SEEN_AT_THE_END) != 0;
  }

  /** Returns the number of the event's place; −1 if the place is unknown. */
  synchronized int place(int event) {
    return places[event];
  }

  synchronized long offset(int event) {
    return offsets[event];
  }

  synchronized void fail(int event) {
    if (state(event) == UNKNOWN) {
      flags[event] |= FAILED;
    }
  }

  /** Notes that an event is sent again, so that it may be there although it had failed. */
  synchronized void reopen(int event) {
    if (state(event) == FAILED) {
      flags[event] &= ~STATE;
    }
  }

  /**
   * Notes that an event was acked, and its offset if the answer said so. Returns false if the event
   * was known to be somewhere else.
   */
  synchronized boolean ack(int event, int place, long offset) {
    flags[event] = (byte) ((flags[event] & ~STATE) | ACKED);
    return offset < 0 || settle(event, place, offset);
  }

  /** The result of comparing an event that was read with what was known of it. */
  enum Verdict {
    FINE,
    MOVED,
    AGAIN
  }

  /** Notes that a reader has seen an event at an offset. */
  synchronized Verdict judge(int event, int place, long offset, boolean atTheEnd) {
    boolean before = isSeen(event);
    boolean same = settle(event, place, offset);
    if (same) {
      flags[event] |= (byte) (atTheEnd ? SEEN | SEEN_AT_THE_END : SEEN);
      return Verdict.FINE;
    }
    return before ? Verdict.AGAIN : Verdict.MOVED;
  }

  private boolean settle(int event, int place, long offset) {
    if (offsets[event] == NOWHERE) {
      places[event] = place;
      offsets[event] = offset;
      return true;
    }
    return places[event] == place && offsets[event] == offset;
  }
}
