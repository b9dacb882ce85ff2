package io.ottla.cluster.maintenance;

/**
 * The limit, in bytes per second, that the scrubbers of all clusters in a process share.
 * Thread-safe; the fields are guarded by the object itself.
 */
public final class ScrubThrottler {
  private static final double NANOS_PER_SECOND = 1e9;

  private final long bytesPerSecond;
  private double availableBytes;
  private long countedAtNanos = System.nanoTime();

  public ScrubThrottler(long bytesPerSecond) {
    this.bytesPerSecond = bytesPerSecond;
  }

  /**
   * Returns the number of bytes that may be read now. This is at most the amount for one second,
   * however long nothing was read.
   */
  synchronized long available() {
    long nowNanos = System.nanoTime();
    double more = (nowNanos - countedAtNanos) / NANOS_PER_SECOND * (double) bytesPerSecond;
    countedAtNanos = nowNanos;
    availableBytes = Math.min((double) bytesPerSecond, availableBytes + more);
    return Math.max(0, (long) availableBytes);
  }

  /** Records the number of bytes that were read, which may be more than were available. */
  synchronized void took(long bytes) {
    availableBytes -= (double) bytes;
  }
}
