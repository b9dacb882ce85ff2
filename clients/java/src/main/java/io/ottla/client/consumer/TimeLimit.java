package io.ottla.client.consumer;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The time limit of one attempt. As on the server, it counts from when the attempt first had a
 * limit. Thread-safe.
 */
final class TimeLimit {
  private final ScheduledExecutorService timer;
  private final Runnable onExceeded;
  private Future<?> scheduled = CompletableFuture.completedFuture(null);
  private @Nullable Long startNanos;
  private boolean cancelled;

  /** Creates an unset limit. The action may run again after each {@link #set}. */
  TimeLimit(ScheduledExecutorService timer, Runnable onExceeded) {
    this.timer = timer;
    this.onExceeded = onExceeded;
  }

  /** Sets or changes the limit, or removes it with 0. */
  synchronized void set(long limitMs) {
    scheduled.cancel(false);
    if (cancelled || limitMs == 0) {
      return;
    }
    if (startNanos == null) {
      startNanos = System.nanoTime();
    }
    long remainingNanos = startNanos + TimeUnit.MILLISECONDS.toNanos(limitMs) - System.nanoTime();
    scheduled = timer.schedule(onExceeded, remainingNanos, TimeUnit.NANOSECONDS);
  }

  /** Removes the limit permanently. */
  synchronized void cancel() {
    cancelled = true;
    scheduled.cancel(false);
  }
}
