package io.ottla.service.monitoring.history;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * The activity of the last hour, in ten-second intervals. One thread adds intervals; any thread may
 * read them.
 *
 * <p>Per-topic and per-group details use at most {@link #MAX_DETAIL_BYTES} in total. Beyond that
 * limit, they are dropped from the oldest intervals.
 */
public final class ActivityHistory {
  /** The nominal length of an interval. */
  public static final Duration INTERVAL = Duration.ofSeconds(10);

  /** The number of intervals retained. */
  public static final int INTERVAL_COUNT = (int) Duration.ofHours(1).dividedBy(INTERVAL);

  /** Memory limit for per-topic traffic and per-group lag, across all intervals. */
  public static final int MAX_DETAIL_BYTES = 2 * 1024 * 1024;

  private volatile Snapshot snapshot;

  /** Creates a history of empty intervals that ends at {@code nowMs}, in epoch milliseconds. */
  public ActivityHistory(long nowMs) {
    snapshot = new Snapshot(nowMs, Collections.nCopies(INTERVAL_COUNT, Optional.empty()));
  }

  /**
   * An immutable snapshot of the history.
   *
   * @param untilMs the end of the last interval, in epoch milliseconds
   * @param intervals exactly {@link #INTERVAL_COUNT} elements, oldest first; empty where nothing
   *     was measured
   */
  public record Snapshot(long untilMs, List<Optional<Interval>> intervals) {
    /** Returns the last interval; empty if nothing was measured in it. */
    public Optional<Interval> last() {
      return intervals.getLast();
    }
  }

  /** Returns the current snapshot. */
  public Snapshot snapshot() {
    return snapshot;
  }

  /**
   * Appends an interval that ends at {@code nowMs}, and evicts the oldest one.
   *
   * @param interval empty if nothing was measured
   */
  public void add(Optional<Interval> interval, long nowMs) {
    List<Optional<Interval>> updated = new ArrayList<>(snapshot.intervals);
    updated.removeFirst();
    updated.add(interval);
    long detailBytes = 0;
    for (int i = updated.size() - 1; i >= 0; i--) {
      Optional<Interval> entry = updated.get(i);
      detailBytes += entry.map(Interval::detailBytes).orElse(0);
      if (detailBytes > MAX_DETAIL_BYTES) {
        updated.set(i, entry.map(Interval::withoutDetails));
      }
    }
    snapshot = new Snapshot(nowMs, List.copyOf(updated));
  }
}
