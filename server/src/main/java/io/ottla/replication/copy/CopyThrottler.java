package io.ottla.replication.copy;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** Limits the combined rate of the copies between nodes that share an instance. Thread-safe. */
public final class CopyThrottler {
  /** Leaves a quarter of a gigabit link free. */
  private static final long BYTES_PER_SECOND = 80L << 20;

  /** The maximum idle time that a copy may make up for, for example after an fsync. */
  private static final long MAX_BURST_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The time at which the rate limit allows all bytes acquired so far. */
  private final AtomicLong dueNanos = new AtomicLong(System.nanoTime());

  /** Blocks until the rate limit allows the given number of bytes. */
  public void acquire(int bytes) {
    long costNanos = TimeUnit.SECONDS.toNanos(bytes) / BYTES_PER_SECOND;
    long earliestNanos = System.nanoTime() - MAX_BURST_NANOS;
    long untilNanos =
        dueNanos.updateAndGet(due -> (due - earliestNanos < 0 ? earliestNanos : due) + costNanos);
    // If this returns early, the next call waits longer.
    LockSupport.parkNanos(untilNanos - System.nanoTime());
  }
}
