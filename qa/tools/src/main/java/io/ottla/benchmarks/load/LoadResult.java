package io.ottla.benchmarks.load;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.HdrHistogram.Histogram;

/** The result of a load. One owner at a time. */
public final class LoadResult {
  /** The time after which a silent server has failed the run. */
  public static final Duration PATIENCE = Duration.ofSeconds(30);

  private static final int CREATED = 201;

  private final long fromNanos;
  private final long untilNanos;
  private final int eventsPerRequest;
  private final Histogram latencyNanos = new Histogram(PATIENCE.toNanos() * 2, 3);
  private final Map<Integer, Long> otherStatuses = new TreeMap<>();
  private long measuredRequests;
  private long ackedRequests;

  LoadResult(long fromNanos, Duration measured, int eventsPerRequest) {
    this.fromNanos = fromNanos;
    this.untilNanos = fromNanos + measured.toNanos();
    this.eventsPerRequest = eventsPerRequest;
  }

  void answered(int status, long sentNanos, long nowNanos) {
    if (status != CREATED) {
      otherStatuses.merge(status, 1L, Long::sum);
      return;
    }
    ackedRequests++;
    if (nowNanos >= fromNanos && nowNanos < untilNanos) {
      measuredRequests++;
      latencyNanos.recordValue(nowNanos - sentNanos);
    }
  }

  boolean isOver(long nowNanos) {
    return nowNanos >= untilNanos;
  }

  /**
   * Returns the number of events that were answered with 201, including the warm-up and the last
   * answers.
   */
  public long ackedEvents() {
    return ackedRequests * eventsPerRequest;
  }

  /** Returns the number of requests that were answered otherwise, by status. */
  public Map<Integer, Long> otherStatuses() {
    return otherStatuses;
  }

  public double eventsPerSecond() {
    return measuredRequests * eventsPerRequest / ((untilNanos - fromNanos) / 1e9);
  }

  public double latencyMillis(double percentile) {
    return latencyNanos.getValueAtPercentile(percentile) / 1e6;
  }
}
