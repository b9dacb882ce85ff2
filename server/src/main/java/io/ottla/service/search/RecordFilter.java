package io.ottla.service.search;

import io.ottla.cluster.api.ValueDecoder;
import io.ottla.content.filter.ReadFilter;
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
 * match, so the byte patterns are first searched for in an entire part of a batch, before
 * individual records are parsed. The time is linear in the size of the records. Immutable.
 */
final class RecordFilter {
  private final EventFilter filter;
  private final Optional<BytePattern> key;
  private final boolean isKeyText;
  private final Optional<TextPattern> text;
  private final boolean textMayBeEscaped;

  /** The header filter up to its first colon. Every matching record contains these bytes. */
  private final Optional<BytePattern> headerPrefix;

  RecordFilter(EventFilter filter) {
    this.filter = filter;
    this.key = filter.key().map(BytePattern::new);
    this.isKeyText = ReadFilter.NONE.withKey(filter.key()).keyText().isPresent();
    this.text = filter.text().map(bytes -> new TextPattern(bytes, filter.isLoose()));
    this.textMayBeEscaped = filter.text().filter(JsonEscapes::mayBeEscaped).isPresent();
    this.headerPrefix = filter.header().map(RecordFilter::prefixOf);
  }

  EventFilter criteria() {
    return filter;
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

  /** Returns false if the key or the header occurs nowhere in the scanner's part. */
  boolean mayMatch(RecordScanner records) {
    return occursIn(key, records) && occursIn(headerPrefix, records);
  }

  /** Returns false if the text occurs in none of the part's values as they are stored. */
  boolean mayContainText(RecordScanner records) {
    return text.isEmpty()
        || text.get().occursIn(records.array(), records.recordsStart(), records.recordsEnd())
        || needsDecoding(records.array(), records.recordsStart(), records.recordsEnd());
  }

  private static boolean occursIn(Optional<BytePattern> pattern, RecordScanner records) {
    return pattern.isEmpty()
        || pattern.get().occursIn(records.array(), records.recordsStart(), records.recordsEnd());
  }

  /**
   * Returns whether the timestamp, key and headers of the scanner's current record match. A framed
   * key may match a text key, which the caller must check by decoding it.
   */
  boolean matchesAttributes(RecordScanner record) throws CorruptBatchException {
    byte[] bytes = record.array();
    if (filter.sinceMs().isPresent() && record.timestampMs() < filter.sinceMs().getAsLong()) {
      return false;
    }
    if (filter.untilMs().isPresent() && record.timestampMs() > filter.untilMs().getAsLong()) {
      return false;
    }
    if (key.isPresent()
        && !(isKeyText && record.hasKey() && ValueDecoder.isFramed(record.key()))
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
  private boolean containsText(TextPattern pattern, byte[] bytes, int from, int to) {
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
          // No character has an empty encoding, so this bounds the work by the header's size.
          && expected.length() - name.length() - 1 <= header.value().length
          && Arrays.equals(
              expected.substring(name.length() + 1).getBytes(StandardCharsets.UTF_8),
              header.value())) {
        return true;
      }
    }
    return false;
  }
}
