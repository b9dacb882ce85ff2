package io.ottla.replication.transport;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs tasks after 5 to 10 milliseconds. A task that comes alone runs after 5. Others wait for the
 * next run, so that hundreds of tasks in a second need few timers. Thread-safe; the tasks must not
 * block.
 */
final class ShortDelayScheduler implements Executor {
  private static final Logger LOG = LoggerFactory.getLogger(ShortDelayScheduler.class);

  private final Executor timer =
      CompletableFuture.delayedExecutor(5, TimeUnit.MILLISECONDS, Thread::startVirtualThread);

  /** What the timer runs next; empty while no timer is set. Guarded by this, as all below. */
  private List<Runnable> next = new ArrayList<>();

  private List<Runnable> afterNext = new ArrayList<>();

  @Override
  public void execute(Runnable task) {
    synchronized (this) {
      if (!next.isEmpty()) {
        afterNext.add(task);
        return;
      }
      next.add(task);
    }
    setTimer();
  }

  /** Runs the tasks at once if there is no memory or thread for a timer. */
  private void setTimer() {
    try {
      timer.execute(this::run);
    } catch (RuntimeException | Error e) {
      LOG.warn("no timer", e);
      run();
    }
  }

  private void run() {
    List<Runnable> due;
    boolean goesOn;
    synchronized (this) {
      due = next;
      next = afterNext;
      afterNext = new ArrayList<>();
      goesOn = !next.isEmpty();
    }
    if (goesOn) {
      setTimer();
    }
    for (Runnable task : due) {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        LOG.error("a planned task failed", e);
      }
    }
  }
}
