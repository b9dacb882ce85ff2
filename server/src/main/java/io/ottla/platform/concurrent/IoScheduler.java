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

  public IoScheduler(String name) {
    this.executor =
        new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().name(name).factory());
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  /**
   * Runs a task repeatedly with the given delay. While the tracker is idle, the delay is at least
   * {@link IdleTracker#MAX_SLEEP}.
   *
   * @param onFailure called on the first failure of any kind, after which the task does not run
   *     again
   */
  public void schedulePeriodic(
      Duration delay, IdleTracker idleTracker, IoTask task, Consumer<Throwable> onFailure) {
    PeriodicTask periodic = new PeriodicTask(delay, idleTracker, task, onFailure);
    long idleMs = Math.max(delay.toMillis(), IdleTracker.MAX_SLEEP.toMillis());
    var _ =
        executor.scheduleWithFixedDelay(periodic::runIfIdle, idleMs, idleMs, TimeUnit.MILLISECONDS);
    periodic.schedule();
  }

  /** A periodic task. Each run schedules the next as soon as there is activity. */
  private final class PeriodicTask {
    private final Duration delay;
    private final IdleTracker idleTracker;
    private final IoTask task;
    private final Consumer<Throwable> onFailure;
    private volatile boolean hasFailed;

    PeriodicTask(
        Duration delay, IdleTracker idleTracker, IoTask task, Consumer<Throwable> onFailure) {
      this.delay = delay;
      this.idleTracker = idleTracker;
      this.task = task;
      this.onFailure =
          failure -> {
            hasFailed = true;
            onFailure.accept(failure);
          };
    }

    void schedule() {
      scheduleOnce(delay, this::runAndReschedule, onFailure);
    }

    private void runAndReschedule() throws IOException {
      if (!hasFailed) {
        task.run();
        var _ = idleTracker.whenActive().thenRun(this::schedule);
      }
    }

    void runIfIdle() {
      if (idleTracker.isIdle() && !hasFailed) {
        run(task, onFailure);
      }
    }
  }

  /** Runs a task once after a delay, unless the scheduler is closed by then. Does not block. */
  public void scheduleOnce(Duration delay, IoTask task, Consumer<Throwable> onFailure) {
    try {
      var _ = executor.schedule(() -> run(task, onFailure), delay.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      // The scheduler is closed, and its owner has already run its final tasks.
    } catch (Error e) {
      onFailure.accept(e);
    }
  }

  private void run(IoTask task, Consumer<Throwable> onFailure) {
    try {
      runTracked(
          () -> {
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
    Uninterruptibles.await(
        () -> {
          while (!executor.awaitTermination(1, TimeUnit.DAYS)) {
            // Keep waiting: a running task is never abandoned.
          }
        });
  }

  /**
   * Like {@link #close}, but stops waiting after the timeout or when interrupted.
   *
   * @return false if a task may still be running
   */
  public boolean closeWithin(Duration timeout) {
    executor.shutdown();
    try {
      return executor.awaitTermination(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
