package io.ottla.http.proxy;

import io.ottla.platform.metrics.Histogram;
import java.util.concurrent.atomic.LongAdder;

/** Latency and failure statistics for requests forwarded to other nodes. Thread-safe. */
public final class ForwardedRequestCounter {
  private final Histogram latencyNanos = Histogram.ofNanos();
  private final LongAdder failures = new LongAdder();

  /** Returns the histogram of the time until response headers were received, in nanoseconds. */
  public Histogram latencyNanos() {
    return latencyNanos;
  }

  void recordResponse(long startNanos) {
    latencyNanos.addSince(startNanos);
  }

  void recordFailure() {
    failures.increment();
  }

  /** Returns the number of requests that could not be forwarded or received no response. */
  public long failures() {
    return failures.sum();
  }
}
