package io.ottla.service.search;

import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordScanner;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Applies an {@link EventFilter} to records in their batch. Wanted bytes are first looked for in
 * all records of a batch at once, as most batches do not have them. Immutable.
 */
final class RecordFilter {
  private final EventFilter filter;
  private final Optional<BytePattern> key;
  private final Optional<BytePattern> text;

  /** The bytes that every record with such a header has. */
  private final Optional<BytePattern> headerStart;

  RecordFilter(EventFilter filter) {
    this.filter = filter;
    this.key = filter.key().map(BytePattern::new);
    this.text = filter.text().map(BytePattern::new);
    this.headerStart = filter.header().map(RecordFilter::startOf);
  }

  private static BytePattern startOf(String header) {
    int colon = header.indexOf(':');
    String name = colon < 0 ? header : header.substring(0, colon);
    return new BytePattern(ByteBuffer.wrap(name.getBytes(StandardCharsets.UTF_8)));
  }

  /** Returns whether the batch may have a record that passes, by its header alone. */
  boolean mayPass(RecordBatch batch) {
    return !batch.isControl()
        && batch.recordCount() > 0
        && (filter.sinceMs().isEmpty() || batch.maxTimestampMs() >= filter.sinceMs().getAsLong());
  }

  /** Returns whether one of the records may pass, by the bytes of all of them. */
  boolean mayPass(RecordScanner records) {
    return isAmong(key, records) && isAmong(text, records) && isAmong(headerStart, records);
  }

  private static boolean isAmong(Optional<BytePattern> wanted, RecordScanner records) {
    return wanted.isEmpty()
        || wanted.get().isIn(records.array(), records.recordsStart(), records.recordsEnd());
  }

  /** Returns whether the present record passes. */
  boolean passes(RecordScanner record) throws CorruptBatchException {
    byte[] bytes = record.array();
    if (filter.sinceMs().isPresent() && record.timestampMs() < filter.sinceMs().getAsLong()) {
      return false;
    }
    if (filter.untilMs().isPresent() && record.timestampMs() > filter.untilMs().getAsLong()) {
      return false;
    }
    if (key.isPresent()
        && !(record.hasKey() && key.get().isAll(bytes, record.keyStart(), record.keyEnd()))) {
      return false;
    }
    if (text.isPresent()
        && !(record.hasValue() && text.get().isIn(bytes, record.valueStart(), record.valueEnd()))) {
      return false;
    }
    if (filter.header().isPresent() && !hasHeader(record.recordHeaders(), filter.header().get())) {
      return false;
    }
    return filter.value().isEmpty()
        || (record.hasValue()
            && filter.value().get().holds(bytes, record.valueStart(), record.valueEnd()));
  }

  /** Returns whether a header has this name, or this name and value. Names may have colons. */
  private static boolean hasHeader(List<Header> headers, String wanted) {
    for (Header header : headers) {
      String name = header.name();
      if (wanted.equals(name)) {
        return true;
      }
      if (header.value() != null
          && wanted.startsWith(name)
          && wanted.startsWith(":", name.length())
          && Arrays.equals(
              wanted.substring(name.length() + 1).getBytes(StandardCharsets.UTF_8),
              header.value())) {
        return true;
      }
    }
    return false;
  }

  /**
   * Finds bytes within other bytes. Source: R. N. Horspool, "Practical fast searching in strings",
   * 1980. Immutable.
   */
  private static final class BytePattern {
    private final byte[] wanted;

    /** How far the pattern may move on, by the byte that stands under the pattern's last byte. */
    private final int[] steps = new int[256];

    BytePattern(ByteBuffer wanted) {
      this.wanted = new byte[wanted.remaining()];
      wanted.get(wanted.position(), this.wanted);
      Arrays.fill(steps, this.wanted.length);
      for (int i = 0; i < this.wanted.length - 1; i++) {
        steps[this.wanted[i] & 0xff] = this.wanted.length - 1 - i;
      }
    }

    /** Returns whether {@code bytes[from, to)} are exactly the wanted bytes. */
    boolean isAll(byte[] bytes, int from, int to) {
      return Arrays.equals(bytes, from, to, wanted, 0, wanted.length);
    }

    /** Returns whether {@code bytes[from, to)} contain the wanted bytes. No bytes are in any. */
    boolean isIn(byte[] bytes, int from, int to) {
      int last = wanted.length - 1;
      if (last < 0) {
        return true;
      }
      byte lastWanted = wanted[last];
      int at = from + last;
      while (at < to) {
        byte here = bytes[at];
        if (here == lastWanted && Arrays.equals(bytes, at - last, at, wanted, 0, last)) {
          return true;
        }
        at += steps[here & 0xff];
      }
      return false;
    }
  }
}
