package io.ottla.service.monitoring.history;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * What was measured in the last hour, in intervals of ten seconds. One thread adds intervals; any
 * thread reads them.
 *
 * <p>The details of all intervals together take at most {@link #MOST_DETAIL_BYTES}. Beyond that,
 * the oldest intervals lose their details.
 */
public final class LastHour {
  /** The usual length of an interval. */
  public static final Duration INTERVAL = Duration.ofSeconds(10);

  /** The number of intervals that are remembered. */
  public static final int INTERVALS = (int) Duration.ofHours(1).dividedBy(INTERVAL);

  /** The most memory that the traffic by topic and the lags take. */
  public static final int MOST_DETAIL_BYTES = 2 * 1024 * 1024;

  private volatile Measured measured =
      new Measured(0, Collections.nCopies(INTERVALS, Optional.empty()));

  /**
   * The last hour at one moment. Immutable.
   *
   * @param untilMs the end of the last interval, in milliseconds since the epoch
   * @param intervals always {@link #INTERVALS}, the oldest first; empty where nothing was measured
   */
  public record Measured(long untilMs, List<Optional<Interval>> intervals) {
    /** Returns the last interval; empty if nothing was measured in it. */
    public Optional<Interval> last() {
      return intervals.getLast();
    }
  }

  /** Returns what was measured. */
  public Measured measured() {
    return measured;
  }

  /** Adds an interval that ends now, and forgets the oldest one. */
  public void add(Optional<Interval> interval, long nowMs) {
    List<Optional<Interval>> next = new ArrayList<>(measured.intervals);
    next.removeFirst();
    next.add(interval);
    long detailBytes = 0;
    for (int i = next.size() - 1; i >= 0; i--) {
      Optional<Interval> one = next.get(i);
      detailBytes += one.map(Interval::detailBytes).orElse(0);
      if (detailBytes > MOST_DETAIL_BYTES) {
        next.set(i, one.map(Interval::withoutDetails));
      }
    }
    measured = new Measured(nowMs, List.copyOf(next));
  }
}
