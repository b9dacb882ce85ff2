package io.ottla.replication.rebuild;

import io.ottla.replication.journal.Uninterrupted;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * A broker's single thread for work that must not hold up replication: checkpoints, purges and
 * balancing. Thread-safe. The thread is never interrupted, because it may be inside file I/O.
 */
public final class Chores {
  private final ScheduledExecutorService thread;
  private final Consumer<Throwable> onFailed;
  private volatile boolean underWay;
  private final AtomicLong begun = new AtomicLong();

  /** A piece of work. */
  @FunctionalInterface
  public interface Chore {
    void run() throws IOException;
  }

  public Chores(int brokerId, Consumer<Throwable> onFailed) {
    this.thread =
        Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("ottla-chores-" + brokerId).factory());
    this.onFailed = onFailed;
  }

  /**
   * Runs a chore periodically. The first failure, of any kind, is reported and ends the repetition.
   */
  public void every(long periodMs, Chore chore) {
    var _ =
        thread.scheduleWithFixedDelay(
            () -> {
              try {
                watched(
                    () -> {
                      chore.run();
                      return null;
                    });
              } catch (Throwable e) {
                onFailed.accept(e);
                throw new IllegalStateException(e);
              }
            },
            periodMs,
            periodMs,
            TimeUnit.MILLISECONDS);
  }

  /** Runs work once and waits for its result. */
  public <T> T call(Callable<T> work) throws IOException {
    try {
      return thread.submit(() -> watched(work)).get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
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
}
