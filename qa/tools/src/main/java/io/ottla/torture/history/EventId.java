package io.ottla.torture.history;

import java.util.OptionalLong;

/**
 * Encodes event ids. An id packs the number of the sending client process and the event's index
 * within that process into a non-negative long. Its text format is {@code process-index}.
 */
public final class EventId {
  private static final int INDEX_BITS = 40;

  private EventId() {}

  static long of(int process, long index) {
    return ((long) process << INDEX_BITS) | index;
  }

  static int process(long id) {
    return (int) (id >>> INDEX_BITS);
  }

  static int index(long id) {
    return (int) (id & ((1L << INDEX_BITS) - 1));
  }

  /** Formats an id as it appears in an event's value. */
  public static String format(long id) {
    return process(id) + "-" + index(id);
  }

  static OptionalLong parse(String text) {
    int dash = text.indexOf('-');
    try {
      int process = Integer.parseInt(text.substring(0, Math.max(dash, 0)));
      int index = Integer.parseInt(text.substring(dash + 1));
      return process < 0 || index < 0 ? OptionalLong.empty() : OptionalLong.of(of(process, index));
    } catch (NumberFormatException e) {
      return OptionalLong.empty();
    }
  }
}
