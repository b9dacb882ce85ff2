package org.apache.ratis.util;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Notifies a replica's apply thread of new commits. Thread-safe, with at most one waiting thread.
 *
 * <p>The Ratis class of this name loses a signal that arrives just before the wait, so the thread
 * has to poll ten times a second. This replacement retains the signal, which lets an idle thread
 * back off.
 */
public class AwaitForSignal {
  private static final int MAX_BACKOFF_FACTOR = 64;

  private final String name;
  private final Semaphore signals = new Semaphore(0);

  /** Multiplier for the next timeout. Used by the waiting thread only. */
  private int backoffFactor = 1;

  public AwaitForSignal(Object name) {
    this.name = name.toString();
  }

  /** Waits for a signal, unless one has arrived since the last wait. */
  public void await() throws InterruptedException {
    signals.acquire();
    signals.drainPermits();
    backoffFactor = 1;
  }

  /**
   * Waits for a signal, unless one has arrived since the last wait. Each timeout doubles the next
   * one, up to 64 times the given time.
   *
   * @return true if signalled, false on timeout
   */
  public boolean await(long time, TimeUnit unit) throws InterruptedException {
    if (signals.tryAcquire(time * backoffFactor, unit)) {
      signals.drainPermits();
      backoffFactor = 1;
      return true;
    }
    backoffFactor = Math.min(MAX_BACKOFF_FACTOR, 2 * backoffFactor);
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
