package io.ottla.storage.log;

import java.io.IOException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Estimates how many offsets fall into each of a series of time buckets, from the timestamps at a
 * bounded number of offsets. Single-use and not thread-safe.
 *
 * <p>The time index cannot provide this: it stores a running maximum, so one timestamp in the
 * future hides all later records. Instead, the offset range between two samples is bisected while
 * their buckets differ. This is exact for ordered timestamps, and isolates an outlier that is
 * sampled. An outlier that is not sampled is counted with its neighbors. Ranges that remain when
 * the lookups are exhausted are interpolated linearly.
 */
final class TimestampHistogram {
  /**
   * The number of ranges into which the offsets are divided even if all samples are in one bucket.
   */
  private static final int MIN_RANGES = 32;

  private final TimestampLookup lookup;
  private final long[] boundariesMs;
  private final long[] counts;

  /** Looks up the timestamp at an offset. */
  @FunctionalInterface
  interface TimestampLookup {
    long timestampMs(long offset) throws IOException;
  }

  /**
   * An offset and its timestamp. The bucket is -1 before the first boundary, and the bucket count
   * from the last one.
   */
  private record Sample(long offset, long timestampMs, int bucket) {}

  /** The offsets strictly between two samples. */
  private record Range(Sample first, Sample last) {
    long size() {
      return last.offset - first.offset - 1;
    }

    boolean isInOneBucket() {
      return first.bucket == last.bucket;
    }

    long countBefore(long timestampMs) {
      double minMs = (double) Math.min(first.timestampMs, last.timestampMs);
      double maxMs = (double) Math.max(first.timestampMs, last.timestampMs);
      return Math.round(
          size() * Math.clamp((timestampMs - minMs) / Math.max(1, maxMs - minMs), 0, 1));
    }
  }

  /**
   * Creates an empty histogram.
   *
   * @param boundariesMs at least two ascending times; each bucket includes its start and excludes
   *     its end
   */
  TimestampHistogram(TimestampLookup lookup, List<Long> boundariesMs) {
    this.lookup = lookup;
    this.boundariesMs = boundariesMs.stream().mapToLong(Long::longValue).toArray();
    this.counts = new long[boundariesMs.size() - 1];
  }

  /**
   * Returns the count of each bucket.
   *
   * @param initialOffsets the offsets to sample first, strictly ascending; the first and last are
   *     the inclusive bounds of the offsets to count
   * @param maxLookups the maximum number of further samples
   */
  List<Long> count(long[] initialOffsets, int maxLookups) throws IOException {
    Queue<Range> ranges =
        new PriorityQueue<>(
            Comparator.comparing(Range::isInOneBucket).thenComparingLong(range -> -range.size()));
    Sample previous = null;
    for (long offset : initialOffsets) {
      Sample sample = sampleAndCount(offset);
      if (previous != null) {
        ranges.add(new Range(previous, sample));
      }
      previous = sample;
    }
    long maxUnsampledSize = ranges.stream().mapToLong(Range::size).sum() / MIN_RANGES;
    int remainingLookups = maxLookups;
    while (!ranges.isEmpty()) {
      Range range = ranges.remove();
      if (remainingLookups > 0 && range.size() > (range.isInOneBucket() ? maxUnsampledSize : 0)) {
        remainingLookups--;
        Sample middle = sampleAndCount((range.first.offset + range.last.offset) >>> 1);
        ranges.add(new Range(range.first, middle));
        ranges.add(new Range(middle, range.last));
      } else {
        interpolate(range);
      }
    }
    return Arrays.stream(counts).boxed().toList();
  }

  private Sample sampleAndCount(long offset) throws IOException {
    long timestampMs = lookup.timestampMs(offset);
    int index = Arrays.binarySearch(boundariesMs, timestampMs);
    int bucket = index >= 0 ? index : -index - 2;
    if (bucket >= 0 && bucket < counts.length) {
      counts[bucket]++;
    }
    return new Sample(offset, timestampMs, bucket);
  }

  private void interpolate(Range range) {
    for (int i = 0; i < counts.length; i++) {
      counts[i] += range.countBefore(boundariesMs[i + 1]) - range.countBefore(boundariesMs[i]);
    }
  }
}
