package io.ottla.platform.concurrent;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Tracks recent activity, so that periodic tasks can sleep while the system is idle. Code that
 * creates work for such a task calls {@link #markActive}. Thread-safe.
 *
 * <p>Invariant: {@link #markActive} wakes every sleeping task. No task sleeps longer than {@link
 * #MAX_SLEEP}, so a missed call delays work but never loses it.
 */
public final class IdleTracker {
  /** Maximum time that a periodic task sleeps while the system is idle. */
  public static final Duration MAX_SLEEP = Duration.ofSeconds(5);

  /** A tracker that is never idle, for work that other nodes can trigger. */
  public static final IdleTracker ALWAYS_ACTIVE = new IdleTracker(Duration.ofNanos(Long.MAX_VALUE));

  private static final CompletableFuture<Void> ACTIVE = CompletableFuture.completedFuture(null);

  private final long idleAfterNanos;
  private volatile long lastActiveNanos = System.nanoTime();

  /** Completed by the next call to {@link #markActive}; null while no task is sleeping. */
  private final AtomicReference<@Nullable CompletableFuture<Void>> nextActivity =
      new AtomicReference<>();

  /** Creates a tracker that becomes idle after three seconds without activity. */
  public IdleTracker() {
    this(Duration.ofSeconds(3));
  }

  /** Creates a tracker that becomes idle after the given time without activity. */
  public IdleTracker(Duration idleAfter) {
    this.idleAfterNanos = idleAfter.toNanos();
  }

  /** Records new or ongoing activity, and wakes sleeping tasks without waiting for them. */
  public void markActive() {
    lastActiveNanos = System.nanoTime();
    CompletableFuture<Void> wakeup = nextActivity.get();
    if (wakeup != null && nextActivity.compareAndSet(wakeup, null)) {
      wakeup.complete(null);
    }
  }

  /** Returns whether no activity has been recorded within the idle timeout. */
  public boolean isIdle() {
    return System.nanoTime() - lastActiveNanos > idleAfterNanos;
  }

  /**
   * Returns a future that is already complete if the tracker is active. Otherwise the next call to
   * {@link #markActive} completes it, on the calling thread.
   */
  CompletableFuture<Void> whenActive() {
    if (!isIdle()) {
      return ACTIVE;
    }
    CompletableFuture<Void> created = new CompletableFuture<>();
    CompletableFuture<Void> existing = nextActivity.compareAndExchange(null, created);
    // Check again: activity between the first check and the exchange had no future to complete.
    return !isIdle() ? ACTIVE : existing == null ? created : existing;
  }

  /** Sleeps until there is activity, for at most the given time, capped at {@link #MAX_SLEEP}. */
  public void sleepWhileIdle(Duration maxSleep) throws InterruptedException {
    try {
      Duration timeout = maxSleep.compareTo(MAX_SLEEP) < 0 ? maxSleep : MAX_SLEEP;
      whenActive().get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      // Still idle after the maximum sleep.
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }
}
