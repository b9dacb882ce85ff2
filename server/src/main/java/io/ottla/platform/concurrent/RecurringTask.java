package io.ottla.platform.concurrent;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * A task that runs repeatedly, with a pause before each run. A run that fails, for example because
 * a replica closes, does not end the task. Thread-safe; the task runs on one thread of its own,
 * which is never interrupted.
 */
public final class RecurringTask implements AutoCloseable {
  private final String name;
  private final Duration pause;
  private final IdleTracker activity;
  private final Runnable task;
  private final CountDownLatch closed = new CountDownLatch(1);

  /** Creates a task that keeps its pace whatever happens; the caller starts it. */
  public RecurringTask(String name, Duration pause, Runnable task) {
    this(name, pause, IdleTracker.CONSTANT, task);
  }

  /** Creates a task that sleeps while the activity is idle; the caller starts it. */
  public RecurringTask(String name, Duration pause, IdleTracker activity, Runnable task) {
    this.activity = activity;
    this.name = name;
    this.pause = pause;
    this.task = task;
  }

  /** Starts the task on a thread of this kind. */
  public void start(Thread.Builder thread) {
    Loop.on(thread, name, this::turn).start();
  }

  private boolean turn() throws InterruptedException {
    if (!closed.await(pause.toNanos(), TimeUnit.NANOSECONDS)) {
      activity.sleepWhileIdle(IdleTracker.LONGEST_SLEEP.minus(pause));
    }
    if (isClosed()) {
      return false;
    }
    task.run();
    return true;
  }

  /** Returns whether the task is closed, so that no further run begins. */
  public boolean isClosed() {
    return closed.getCount() == 0;
  }

  /** Prevents further runs; a current run continues. */
  @Override
  public void close() {
    closed.countDown();
    activity.note();
  }
}
