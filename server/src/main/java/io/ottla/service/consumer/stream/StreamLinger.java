package io.ottla.service.consumer.stream;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Lets streams gather events while many parts are given. A part costs about the same however many
 * events it has. Each stream therefore waits after a part before it looks for the next one. The
 * wait grows with the number of parts per second, up to a few milliseconds. A lone stream hardly
 * waits, and a stream that was idle does not wait at all. Thread-safe; one instance for all
 * streams.
 */
final class StreamLinger {
  private static final long LONGEST_NANOS = Duration.ofMillis(5).toNanos();
  private static final long WINDOW_NANOS = Duration.ofMillis(100).toNanos();

  /** The number of parts per window from which on the wait is the longest. */
  private static final long BUSY_PARTS = 2_000;

  private final AtomicLong windowStartNanos = new AtomicLong(System.nanoTime());
  private final AtomicLong parts = new AtomicLong();
  private volatile long gatherNanos;

  /** Counts a part that was given. */
  void given(long nowNanos) {
    parts.incrementAndGet();
    long startNanos = windowStartNanos.get();
    long elapsedNanos = nowNanos - startNanos;
    if (elapsedNanos >= WINDOW_NANOS && windowStartNanos.compareAndSet(startNanos, nowNanos)) {
      gatherNanos = gatherNanos(parts.getAndSet(0), elapsedNanos);
    }
  }

  /**
   * Returns the time that a stream waits after a part, in nanoseconds.
   *
   * @param count the number of parts that were given within {@code elapsedNanos}
   */
  static long gatherNanos(long count, long elapsedNanos) {
    double perWindow = (double) count * WINDOW_NANOS / elapsedNanos;
    return (long) (LONGEST_NANOS * Math.min(1, perWindow / BUSY_PARTS));
  }

  /**
   * Waits until it is time to look for events again, after a part that was given at {@code
   * givenNanos}.
   */
  void await(long givenNanos) {
    long leftNanos = givenNanos + gatherNanos - System.nanoTime();
    if (leftNanos > 0) {
      LockSupport.parkNanos(leftNanos);
    }
  }
}
