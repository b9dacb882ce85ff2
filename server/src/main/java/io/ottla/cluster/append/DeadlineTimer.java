package io.ottla.cluster.append;

import io.ottla.platform.concurrent.Loop;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * Wakes threads that wait for appends shortly before their deadlines, so that these threads need no
 * timers. A timer wakes another thread when it is set and again when it is cancelled. With many
 * small requests, this took more than a tenth of the server's processor time.
 *
 * <p>Always true: while a thread is in {@link #await} with a distant deadline, the item that it
 * waits for is in {@code waiting} or settled, and the watch is awake.
 *
 * <p>Thread-safe. A virtual thread of its own looks 20 times a second. It sleeps after a second in
 * which nothing waited.
 */
final class DeadlineTimer {
  private static final long LOOK_EVERY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final int IDLE_LOOKS = 20;

  /** A thread with less time than this uses a timer, so that it wakes exactly at its deadline. */
  private static final long NEAR_NANOS = 2 * LOOK_EVERY_NANOS;

  private final Supplier<List<PendingItem>> waiting;
  private final Loop loop;
  private int idleLooks;
  private volatile boolean asleep;
  private volatile boolean closed;

  /**
   * Creates a watch.
   *
   * @param waiting returns the items that are not settled yet, and perhaps others
   */
  DeadlineTimer(String name, Supplier<List<PendingItem>> waiting) {
    this.waiting = waiting;
    this.loop = Loop.create(Thread.ofVirtual(), name, this::look);
  }

  void start() {
    loop.start();
  }

  /**
   * Parks the current thread until it is unparked or this time is nearly over. May also return for
   * no reason, as {@link LockSupport#park(Object)} does.
   */
  void await(PendingItem pending, long remainingNanos) {
    if (remainingNanos <= NEAR_NANOS) {
      LockSupport.parkNanos(pending, remainingNanos);
      return;
    }
    if (isAsleep()) {
      loop.unpark();
    }
    LockSupport.park(pending);
  }

  /** Returns whether the watch waits for a thread with a distant deadline. */
  boolean isAsleep() {
    return asleep;
  }

  /** Wakes the threads whose deadlines are near. Returns whether another look follows. */
  private boolean look() {
    List<PendingItem> unsettled = waiting.get();
    if (unsettled.isEmpty()) {
      if (closed) {
        return false;
      }
      idleLooks++;
    } else {
      idleLooks = 0;
      long nearNanos = System.nanoTime() + NEAR_NANOS;
      unsettled.forEach(item -> item.wakeIfDue(nearNanos));
    }
    if (idleLooks < IDLE_LOOKS) {
      LockSupport.parkNanos(this, LOOK_EVERY_NANOS);
    } else {
      sleep();
    }
    return true;
  }

  /** Waits for the next thread with a distant deadline, which may have come a moment ago. */
  private void sleep() {
    asleep = true;
    try {
      if (waiting.get().isEmpty() && !closed) {
        LockSupport.park(this);
      }
    } finally {
      asleep = false;
      idleLooks = 0;
    }
  }

  /** Ends the watch once nothing waits any more. */
  void close() {
    closed = true;
    loop.unpark();
  }
}
