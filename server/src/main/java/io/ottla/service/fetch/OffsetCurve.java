package io.ottla.service.fetch;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;

/**
 * Finds the offsets that a partition had at a series of times, with a bounded number of look-ups.
 * First come the ends, then the middle of each part in which the offset changes. If the look-ups
 * are used up, the events between two known offsets count as if they had come evenly. Used once.
 */
final class OffsetCurve {
  private final LookUp lookUp;
  private final long[] timesMs;
  private final long[] offsets;

  /** Finds the offset that a partition had at a time. */
  @FunctionalInterface
  interface LookUp {
    /** Returns the offset; empty if the partition is not here. */
    OptionalLong at(long timestampMs) throws IOException;
  }

  /** The part between two times, given by their places, whose offsets are known. */
  private record CurveSpan(int first, int last) {}

  /**
   * Creates a curve.
   *
   * @param timesMs at least two times, in order
   */
  OffsetCurve(LookUp lookUp, long[] timesMs) {
    this.lookUp = lookUp;
    this.timesMs = timesMs;
    this.offsets = new long[timesMs.length];
  }

  /**
   * Returns an offset for each time; they never decrease. Returns empty if the partition is not
   * here.
   *
   * @param mostLookUps the number of look-ups beside those of the first and the last time
   */
  Optional<long[]> offsets(int mostLookUps) throws IOException {
    int last = timesMs.length - 1;
    OptionalLong first = lookUp.at(timesMs[0]);
    OptionalLong end = lookUp.at(timesMs[last]);
    if (first.isEmpty() || end.isEmpty()) {
      return Optional.empty();
    }
    offsets[0] = first.getAsLong();
    offsets[last] = Math.max(offsets[0], end.getAsLong());
    Queue<CurveSpan> parts = new ArrayDeque<>();
    parts.add(new CurveSpan(0, last));
    int left = mostLookUps;
    while (!parts.isEmpty()) {
      CurveSpan part = parts.remove();
      boolean isFlat = offsets[part.first] == offsets[part.last];
      if (isFlat || left == 0) {
        spreadEvenly(part);
      } else if (part.last - part.first > 1) {
        int middle = (part.first + part.last) >>> 1;
        offsets[middle] = between(part, lookUp.at(timesMs[middle]));
        left--;
        parts.add(new CurveSpan(part.first, middle));
        parts.add(new CurveSpan(middle, part.last));
      }
    }
    return Optional.of(offsets);
  }

  /** Returns an offset within the part, as the partition may have changed between the look-ups. */
  private long between(CurveSpan part, OptionalLong found) {
    return Math.clamp(found.orElse(offsets[part.first]), offsets[part.first], offsets[part.last]);
  }

  private void spreadEvenly(CurveSpan part) {
    long events = offsets[part.last] - offsets[part.first];
    int steps = part.last - part.first;
    for (int i = 1; i < steps; i++) {
      offsets[part.first + i] = offsets[part.first] + Math.round((double) events * i / steps);
    }
  }
}
