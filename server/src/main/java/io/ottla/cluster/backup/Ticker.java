package io.ottla.cluster.backup;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/** Repeats a task on its own thread while the caller is busy. Confined to the caller's thread. */
final class Ticker implements AutoCloseable {
  private final CountDownLatch closed;
  private final Thread thread;

  private Ticker(CountDownLatch closed, Thread thread) {
    this.closed = closed;
    this.thread = thread;
  }

  /** Starts a ticker that waits for the interval before each run of the task. */
  static Ticker start(Duration interval, Runnable task) {
    var closed = new CountDownLatch(1);
    Runnable loop =
        () -> {
          while (!Uninterruptibles.awaitUninterruptibly(closed, interval)) {
            task.run();
          }
        };
    return new Ticker(closed, Thread.ofVirtual().name("backup-ticker").start(loop));
  }

  /** Waits for a run in progress, so that none overlaps with what the caller does next. */
  @Override
  public void close() {
    closed.countDown();
    Uninterruptibles.joinUninterruptibly(thread);
  }
}
