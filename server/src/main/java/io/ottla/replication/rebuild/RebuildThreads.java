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

/** The threads of a broker's rebuilds, one at a time for each group. Thread-safe. */
final class RebuildThreads {
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long CATCH_UP_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Map<Integer, Thread> running = new HashMap<>();

  /**
   * Starts a rebuild on a thread of its own. Does nothing if the group is being rebuilt already.
   */
  synchronized void start(int brokerId, int group, Runnable rebuild) {
    if (!running.containsKey(group)) {
      Thread thread =
          Thread.ofPlatform()
              .daemon()
              .name("ottla-rebuild-" + brokerId + "-" + group)
              .unstarted(
                  () -> {
                    try {
                      rebuild.run();
                    } finally {
                      forget(group);
                    }
                  });
      running.put(group, thread);
      try {
        thread.start();
      } catch (Throwable e) {
        running.remove(group);
        throw e;
      }
    }
  }

  synchronized boolean isRunning(int group) {
    return running.containsKey(group);
  }

  private synchronized void forget(int group) {
    running.remove(group);
  }

  /** Waits until all rebuilds have noticed the broker's end and have stopped. */
  void join() {
    List<Thread> threads;
    synchronized (this) {
      threads = List.copyOf(running.values());
    }
    for (Thread thread : threads) {
      if (thread != Thread.currentThread()) {
        Uninterruptibles.await(thread::join);
      }
    }
  }

  /** Returns the pauses between the tries of one rebuild. */
  Pauses pauses(Duration longest) {
    return new Pauses(longest.toNanos());
  }

  /** Waits for a rebuilt replica to catch up, but only for some seconds. */
  void await(BooleanSupplier done) {
    await(done, CATCH_UP_NANOS);
  }

  private void await(BooleanSupplier done, long mostNanos) {
    long startedNanos = System.nanoTime();
    long leftNanos = mostNanos;
    while (!done.getAsBoolean() && leftNanos > 0) {
      LockSupport.parkNanos(this, Math.min(leftNanos, PAUSE_NANOS));
      leftNanos = mostNanos - (System.nanoTime() - startedNanos);
    }
  }

  /** Pauses that double up to a longest one. One owner. */
  final class Pauses {
    private final long longestNanos;
    private long nanos = PAUSE_NANOS;

    private Pauses(long longestNanos) {
      this.longestNanos = longestNanos;
    }

    /**
     * Waits for a random time between half the current pause and the whole, then doubles the pause.
     * Ends early if {@code ended} says so.
     */
    void next(BooleanSupplier ended) {
      await(ended, ThreadLocalRandom.current().nextLong(nanos / 2, nanos + 1));
      nanos = Math.min(nanos * 2, longestNanos);
    }
  }
}
