package io.ottla.platform.concurrent;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A task that runs repeatedly, with a delay before each run. A failed run, for example because a
 * replica is closing, does not stop it. Thread-safe; the task runs on a dedicated thread that is
 * never interrupted.
 */
public final class RecurringTask implements AutoCloseable {
  private final String name;
  private final Duration interval;
  private final IdleTracker idleTracker;
  private final Runnable task;
  private final CountDownLatch closed = new CountDownLatch(1);

  /** Creates an unstarted task that runs at the given interval regardless of activity. */
  public RecurringTask(String name, Duration interval, Runnable task) {
    this(name, interval, IdleTracker.ALWAYS_ACTIVE, task);
  }

  /** Creates an unstarted task that runs less often while the tracker is idle. */
  public RecurringTask(String name, Duration interval, IdleTracker idleTracker, Runnable task) {
    this.idleTracker = idleTracker;
    this.name = name;
    this.interval = interval;
    this.task = task;
  }

  /** Starts the task on a thread from the given builder. */
  public void start(Thread.Builder threadBuilder) {
    Loop.create(threadBuilder, name, this::runOnce).start();
  }

  private boolean runOnce() throws InterruptedException {
    if (!closed.await(interval.toNanos(), TimeUnit.NANOSECONDS)) {
      idleTracker.sleepWhileIdle(IdleTracker.MAX_SLEEP.minus(interval));
    }
    if (isClosed()) {
      return false;
    }
    task.run();
    return true;
  }

  /** Returns whether the task is closed, in which case no further run starts. */
  public boolean isClosed() {
    return closed.getCount() == 0;
  }

  /** Prevents further runs. Does not stop or wait for a run in progress. */
  @Override
  public void close() {
    closed.countDown();
    idleTracker.markActive();
  }
}
