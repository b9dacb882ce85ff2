package io.ottla.benchmarks.load;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.HdrHistogram.Histogram;

/** Throughput, latency and error counts of a load run. Not thread-safe. */
public final class LoadResult {
  /** A run fails if the server does not respond within this time. */
  public static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(30);

  private static final int CREATED = 201;

  private final long measureStartNanos;
  private final long measureEndNanos;
  private final int eventsPerRequest;
  private final Histogram latencyNanos = new Histogram(RESPONSE_TIMEOUT.toNanos() * 2, 3);
  private final Map<Integer, Long> errorCounts = new TreeMap<>();
  private long measuredRequests;
  private long ackedRequests;

  LoadResult(long measureStartNanos, Duration duration, int eventsPerRequest) {
    this.measureStartNanos = measureStartNanos;
    this.measureEndNanos = measureStartNanos + duration.toNanos();
    this.eventsPerRequest = eventsPerRequest;
  }

  void recordResponse(int status, long sentNanos, long nowNanos) {
    if (status != CREATED) {
      errorCounts.merge(status, 1L, Long::sum);
      return;
    }
    ackedRequests++;
    if (nowNanos >= measureStartNanos && nowNanos < measureEndNanos) {
      measuredRequests++;
      latencyNanos.recordValue(nowNanos - sentNanos);
    }
  }

  boolean isFinished(long nowNanos) {
    return nowNanos >= measureEndNanos;
  }

  /**
   * Returns the number of events acknowledged with 201, including those outside the measurement
   * period.
   */
  public long ackedEvents() {
    return ackedRequests * eventsPerRequest;
  }

  /** Returns the number of responses other than 201, by HTTP status. */
  public Map<Integer, Long> errorCounts() {
    return errorCounts;
  }

  /** Returns the rate of acknowledged events during the measurement period. */
  public double eventsPerSecond() {
    return measuredRequests * eventsPerRequest / ((measureEndNanos - measureStartNanos) / 1e9);
  }

  /** Returns the request latency at a percentile from 0 to 100. */
  public double latencyMillis(double percentile) {
    return latencyNanos.getValueAtPercentile(percentile) / 1e6;
  }
}
