package io.ottla.cluster.serving.append;

import io.ottla.platform.concurrent.Loop;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Wakes threads that are waiting for appends shortly before their deadlines, so that they can park
 * without a timeout. A timed park wakes a timer thread once when it is scheduled and again when it
 * is cancelled, which costs over 10% of the server's CPU time with many small requests.
 *
 * <p>Invariant: while a thread is parked in {@link #await} without a timeout, its item is either
 * completed or listed by {@link #pendingItems}, and this timer is ticking.
 *
 * <p>Thread-safe. A dedicated virtual thread ticks every 500 ms, and sleeps after one second
 * without pending items.
 */
final class DeadlineTimer {
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final int MAX_IDLE_TICKS = 2;

  /** A thread this close to its deadline uses a timed park, so that it wakes exactly on time. */
  static final long NEAR_DEADLINE_NANOS = 2 * TICK_NANOS;

  private final Supplier<List<PendingItem>> pendingItems;
  private final Loop loop;
  private int idleTicks;
  private volatile boolean asleep;
  private volatile boolean closed;

  /**
   * Creates a timer without starting it.
   *
   * @param pendingItems supplies all incomplete items, and may include completed ones
   */
  DeadlineTimer(String name, Supplier<List<PendingItem>> pendingItems) {
    this.pendingItems = pendingItems;
    this.loop = Loop.create(Thread.ofVirtual(), name, this::tick);
  }

  void start() {
    loop.start();
  }

  /**
   * Parks the current thread until it is unparked or the remaining time has almost elapsed. May
   * return spuriously, like {@link LockSupport#park(Object)}.
   */
  void await(PendingItem pending, long remainingNanos) {
    if (remainingNanos <= NEAR_DEADLINE_NANOS) {
      LockSupport.parkNanos(pending, remainingNanos);
      return;
    }
    if (isAsleep()) {
      loop.unpark();
    }
    LockSupport.park(pending);
  }

  /** Returns whether the timer has stopped ticking because it is idle. */
  boolean isAsleep() {
    return asleep;
  }

  /** Wakes the threads whose deadlines are near. Returns false to stop the timer thread. */
  private boolean tick() {
    List<PendingItem> items = pendingItems.get();
    if (items.isEmpty()) {
      if (closed) {
        return false;
      }
      idleTicks++;
    } else {
      idleTicks = 0;
      long horizonNanos = System.nanoTime() + NEAR_DEADLINE_NANOS;
      items.forEach(item -> item.wakeIfDue(horizonNanos));
    }
    if (idleTicks < MAX_IDLE_TICKS) {
      LockSupport.parkNanos(this, TICK_NANOS);
    } else {
      sleep();
    }
    return true;
  }

  /**
   * Parks until a caller needs the timer. Rechecks after setting the flag, to avoid a lost wakeup.
   */
  private void sleep() {
    asleep = true;
    try {
      if (pendingItems.get().isEmpty() && !closed) {
        LockSupport.park(this);
      }
    } finally {
      asleep = false;
      idleTicks = 0;
    }
  }

  /** Stops the timer once no items are pending. */
  void close() {
    closed = true;
    loop.unpark();
  }
}
