package io.ottla.service.fetch;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;

/**
 * Estimates a partition's offsets at a series of timestamps, using a bounded number of lookups. It
 * looks up the first and last timestamps, and then bisects, breadth first, each span in which the
 * offset changes. Once the lookups are exhausted, the remaining offsets are interpolated linearly.
 * Single-use.
 */
final class OffsetInterpolator {
  private final TimestampLookup lookup;
  private final long[] timestampsMs;
  private final long[] offsets;

  /** Looks up a partition's offset at a timestamp. */
  @FunctionalInterface
  interface TimestampLookup {
    /** Returns the offset, or empty if the replica does not have the partition. */
    OptionalLong offsetAt(long timestampMs) throws IOException;
  }

  /** An inclusive range of timestamp indexes, with known offsets at both ends. */
  private record Span(int first, int last) {}

  /**
   * Creates an interpolator.
   *
   * @param timestampsMs at least two timestamps, in ascending order
   */
  OffsetInterpolator(TimestampLookup lookup, long[] timestampsMs) {
    this.lookup = lookup;
    this.timestampsMs = timestampsMs;
    this.offsets = new long[timestampsMs.length];
  }

  /**
   * Returns a non-decreasing array with one offset per timestamp, or empty if the replica does not
   * have the partition.
   *
   * @param maxLookups the maximum number of lookups, excluding those for the first and last
   *     timestamps
   */
  Optional<long[]> computeOffsets(int maxLookups) throws IOException {
    int last = timestampsMs.length - 1;
    OptionalLong firstOffset = lookup.offsetAt(timestampsMs[0]);
    OptionalLong lastOffset = lookup.offsetAt(timestampsMs[last]);
    if (firstOffset.isEmpty() || lastOffset.isEmpty()) {
      return Optional.empty();
    }
    offsets[0] = firstOffset.getAsLong();
    offsets[last] = Math.max(offsets[0], lastOffset.getAsLong());
    Queue<Span> spans = new ArrayDeque<>();
    spans.add(new Span(0, last));
    int remainingLookups = maxLookups;
    while (!spans.isEmpty()) {
      Span span = spans.remove();
      boolean isFlat = offsets[span.first] == offsets[span.last];
      if (isFlat || remainingLookups == 0) {
        interpolate(span);
      } else if (span.last - span.first > 1) {
        int middle = (span.first + span.last) >>> 1;
        offsets[middle] = clampToSpan(span, lookup.offsetAt(timestampsMs[middle]));
        remainingLookups--;
        spans.add(new Span(span.first, middle));
        spans.add(new Span(middle, span.last));
      }
    }
    return Optional.of(offsets);
  }

  /** Clamps an offset to the span, since the partition may have changed between lookups. */
  private long clampToSpan(Span span, OptionalLong offset) {
    return Math.clamp(offset.orElse(offsets[span.first]), offsets[span.first], offsets[span.last]);
  }

  private void interpolate(Span span) {
    long events = offsets[span.last] - offsets[span.first];
    int steps = span.last - span.first;
    for (int i = 1; i < steps; i++) {
      offsets[span.first + i] = offsets[span.first] + Math.round((double) events * i / steps);
    }
  }
}
