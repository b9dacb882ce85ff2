package org.apache.ratis.util;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a task on a dedicated thread after each signal. Ratis uses it to evict journal entries from
 * memory. Thread-safe.
 *
 * <p>The Ratis class of this name joins the thread in {@link #close}. The caller holds the journal
 * lock, which the task may be waiting for, so the two can deadlock. This replacement does not wait.
 * That is safe because the task performs no I/O.
 */
public class AwaitToRun implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AwaitToRun.class);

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
      for (signal.await(); !closed; signal.await()) {
        runTask();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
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
