package org.apache.ratis.util;

import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a task on a dedicated thread after each signal. Ratis uses it to evict journal entries from
 * memory. Thread-safe.
 *
 * <p>The Ratis class of this name joins the thread in {@link #close}. The caller holds the journal
 * lock, which the task may be waiting for, so the two can deadlock. This replacement does not wait.
 * That is safe because the task performs no I/O.
 *
 * <p>Ratis signals when it rolls a segment, but can evict that segment only once it has been
 * closed, applied and replicated. So that it does not stay cached until the next roll, this
 * replacement repeats the task at growing intervals, for about half a minute after the last signal.
 */
public class AwaitToRun implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AwaitToRun.class);

  /** {@link AwaitForSignal} doubles this delay for each further repeat, up to 3.2 s. */
  private static final long FIRST_REPEAT_DELAY_MS = 50;

  private static final int REPEATS = 15;

  private final AwaitForSignal signal;
  private final Runnable task;
  private volatile boolean closed;

  public AwaitToRun(Object name, Runnable task) {
    this.signal = new AwaitForSignal(name);
    this.task = task;
  }

  /** Starts the thread, and returns this object. Must be called at most once. */
  public AwaitToRun start() {
    Thread.ofPlatform().daemon().name(signal.toString()).start(this::run);
    return this;
  }

  private void run() {
    try {
      signal.await();
      for (int repeats = 0; !closed; repeats = awaitNextRun(repeats)) {
        runTask();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns the number of the repeat that is due, or 0 after a signal. */
  private int awaitNextRun(int repeats) throws InterruptedException {
    if (repeats < REPEATS) {
      return signal.await(FIRST_REPEAT_DELAY_MS, TimeUnit.MILLISECONDS) ? 0 : repeats + 1;
    }
    signal.await();
    return 0;
  }

  private void runTask() {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      if (!closed) {
        LOG.error("task failed: name={}", signal, e);
      }
    }
  }

  /** Requests a run of the task. */
  public void signal() {
    signal.signal();
  }

  /** Ends the thread after the current run of the task, if any. Never blocks. */
  @Override
  public void close() {
    closed = true;
    signal.signal();
  }
}
