package io.ottla.cluster.maintenance;

/**
 * A token bucket that limits the combined read rate of all scrubbers in a process. Thread-safe; the
 * fields are guarded by {@code this}.
 */
public final class ScrubThrottler {
  private static final double NANOS_PER_SECOND = 1e9;

  private final long bytesPerSecond;
  private double availableBytes;
  private long lastRefillNanos = System.nanoTime();

  public ScrubThrottler(long bytesPerSecond) {
    this.bytesPerSecond = bytesPerSecond;
  }

  /** Returns the number of bytes that may be read now. Bursts are limited to one second's worth. */
  synchronized long available() {
    long nowNanos = System.nanoTime();
    double refillBytes = (nowNanos - lastRefillNanos) / NANOS_PER_SECOND * (double) bytesPerSecond;
    lastRefillNanos = nowNanos;
    availableBytes = Math.min((double) bytesPerSecond, availableBytes + refillBytes);
    return Math.max(0, (long) availableBytes);
  }

  /** Deducts the bytes that were read. The balance may become negative. */
  synchronized void consume(long bytes) {
    availableBytes -= (double) bytes;
  }
}
