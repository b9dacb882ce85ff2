package io.ottla.storage.record;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Reads and writes a record's due time: the time before which queues do not deliver it. It is
 * stored in the header {@value #HEADER}, as epoch milliseconds in ASCII decimal digits. If the
 * header is repeated, the last one applies, as with Kafka's {@code Headers.lastHeader}. Stateless.
 */
public final class DueTime {
  /** The name of the header. */
  public static final String HEADER = "ottla-due";

  /** The size of the header's name and value, for times in the years 2001 to 2286. */
  public static final int HEADER_BYTES = HEADER.length() + 13;

  /** Indicates that a record has no due time. Less than every valid time. */
  public static final long NONE = -1;

  /** Indicates that the header's value is not a time. Less than every valid time. */
  public static final long MALFORMED = -2;

  /** The error message for a {@link #MALFORMED} header. */
  public static final String FORMAT_RULE =
      "the header " + HEADER + " must be a decimal number of milliseconds since the Unix epoch";

  private static final int MAX_DIGITS = 18;
  private static final byte[] NAME_BYTES = HEADER.getBytes(StandardCharsets.US_ASCII);

  private DueTime() {}

  /** Returns the due time in epoch milliseconds, {@link #NONE} or {@link #MALFORMED}. */
  public static long of(List<Header> headers) {
    for (int i = headers.size() - 1; i >= 0; i--) {
      if (headers.get(i).name().equals(HEADER)) {
        byte[] value = headers.get(i).value();
        return value == null ? MALFORMED : parse(value, 0, value.length);
      }
    }
    return NONE;
  }

  /** Returns the headers with the given due time in place of any other. */
  public static List<Header> set(List<Header> headers, long dueMs) {
    if (of(headers) == dueMs) {
      return headers;
    }
    List<Header> updated = new ArrayList<>(headers);
    updated.removeIf(header -> header.name().equals(HEADER));
    updated.add(new Header(HEADER, Long.toString(dueMs).getBytes(StandardCharsets.US_ASCII)));
    return List.copyOf(updated);
  }

  /** Returns whether {@code bytes[from, to)} is the name of the header. */
  static boolean isHeaderName(byte[] bytes, int from, int to) {
    return Arrays.equals(bytes, from, to, NAME_BYTES, 0, NAME_BYTES.length);
  }

  /** Returns the time in {@code bytes[from, to)}, or {@link #MALFORMED}. */
  static long parse(byte[] bytes, int from, int to) {
    if (from == to || to - from > MAX_DIGITS) {
      return MALFORMED;
    }
    long dueMs = 0;
    for (int i = from; i < to; i++) {
      if (bytes[i] < '0' || bytes[i] > '9') {
        return MALFORMED;
      }
      dueMs = dueMs * 10 + (bytes[i] - '0');
    }
    return dueMs;
  }
}
