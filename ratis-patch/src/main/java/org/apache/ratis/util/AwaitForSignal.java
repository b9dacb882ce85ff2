package org.apache.ratis.util;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * The signal that tells a replica's apply thread of new commits. Thread-safe, with one waiting
 * thread.
 *
 * <p>Ratis' class of this name loses a signal that comes just before the wait, so the thread looks
 * ten times a second. This one keeps the signal for the next wait, and lets the thread sleep.
 */
public class AwaitForSignal {
  private static final int MOST_STRETCH = 64;

  private final String name;
  private final Semaphore signals = new Semaphore(0);

  /** The factor by which the next wait is longer. Used by the waiting thread only. */
  private int stretch = 1;

  public AwaitForSignal(Object name) {
    this.name = name.toString();
  }

  /** Waits until there was a signal since the last wait. */
  public void await() throws InterruptedException {
    signals.acquire();
    signals.drainPermits();
  }

  /**
   * Waits until there was a signal since the last wait, and returns whether there was. Each wait in
   * vain doubles the time of the next one, up to 64 times the given time.
   */
  public boolean await(long time, TimeUnit unit) throws InterruptedException {
    if (signals.tryAcquire(time * stretch, unit)) {
      signals.drainPermits();
      stretch = 1;
      return true;
    }
    stretch = Math.min(MOST_STRETCH, 2 * stretch);
    return false;
  }

  /** Ends the current wait, or else the next one. */
  public void signal() {
    if (signals.availablePermits() == 0) {
      signals.release();
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
