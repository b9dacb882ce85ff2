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
 * A single thread for work on files, which runs once or periodically. Thread-safe. The thread is
 * never interrupted, because it may be inside file I/O.
 */
public final class IoScheduler {
  private final ScheduledThreadPoolExecutor thread;
  private volatile boolean underWay;
  private final AtomicLong begun = new AtomicLong();

  /** A piece of work. */
  @FunctionalInterface
  public interface Chore {
    void run() throws IOException;
  }

  public IoScheduler(String name) {
    this.thread =
        new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().name(name).factory());
    thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  /**
   * Runs a chore with this pause, and seldom while the activity is idle.
   *
   * @param onFailed called at the first failure, of any kind, which ends the repetition
   */
  public void every(
      Duration pause, IdleTracker activity, Chore chore, Consumer<Throwable> onFailed) {
    Repetition repetition = new Repetition(pause, activity, chore, onFailed);
    long idleMs = Math.max(pause.toMillis(), IdleTracker.LONGEST_SLEEP.toMillis());
    var _ =
        thread.scheduleWithFixedDelay(repetition::runIfIdle, idleMs, idleMs, TimeUnit.MILLISECONDS);
    repetition.schedule();
  }

  /** A periodic chore. Each run schedules the next one, as soon as there is activity. */
  private final class Repetition {
    private final Duration pause;
    private final IdleTracker activity;
    private final Chore chore;
    private final Consumer<Throwable> onFailed;
    private volatile boolean hasFailed;

    Repetition(Duration pause, IdleTracker activity, Chore chore, Consumer<Throwable> onFailed) {
      this.pause = pause;
      this.activity = activity;
      this.chore = chore;
      this.onFailed =
          failure -> {
            hasFailed = true;
            onFailed.accept(failure);
          };
    }

    void schedule() {
      after(pause, this::runAndRepeat, onFailed);
    }

    private void runAndRepeat() throws IOException {
      if (!hasFailed) {
        chore.run();
        var _ = activity.whenActive().thenRun(this::schedule);
      }
    }

    void runIfIdle() {
      if (activity.isIdle() && !hasFailed) {
        run(chore, onFailed);
      }
    }
  }

  /** Has a chore run once after a pause, unless the thread is closed by then. Returns at once. */
  public void after(Duration pause, Chore chore, Consumer<Throwable> onFailed) {
    try {
      var _ = thread.schedule(() -> run(chore, onFailed), pause.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      // The owner has done its last chores.
    } catch (Error e) {
      onFailed.accept(e);
    }
  }

  private void run(Chore chore, Consumer<Throwable> onFailed) {
    try {
      watched(
          () -> {
            chore.run();
            return null;
          });
    } catch (Throwable e) {
      onFailed.accept(e);
    }
  }

  /** Runs work once and waits for its result, even if the caller is interrupted. */
  public <T> T call(Callable<T> work) throws IOException {
    try {
      Future<T> done = thread.submit(() -> watched(work));
      Uninterrupted.await(done::get);
      return done.resultNow();
    } catch (RejectedExecutionException e) {
      throw new IOException("broker is closed", e);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw new IllegalStateException(e.getCause());
    }
  }

  /** Runs work on the single thread, and marks it as under way. */
  private <T> T watched(Callable<T> work) throws Exception {
    begun.incrementAndGet();
    underWay = true;
    try {
      return work.call();
    } finally {
      underWay = false;
    }
  }

  /** The number of the piece of work that is under way; empty while there is none. Never blocks. */
  public OptionalLong step() {
    return underWay ? OptionalLong.of(begun.get()) : OptionalLong.empty();
  }

  /** Waits until the current work is done. Nothing runs afterwards. */
  public void close() {
    thread.shutdown();
    Uninterrupted.await(
        () -> {
          while (!thread.awaitTermination(1, TimeUnit.DAYS)) {
            // work is never given up
          }
        });
  }

  /**
   * Closes as {@link #close} does, but waits only up to a limit, or until an interruption.
   *
   * @return false if the current work may still go on
   */
  public boolean closeWithin(Duration limit) {
    thread.shutdown();
    try {
      return thread.awaitTermination(limit.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
