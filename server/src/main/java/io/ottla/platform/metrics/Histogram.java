package io.ottla.platform.metrics;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * A histogram with fixed buckets. Values are integers in a small unit, such as nanoseconds or
 * bytes. Thread-safe; adding a value is lock-free.
 */
public final class Histogram {
  private static final long[] LATENCY_BOUNDS_MICROS = {
    100,
    250,
    500,
    1_000,
    2_500,
    5_000,
    10_000,
    25_000,
    50_000,
    100_000,
    250_000,
    500_000,
    1_000_000,
    2_500_000,
    5_000_000,
    10_000_000,
    30_000_000
  };

  private final long[] bounds;

  /** Non-cumulative count per bucket. The last bucket holds the values above the highest bound. */
  private final LongAdder[] counts;

  private final LongAdder sum = new LongAdder();

  private Histogram(long[] bounds) {
    this.bounds = bounds;
    this.counts = new LongAdder[bounds.length + 1];
    for (int i = 0; i < counts.length; i++) {
      counts[i] = new LongAdder();
    }
  }

  /** Creates a histogram of durations in nanoseconds, with bucket bounds from 0.1 ms to 30 s. */
  public static Histogram ofNanos() {
    long[] bounds = new long[LATENCY_BOUNDS_MICROS.length];
    for (int i = 0; i < bounds.length; i++) {
      bounds[i] = TimeUnit.MICROSECONDS.toNanos(LATENCY_BOUNDS_MICROS[i]);
    }
    return new Histogram(bounds);
  }

  /**
   * Creates a histogram with exponentially growing bucket bounds.
   *
   * @param firstBound upper bound of the first bucket, at least 1
   * @param factor ratio between consecutive bounds, at least 2
   * @param boundCount number of buckets, excluding the overflow bucket
   */
  public static Histogram exponential(long firstBound, int factor, int boundCount) {
    long[] bounds = new long[boundCount];
    long nextBound = firstBound;
    for (int i = 0; i < boundCount; i++) {
      bounds[i] = nextBound;
      nextBound *= factor;
    }
    return new Histogram(bounds);
  }

  /** Records a value. */
  public void add(long value) {
    int i = 0;
    while (i < bounds.length && value > bounds[i]) {
      i++;
    }
    counts[i].increment();
    sum.add(value);
  }

  /** Records the time elapsed since {@code startNanos}, a {@link System#nanoTime} reading. */
  public void addSince(long startNanos) {
    add(System.nanoTime() - startNanos);
  }

  /**
   * Returns the current counts. The snapshot is not atomic: a concurrently added value may appear
   * in the counts but not yet in the sum.
   */
  public Snapshot snapshot() {
    long[] bucketCounts = new long[counts.length];
    for (int i = 0; i < bucketCounts.length; i++) {
      bucketCounts[i] = counts[i].sum();
    }
    return new Snapshot(bounds.clone(), bucketCounts, sum.sum());
  }

  /**
   * A point-in-time copy of a histogram.
   *
   * @param bounds inclusive upper bound of each bucket except the last, which is unbounded
   * @param counts non-cumulative number of values in each bucket
   * @param sum sum of all values
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Snapshot(long[] bounds, long[] counts, long sum) {}
}
