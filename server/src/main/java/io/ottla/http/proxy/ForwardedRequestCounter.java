package io.ottla.http.proxy;

import io.ottla.platform.metrics.Histogram;
import java.util.concurrent.atomic.LongAdder;

/** Counts the requests that were passed on to the leading node. Thread-safe. */
public final class ForwardedRequestCounter {
  private final Histogram nanos = Histogram.ofNanos();
  private final LongAdder unanswered = new LongAdder();

  /** The times until the leading node began to answer, in nanoseconds. */
  public Histogram nanos() {
    return nanos;
  }

  void answered(long startNanos) {
    nanos.addSince(startNanos);
  }

  void notAnswered() {
    unanswered.increment();
  }

  /** The number of requests that no node has answered. */
  public long unanswered() {
    return unanswered.sum();
  }
}
