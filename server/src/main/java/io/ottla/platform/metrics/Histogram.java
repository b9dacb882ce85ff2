package io.ottla.platform.metrics;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts values by their size. Values are whole numbers of a small unit, such as nanoseconds or
 * bytes. Thread-safe; adding a value takes no lock.
 */
public final class Histogram {
  private static final long[] TIMES_MICROS = {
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

  /**
   * The number of values up to each bound and above the bound before; the last one has the rest.
   */
  private final LongAdder[] counts;

  private final LongAdder sum = new LongAdder();

  private Histogram(long[] bounds) {
    this.bounds = bounds;
    this.counts = new LongAdder[bounds.length + 1];
    for (int i = 0; i < counts.length; i++) {
      counts[i] = new LongAdder();
    }
  }

  /** Creates a histogram of times in nanoseconds, with bounds from 0.1 ms to 30 s. */
  public static Histogram ofNanos() {
    long[] bounds = new long[TIMES_MICROS.length];
    for (int i = 0; i < bounds.length; i++) {
      bounds[i] = TimeUnit.MICROSECONDS.toNanos(TIMES_MICROS[i]);
    }
    return new Histogram(bounds);
  }

  /**
   * Creates a histogram whose bounds grow by a factor.
   *
   * @param first the lowest bound, at least 1
   * @param factor at least 2
   * @param bounds the number of bounds
   */
  public static Histogram growing(long first, int factor, int bounds) {
    long[] all = new long[bounds];
    long next = first;
    for (int i = 0; i < bounds; i++) {
      all[i] = next;
      next *= factor;
    }
    return new Histogram(all);
  }

  /** Adds a value. */
  public void add(long value) {
    int i = 0;
    while (i < bounds.length && value > bounds[i]) {
      i++;
    }
    counts[i].increment();
    sum.add(value);
  }

  /** Adds the time since {@code startNanos}, which is a value of {@link System#nanoTime}. */
  public void addSince(long startNanos) {
    add(System.nanoTime() - startNanos);
  }

  /**
   * Returns the counts at this moment. A value that is being added may be in the counts and not yet
   * in the sum.
   */
  public Snapshot snapshot() {
    long[] now = new long[counts.length];
    for (int i = 0; i < now.length; i++) {
      now[i] = counts[i].sum();
    }
    return new Snapshot(bounds.clone(), now, sum.sum());
  }

  /**
   * The counts of a histogram at one moment.
   *
   * @param bounds the highest value of each count but the last, which has none
   * @param counts the number of values in each range
   * @param sum the sum of all values
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Snapshot(long[] bounds, long[] counts, long sum) {}
}
