package io.ottla.state.queue;

import io.ottla.platform.codec.HeapBytes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The earlier filters of a queue in one partition, from which a {@link Backfill} can tell the
 * skipped events from the delivered ones. Immutable.
 *
 * <p>Invariant: an event in {@code [startOffset, currentFrom())} has entered the queue if it
 * matches the filter of a span that covers it. Forgetting a span therefore raises the start offset.
 *
 * @param startOffset the offset below which nothing can be backfilled
 * @param spans at most {@value #MAX_SPANS}, sorted by their ends. They may overlap
 */
public record FilterHistory(long startOffset, @HeapBytes(SPAN_BYTES) List<Span> spans) {
  static final int MAX_SPANS = 8;

  /** The heap usage of a span without the characters of its filter. */
  private static final int SPAN_BYTES = 80;

  /**
   * The offsets {@code [first, end)}, to which a filter has been applied.
   *
   * @param filter the empty string if all events matched
   */
  public record Span(String filter, long first, long end) {
    public boolean covers(long offset) {
      return first <= offset && offset < end;
    }
  }

  public FilterHistory {
    spans = List.copyOf(spans);
  }

  /** Returns the offset from which only the current filter applies. */
  public long currentFrom() {
    return spans.isEmpty() ? startOffset : spans.getLast().end();
  }

  /** Returns the first offset to which a filter has not been applied, at most the current one's. */
  public long backfillFrom(String filter) {
    long offset = startOffset;
    for (Span span : spans) {
      if (span.filter().equals(filter) && span.covers(offset)) {
        offset = span.end();
      }
    }
    return offset;
  }

  /** Returns a copy in which the current filter has been replaced at an offset. */
  FilterHistory afterChange(String replacedFilter, long offset) {
    return offset > currentFrom() ? with(new Span(replacedFilter, currentFrom(), offset)) : this;
  }

  /** Returns a copy in which a filter has been applied to all offsets below the given one. */
  FilterHistory afterBackfill(String filter, long endOffset) {
    return with(new Span(filter, startOffset, endOffset));
  }

  private FilterHistory with(Span added) {
    List<Span> updated = new ArrayList<>(spans);
    updated.removeIf(span ->
        span.filter().equals(added.filter())
            && span.first() >= added.first()
            && span.end() <= added.end());
    updated.add(added);
    updated.sort(Comparator.comparingLong(Span::end));
    FilterHistory history = new FilterHistory(startOffset, updated);
    return history.trimmedTo(
        Math.max(
            history.backfillFrom(""), updated.size() > MAX_SPANS ? updated.getFirst().end() : 0));
  }

  /** Returns a copy that has forgotten the offsets below the given one. */
  FilterHistory trimmedTo(long offset) {
    return offset <= startOffset
        ? this
        : new FilterHistory(offset, spans.stream().filter(span -> span.end() > offset).toList());
  }

  long heapBytes() {
    long bytes = 0;
    for (Span span : spans) {
      bytes += SPAN_BYTES + 2L * span.filter().length();
    }
    return bytes;
  }
}
