package io.ottla.replication.transport;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs tasks after a delay of 5 to 10 milliseconds. A task submitted while the scheduler is idle
 * runs after 5 milliseconds. Later tasks are batched into the following run, so that hundreds of
 * tasks per second need few timers. Thread-safe. Tasks must not block.
 */
final class ShortDelayScheduler implements Executor {
  private static final Logger LOG = LoggerFactory.getLogger(ShortDelayScheduler.class);

  private final Executor timer =
      CompletableFuture.delayedExecutor(5, TimeUnit.MILLISECONDS, Thread::startVirtualThread);

  /**
   * The tasks for the pending timer, or empty if none is pending. Both batches are guarded by this.
   */
  private List<Runnable> nextBatch = new ArrayList<>();

  private List<Runnable> followingBatch = new ArrayList<>();

  @Override
  public void execute(Runnable task) {
    synchronized (this) {
      if (!nextBatch.isEmpty()) {
        followingBatch.add(task);
        return;
      }
      nextBatch.add(task);
    }
    startTimer();
  }

  /** Starts the timer, or runs the batch immediately if there is no memory or thread for one. */
  private void startTimer() {
    try {
      timer.execute(this::runBatch);
    } catch (RuntimeException | Error e) {
      LOG.warn("failed to start timer, running tasks immediately", e);
      runBatch();
    }
  }

  private void runBatch() {
    List<Runnable> dueTasks;
    boolean hasMoreTasks;
    synchronized (this) {
      dueTasks = nextBatch;
      nextBatch = followingBatch;
      followingBatch = new ArrayList<>();
      hasMoreTasks = !nextBatch.isEmpty();
    }
    if (hasMoreTasks) {
      startTimer();
    }
    for (Runnable task : dueTasks) {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        LOG.error("scheduled task failed", e);
      }
    }
  }
}
