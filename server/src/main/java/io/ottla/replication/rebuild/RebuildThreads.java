package io.ottla.replication.rebuild;

import io.ottla.platform.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Runs a broker's rebuilds, with at most one thread per group. Thread-safe. */
final class RebuildThreads {
  private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long CATCH_UP_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Map<Integer, Thread> threadsByGroup = new HashMap<>();

  /** Starts a rebuild on a new thread, unless one is already running for the group. */
  synchronized void start(int brokerId, int group, Runnable rebuild) {
    if (!threadsByGroup.containsKey(group)) {
      Thread thread =
          Thread.ofPlatform()
              .daemon()
              .name("ottla-rebuild-" + brokerId + "-" + group)
              .unstarted(() -> {
                try {
                  rebuild.run();
                } finally {
                  unregister(group);
                }
              });
      threadsByGroup.put(group, thread);
      try {
        thread.start();
      } catch (Throwable e) {
        threadsByGroup.remove(group);
        throw e;
      }
    }
  }

  synchronized boolean isRunning(int group) {
    return threadsByGroup.containsKey(group);
  }

  private synchronized void unregister(int group) {
    threadsByGroup.remove(group);
  }

  /** Waits for all rebuild threads to exit, which they do once the broker has terminated. */
  void join() {
    List<Thread> threads;
    synchronized (this) {
      threads = List.copyOf(threadsByGroup.values());
    }
    for (Thread thread : threads) {
      if (thread != Thread.currentThread()) {
        Uninterruptibles.await(thread::join);
      }
    }
  }

  /** Creates a backoff for the retries of one rebuild. */
  Backoff newBackoff(Duration maxDelay) {
    return new Backoff(maxDelay.toNanos());
  }

  /** Waits for a rebuilt replica to catch up, for at most {@link #CATCH_UP_TIMEOUT_NANOS}. */
  void awaitCatchUp(BooleanSupplier condition) {
    await(condition, CATCH_UP_TIMEOUT_NANOS);
  }

  private void await(BooleanSupplier condition, long timeoutNanos) {
    long startedNanos = System.nanoTime();
    long remainingNanos = timeoutNanos;
    while (!condition.getAsBoolean() && remainingNanos > 0) {
      LockSupport.parkNanos(this, Math.min(remainingNanos, POLL_INTERVAL_NANOS));
      remainingNanos = timeoutNanos - (System.nanoTime() - startedNanos);
    }
  }

  /** Capped exponential backoff with jitter. Not thread-safe. */
  final class Backoff {
    private final long maxDelayNanos;
    private long delayNanos = POLL_INTERVAL_NANOS;

    private Backoff(long maxDelayNanos) {
      this.maxDelayNanos = maxDelayNanos;
    }

    /**
     * Sleeps for a random time between 50% and 100% of the current delay, then doubles the delay.
     * Returns early if cancelled.
     */
    void sleep(BooleanSupplier isCancelled) {
      await(isCancelled, ThreadLocalRandom.current().nextLong(delayNanos / 2, delayNanos + 1));
      delayNanos = Math.min(delayNanos * 2, maxDelayNanos);
    }
  }
}
