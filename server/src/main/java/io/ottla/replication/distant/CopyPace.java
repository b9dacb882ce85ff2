package io.ottla.replication.distant;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** A limit of bytes per second that several threads share. Thread-safe. */
final class CopyPace {
  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final long bytesPerSecond;

  /** The time at which everything that was let through so far is paid for. */
  private final AtomicLong freeAtNanos = new AtomicLong(System.nanoTime());

  CopyPace(long bytesPerSecond) {
    this.bytesPerSecond = bytesPerSecond;
  }

  /** Waits until earlier bytes are paid for, and then lets these through. */
  void await(int bytes) {
    long costNanos = bytes * SECOND_NANOS / bytesPerSecond;
    long now = System.nanoTime();
    long startNanos = freeAtNanos.getAndUpdate(free -> (free - now < 0 ? now : free) + costNanos);
    for (long left = startNanos - now; left > 0; left = startNanos - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
  }
}
