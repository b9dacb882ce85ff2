package io.ottla.cluster.serving.append;

/**
 * Adaptive linger: determines how many appends the next proposal waits for. A proposal costs about
 * the same regardless of its size, so fewer, larger proposals maximize throughput under load, while
 * a single caller should not wait at all.
 *
 * <p>The number of concurrent callers is estimated as an exponential moving average of the appends
 * just completed, whose callers are likely to send again, plus those already queued. The next
 * proposal waits up to a few milliseconds for three quarters of them. If there are only a few, such
 * as the five in-flight requests of one Kafka producer, it waits for all.
 *
 * <p>Confined to the sender thread.
 */
final class Linger {
  private static final double SMOOTHING_FACTOR = 0.25;
  private static final double TARGET_FRACTION = 0.75;

  /**
   * Below this estimate, requests may overlap only by chance, and lingering would just add latency.
   */
  private static final double MIN_CALLERS_TO_LINGER = 2.5;

  /**
   * With more callers than this, some are always late, so waiting for all of them does not pay off.
   */
  private static final int MAX_CALLERS_TO_AWAIT_ALL = 6;

  private static final long MIN_TIMEOUT_NANOS = 3_000_000;

  /** The timeout as a multiple of the commit time. */
  private static final int TIMEOUT_FACTOR = 2;

  private final long maxTimeoutNanos;
  private double estimatedCallers = 1;
  private double timeoutNanos;

  Linger(long maxTimeoutNanos) {
    this.maxTimeoutNanos = maxTimeoutNanos;
  }

  /**
   * Updates the estimate after a proposal completes.
   *
   * @param completed the number of appends in the proposal
   * @param queued the number of appends that were queued in the meantime
   * @param commitNanos the time that the proposal took, excluding its linger
   */
  void onProposalCompleted(int completed, int queued, long commitNanos) {
    // Capped before averaging, so that one stall has no lasting effect.
    long sampleNanos = Math.min(maxTimeoutNanos, TIMEOUT_FACTOR * commitNanos);
    timeoutNanos += SMOOTHING_FACTOR * (sampleNanos - timeoutNanos);
    estimatedCallers += SMOOTHING_FACTOR * (completed + queued - estimatedCallers);
  }

  /** Returns the number of appends to wait for before sending the next proposal, at least 1. */
  int targetCount() {
    int partialCount = Math.max(1, (int) (estimatedCallers * TARGET_FRACTION));
    int fullCount = (int) Math.round(estimatedCallers);
    return estimatedCallers < MIN_CALLERS_TO_LINGER
        ? partialCount
        : Math.max(partialCount, Math.min(fullCount, MAX_CALLERS_TO_AWAIT_ALL));
  }

  /**
   * Returns how long to wait for {@link #targetCount} appends. The timeout grows with the commit
   * time, because callers also take longer to send again on a busy machine or a slow network.
   */
  long timeoutNanos() {
    return Math.min(maxTimeoutNanos, Math.max(MIN_TIMEOUT_NANOS, Math.round(timeoutNanos)));
  }
}
