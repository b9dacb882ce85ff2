package io.ottla.content.filter;

import io.ottla.content.filter.Filter.Verdict;
import io.ottla.content.schema.WireFormat;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * Selects the events of one read: those that the principal may see and that match the request's
 * filter. Immutable.
 *
 * <p>The requested filter must be evaluated only on events that the principal may see. Its errors
 * and its running time would otherwise reveal the content of other events.
 *
 * @param granted the filters of the principal's read grants, of which one must match. Absent if it
 *     may see all events
 * @param requested the client's own filter
 * @param key the key that the client has asked for, which counts as part of its filter. See {@link
 *     #matchesKey}
 * @param times the timestamps that the client has asked for, which also count as part of its filter
 */
public record ReadFilter(
    Optional<List<Filter>> granted,
    Optional<Filter> requested,
    Optional<ByteBuffer> key,
    Optional<TimeRange> times)
    implements EventPredicate {
  /** Selects every event. */
  public static final ReadFilter NONE = of(Optional.empty());

  /** The timestamps {@code [sinceMs, untilMs)}, in epoch milliseconds. */
  public record TimeRange(long sinceMs, long untilMs) {}

  /** Creates a filter for events with any timestamp. */
  public ReadFilter(
      Optional<List<Filter>> granted, Optional<Filter> requested, Optional<ByteBuffer> key) {
    this(granted, requested, key, Optional.empty());
  }

  /** Returns a copy with another requested key. */
  public ReadFilter withKey(Optional<ByteBuffer> newKey) {
    return new ReadFilter(granted, requested, newKey, times);
  }

  /** Returns a copy that selects only the events with these timestamps. */
  public ReadFilter within(TimeRange range) {
    return new ReadFilter(granted, requested, key, Optional.of(range));
  }

  /** Returns whether a timestamp is in the requested range, if there is one. */
  public boolean matchesTime(long timestampMs) {
    return times.isEmpty()
        || (times.get().sinceMs() <= timestampMs && timestampMs < times.get().untilMs());
  }

  /** Returns the filter for a principal that may see all events. */
  public static ReadFilter of(Optional<Filter> requested) {
    return new ReadFilter(Optional.empty(), requested, Optional.empty());
  }

  /**
   * Returns the estimated heap size of the requested filter and key. Those of grants are shared.
   */
  public int memoryBytes() {
    return requested.map(Filter::memoryBytes).orElse(0) + key.map(ByteBuffer::remaining).orElse(0);
  }

  /** Returns whether the requested key or any of the filters needs the event's decoded key. */
  public boolean usesKey() {
    return keyText().isPresent()
        || requested.filter(Filter::usesKey).isPresent()
        || granted.orElse(List.of()).stream().anyMatch(Filter::usesKey);
  }

  /** Returns whether any of the filters refers to the event's value. */
  public boolean usesValue() {
    return requested.filter(Filter::usesValue).isPresent()
        || granted.orElse(List.of()).stream().anyMatch(Filter::usesValue);
  }

  /** Returns the requested key if it is text without a schema id. */
  public Optional<String> keyText() {
    return key.filter(stored -> WireFormat.schemaId(stored).isEmpty())
        .map(CelValues::ofBytes)
        .filter(String.class::isInstance)
        .map(String.class::cast);
  }

  /**
   * Returns whether the requested key, if any, is a record's stored key or the string that it
   * decodes to.
   */
  public boolean matchesKey(StoredRecord record) {
    ByteBuffer stored = record.key();
    return key.isEmpty()
        || key.get().equals(stored)
        || (stored != null
            && WireFormat.schemaId(stored).isPresent()
            && keyText().isPresent()
            && keyText().equals(textOf(record)));
  }

  private static Optional<Object> textOf(StoredRecord record) {
    var event = new EventContent("", record);
    return event.undecodedKeyText().or(() -> event.key().map(SizedValue::value));
  }

  /** Returns whether there is nothing to evaluate. */
  public boolean selectsAll() {
    return granted.isEmpty() && requested.isEmpty() && key.isEmpty() && times.isEmpty();
  }

  /**
   * Returns {@code MATCH} if the principal may see the event, and otherwise {@code ERROR} if the
   * filter of any grant failed. The bytes of an undecodable key or value never grant access.
   */
  public Verdict evaluateGranted(EventContent event) {
    if (granted.isEmpty()) {
      return Verdict.MATCH;
    }
    boolean hasError = false;
    for (Filter filter : granted.get()) {
      Verdict verdict =
          event.isUndecodable() ? filter.evaluateWithoutUndecodable(event) : filter.evaluate(event);
      if (verdict == Verdict.MATCH) {
        return verdict;
      }
      hasError |= verdict == Verdict.ERROR;
    }
    return hasError ? Verdict.ERROR : Verdict.NO_MATCH;
  }

  @Override
  public RequiredEqualities requiredEqualities() {
    if (granted.isEmpty() && keyText().isPresent()) {
      return RequiredEqualities.ofKey(keyText().get());
    }
    return granted
        .map(List::stream)
        .orElseGet(requested::stream)
        .map(Filter::requiredEqualities)
        .reduce(RequiredEqualities::or)
        .orElse(RequiredEqualities.NONE);
  }
}
