package io.ottla.broker.upkeep;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Tells one thread that something changed. Several nudges before the thread looks count as one.
 * Thread-safe, with one waiting thread.
 */
public final class Nudge {
  private final Semaphore permits = new Semaphore(0);

  /** Reports a change. Never blocks. */
  public void give() {
    if (permits.availablePermits() == 0) {
      permits.release();
    }
  }

  /** Waits until there was a nudge since the last call, for at most {@code limit}. */
  public void await(Duration limit) throws InterruptedException {
    if (permits.tryAcquire(limit.toNanos(), TimeUnit.NANOSECONDS)) {
      permits.drainPermits();
    }
  }
}
