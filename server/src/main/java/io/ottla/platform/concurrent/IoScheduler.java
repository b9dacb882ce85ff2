package io.ottla.platform.concurrent;

import java.io.IOException;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs one-off and periodic file I/O tasks on a single thread. The thread is never interrupted,
 * because an interrupt would close the file channel in use. Thread-safe.
 */
public final class IoScheduler {
  private final ScheduledThreadPoolExecutor executor;
  private volatile boolean running;
  private final AtomicLong startedTasks = new AtomicLong();

  /** A task that may perform file I/O. */
  @FunctionalInterface
  public interface IoTask {
    void run() throws IOException;
  }

  /** Like {@link RecurringTask.Step}, but may perform file I/O. */
  @FunctionalInterface
  public interface IoStep {
    Duration run() throws IOException;
  }

  public IoScheduler(String name) {
    this.executor =
        new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().name(name).factory());
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    executor.setRemoveOnCancelPolicy(true);
  }

  /**
   * Runs a step repeatedly with the given interval. While the tracker is idle, it runs only when it
   * is due.
   *
   * @param onFailure called on the first failure of any kind, after which the task does not run
   *     again
   */
  public void schedulePeriodic(
      Duration interval, IdleTracker idleTracker, IoStep step, Consumer<Throwable> onFailure) {
    PeriodicTask periodic = new PeriodicTask(interval, idleTracker, step, onFailure);
    scheduleOnce(interval, periodic::runAndReschedule, onFailure);
  }

  /** A task of which exactly one run is scheduled at a time. Confined to the scheduler's thread. */
  private final class PeriodicTask {
    private final Duration interval;
    private final IdleTracker idleTracker;
    private final IoStep step;
    private final Consumer<Throwable> onFailure;
    private final Runnable wakeup;

    /** The scheduled run while the task is idle, otherwise null. */
    private @Nullable Future<?> idleRun;

    PeriodicTask(
        Duration interval, IdleTracker idleTracker, IoStep step, Consumer<Throwable> onFailure) {
      this.interval = interval;
      this.idleTracker = idleTracker;
      this.step = step;
      this.onFailure = onFailure;
      this.wakeup = () -> scheduleOnce(interval, this::resume, onFailure);
    }

    void runAndReschedule() throws IOException {
      idleRun = null;
      idleTracker.onTaskRun();
      long startNanos = System.nanoTime();
      Duration timeUntilDue = IdleTracker.limitSleep(step.run());
      if (timeUntilDue.compareTo(interval) > 0 && idleTracker.addWakeupIfIdle(startNanos, wakeup)) {
        idleRun = schedule(timeUntilDue, this::runAndReschedule, onFailure);
      } else {
        scheduleOnce(interval, this::runAndReschedule, onFailure);
      }
    }

    private void resume() throws IOException {
      if (idleRun != null && idleRun.cancel(false)) {
        runAndReschedule();
      }
    }
  }

  /** Runs a task once after a delay, unless the scheduler is closed by then. Does not block. */
  public void scheduleOnce(Duration delay, IoTask task, Consumer<Throwable> onFailure) {
    var _ = schedule(delay, task, onFailure);
  }

  private @Nullable Future<?> schedule(Duration delay, IoTask task, Consumer<Throwable> onFailure) {
    try {
      return executor.schedule(() -> run(task, onFailure), delay.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      // The scheduler is closed, and its owner has already run its final tasks.
    } catch (Error e) {
      onFailure.accept(e);
    }
    return null;
  }

  private void run(IoTask task, Consumer<Throwable> onFailure) {
    try {
      runTracked(() -> {
        task.run();
        return null;
      });
    } catch (Throwable e) {
      onFailure.accept(e);
    }
  }

  /**
   * Runs a task on the scheduler's thread, and waits uninterruptibly for its result.
   *
   * @throws IOException if the task throws it, or the scheduler is closed
   */
  public <T> T call(Callable<T> task) throws IOException {
    try {
      Future<T> future = executor.submit(() -> runTracked(task));
      Uninterruptibles.await(future::get);
      return future.resultNow();
    } catch (RejectedExecutionException e) {
      throw new IOException("broker is closed", e);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw new IllegalStateException(e.getCause());
    }
  }

  /** Runs a task and tracks it for {@link #runningTaskNumber}. Called on the scheduler's thread. */
  private <T> T runTracked(Callable<T> task) throws Exception {
    startedTasks.incrementAndGet();
    running = true;
    try {
      return task.call();
    } finally {
      running = false;
    }
  }

  /** Returns the sequence number of the running task, or empty if there is none. Does not block. */
  public OptionalLong runningTaskNumber() {
    return running ? OptionalLong.of(startedTasks.get()) : OptionalLong.empty();
  }

  /**
   * Shuts down, and waits uninterruptibly for the running task. No task runs after this returns.
   */
  public void close() {
    executor.shutdown();
    Uninterruptibles.await(() -> {
      while (!executor.awaitTermination(1, TimeUnit.DAYS)) {
        // Keep waiting: a running task is never abandoned.
      }
    });
  }
}
