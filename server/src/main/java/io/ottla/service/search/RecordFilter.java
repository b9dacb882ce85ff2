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
 * Evaluates an {@link EventFilter} against records in place in their batch. Few batches contain a
 * match, so the byte patterns are first searched for in the entire batch, before individual records
 * are parsed. Immutable.
 */
final class RecordFilter {
  private final EventFilter filter;
  private final Optional<BytePattern> key;
  private final Optional<BytePattern> text;
  private final boolean textMayBeEscaped;

  /** The header filter up to its first colon. Every matching record contains these bytes. */
  private final Optional<BytePattern> headerPrefix;

  RecordFilter(EventFilter filter) {
    this.filter = filter;
    this.key = filter.key().map(BytePattern::new);
    this.text = filter.text().map(BytePattern::new);
    this.textMayBeEscaped = filter.text().filter(JsonEscapes::mayBeEscaped).isPresent();
    this.headerPrefix = filter.header().map(RecordFilter::prefixOf);
  }

  private static BytePattern prefixOf(String header) {
    int colon = header.indexOf(':');
    String name = colon < 0 ? header : header.substring(0, colon);
    return new BytePattern(ByteBuffer.wrap(name.getBytes(StandardCharsets.UTF_8)));
  }

  /** Returns false if the batch header rules out any match. */
  boolean mayMatch(RecordBatch batch) {
    return !batch.isControl()
        && batch.recordCount() > 0
        && (filter.sinceMs().isEmpty() || batch.maxTimestampMs() >= filter.sinceMs().getAsLong());
  }

  /** Returns false if the key or the header occurs nowhere in the batch's records. */
  boolean mayMatch(RecordScanner records) {
    return occursIn(key, records) && occursIn(headerPrefix, records);
  }

  /** Returns false if the text occurs in none of the batch's values as they are stored. */
  boolean mayContainText(RecordScanner records) {
    return occursIn(text, records)
        || needsDecoding(records.array(), records.recordsStart(), records.recordsEnd());
  }

  private static boolean occursIn(Optional<BytePattern> pattern, RecordScanner records) {
    return pattern.isEmpty()
        || pattern.get().occursIn(records.array(), records.recordsStart(), records.recordsEnd());
  }

  /** Returns whether the timestamp, key and headers of the scanner's current record match. */
  boolean matchesAttributes(RecordScanner record) throws CorruptBatchException {
    byte[] bytes = record.array();
    if (filter.sinceMs().isPresent() && record.timestampMs() < filter.sinceMs().getAsLong()) {
      return false;
    }
    if (filter.untilMs().isPresent() && record.timestampMs() > filter.untilMs().getAsLong()) {
      return false;
    }
    if (key.isPresent()
        && !(record.hasKey()
            && key.get().matchesExactly(bytes, record.keyStart(), record.keyEnd()))) {
      return false;
    }
    return filter.header().isEmpty() || hasHeader(record.recordHeaders(), filter.header().get());
  }

  /** Returns whether the stored value of the scanner's current record matches. */
  boolean matchesValue(RecordScanner record) {
    return record.hasValue()
        ? matchesValue(record.array(), record.valueStart(), record.valueEnd())
        : text.isEmpty();
  }

  /** Returns whether a decoded value matches. */
  boolean matchesValue(ByteBuffer value) {
    byte[] bytes = new byte[value.remaining()];
    value.get(value.position(), bytes);
    return matchesValue(bytes, 0, bytes.length);
  }

  private boolean matchesValue(byte[] bytes, int from, int to) {
    return text.isEmpty() || containsText(text.get(), bytes, from, to);
  }

  /** Returns whether a value contains the text, either literally or with JSON escape sequences. */
  private boolean containsText(BytePattern pattern, byte[] bytes, int from, int to) {
    if (pattern.occursIn(bytes, from, to)) {
      return true;
    }
    if (!needsDecoding(bytes, from, to)) {
      return false;
    }
    byte[] decoded = JsonEscapes.decode(bytes, from, to);
    return pattern.occursIn(decoded, 0, decoded.length);
  }

  private boolean needsDecoding(byte[] bytes, int from, int to) {
    return textMayBeEscaped && JsonEscapes.mayOccurIn(bytes, from, to);
  }

  /**
   * Returns whether any header matches {@code name} or {@code name:value}. Header names may
   * themselves contain colons.
   */
  private static boolean hasHeader(List<Header> headers, String expected) {
    for (Header header : headers) {
      String name = header.name();
      if (expected.equals(name)) {
        return true;
      }
      if (header.value() != null
          && expected.startsWith(name)
          && expected.startsWith(":", name.length())
          && Arrays.equals(
              expected.substring(name.length() + 1).getBytes(StandardCharsets.UTF_8),
              header.value())) {
        return true;
      }
    }
    return false;
  }

  /**
   * Substring search on bytes with the Boyer-Moore-Horspool algorithm (R. N. Horspool, "Practical
   * fast searching in strings", 1980). Immutable.
   */
  private static final class BytePattern {
    private final byte[] pattern;

    /**
     * The bad-character shift table, indexed by the input byte that is aligned with the pattern's
     * last byte.
     */
    private final int[] shifts = new int[256];

    BytePattern(ByteBuffer pattern) {
      this.pattern = new byte[pattern.remaining()];
      pattern.get(pattern.position(), this.pattern);
      Arrays.fill(shifts, this.pattern.length);
      for (int i = 0; i < this.pattern.length - 1; i++) {
        shifts[this.pattern[i] & 0xff] = this.pattern.length - 1 - i;
      }
    }

    /** Returns whether {@code bytes[from, to)} equals the pattern. */
    boolean matchesExactly(byte[] bytes, int from, int to) {
      return Arrays.equals(bytes, from, to, pattern, 0, pattern.length);
    }

    /**
     * Returns whether {@code bytes[from, to)} contains the pattern. An empty pattern always
     * matches.
     */
    boolean occursIn(byte[] bytes, int from, int to) {
      int last = pattern.length - 1;
      if (last < 0) {
        return true;
      }
      byte lastByte = pattern[last];
      int position = from + last;
      while (position < to) {
        byte current = bytes[position];
        if (current == lastByte
            && Arrays.equals(bytes, position - last, position, pattern, 0, last)) {
          return true;
        }
        position += shifts[current & 0xff];
      }
      return false;
    }
  }
}
