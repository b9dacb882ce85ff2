package io.ottla.service.consumer.stream;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Adaptive linger time that makes streams send fewer, larger chunks under load.
 *
 * <p>The cost of a chunk is nearly independent of its event count, so each stream pauses after a
 * chunk to let events accumulate. The pause grows with the total chunk rate, up to a few
 * milliseconds. A single stream barely pauses, and a stream that was idle does not pause at all.
 *
 * <p>Thread-safe. One instance is shared by all streams.
 */
final class StreamLinger {
  private static final long MAX_LINGER_NANOS = Duration.ofMillis(5).toNanos();
  private static final long WINDOW_NANOS = Duration.ofMillis(100).toNanos();

  /** Number of chunks per window at which the linger time reaches its maximum. */
  private static final long CHUNKS_FOR_MAX_LINGER = 2_000;

  private final AtomicLong windowStartNanos = new AtomicLong(System.nanoTime());
  private final AtomicLong chunksInWindow = new AtomicLong();
  private volatile long lingerNanos;

  /** Counts a delivered chunk, and recomputes the linger time at the end of each window. */
  void recordChunk(long nowNanos) {
    chunksInWindow.incrementAndGet();
    long startNanos = windowStartNanos.get();
    long elapsedNanos = nowNanos - startNanos;
    if (elapsedNanos >= WINDOW_NANOS && windowStartNanos.compareAndSet(startNanos, nowNanos)) {
      lingerNanos = lingerNanos(chunksInWindow.getAndSet(0), elapsedNanos);
    }
  }

  /**
   * Returns the linger time for a chunk rate, in nanoseconds.
   *
   * @param chunkCount the number of chunks delivered within {@code elapsedNanos}
   */
  static long lingerNanos(long chunkCount, long elapsedNanos) {
    double perWindow = (double) chunkCount * WINDOW_NANOS / elapsedNanos;
    return (long) (MAX_LINGER_NANOS * Math.min(1, perWindow / CHUNKS_FOR_MAX_LINGER));
  }

  /** Blocks until the linger time has elapsed since {@code lastChunkNanos}. */
  void await(long lastChunkNanos) {
    long remainingNanos = lastChunkNanos + lingerNanos - System.nanoTime();
    if (remainingNanos > 0) {
      LockSupport.parkNanos(remainingNanos);
    }
  }
}
