package io.ottla.platform.concurrent;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Wakes a thread when something has changed. Signals that arrive before the thread wakes up are
 * coalesced. Thread-safe, but supports only one waiting thread.
 */
public final class WakeupSignal {
  private final Semaphore permits = new Semaphore(0);
  private final IdleTracker idleTracker;

  public WakeupSignal(IdleTracker idleTracker) {
    this.idleTracker = idleTracker;
  }

  /** Signals a change. Does not block. */
  public void signal() {
    if (permits.availablePermits() == 0) {
      permits.release();
    }
  }

  /**
   * Blocks until a signal has arrived since the previous call, or the timeout expires. While the
   * tracker is idle, {@link IdleTracker#MAX_SLEEP} replaces the timeout.
   */
  public void await(Duration timeout) throws InterruptedException {
    Duration maxWait = idleTracker.isIdle() ? IdleTracker.MAX_SLEEP : timeout;
    if (permits.tryAcquire(maxWait.toNanos(), TimeUnit.NANOSECONDS)) {
      permits.drainPermits();
    }
  }
}
