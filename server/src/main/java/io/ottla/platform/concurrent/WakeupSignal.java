package io.ottla.platform.concurrent;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Tells one thread that something changed. Several nudges before the thread looks count as one.
 * Thread-safe, with one waiting thread.
 */
public final class WakeupSignal {
  private final Semaphore permits = new Semaphore(0);
  private final IdleTracker activity;

  public WakeupSignal(IdleTracker activity) {
    this.activity = activity;
  }

  /** Reports a change. Never blocks. */
  public void give() {
    if (permits.availablePermits() == 0) {
      permits.release();
    }
  }

  /**
   * Waits until there was a nudge since the last call, for at most {@code limit}. While the
   * activity is idle, the limit is its longest sleep.
   */
  public void await(Duration limit) throws InterruptedException {
    Duration longest = activity.isIdle() ? IdleTracker.LONGEST_SLEEP : limit;
    if (permits.tryAcquire(longest.toNanos(), TimeUnit.NANOSECONDS)) {
      permits.drainPermits();
    }
  }
}
