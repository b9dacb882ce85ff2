package io.ottla.platform.concurrent;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Tells timers whether anything has happened lately, so that they can sleep while nothing does.
 * Code that makes work for a timer calls {@link #note}. Thread-safe.
 *
 * <p>Always true: a note wakes every timer that sleeps. No timer sleeps longer than {@link
 * #LONGEST_SLEEP}, so a missing note delays work and never loses it.
 */
public final class IdleTracker {
  /** The longest pause of a timer while nothing happens. */
  public static final Duration LONGEST_SLEEP = Duration.ofSeconds(5);

  /** An activity that is never idle, for work that other machines may cause. */
  public static final IdleTracker CONSTANT = new IdleTracker(Duration.ofNanos(Long.MAX_VALUE));

  private static final CompletableFuture<Void> ACTIVE = CompletableFuture.completedFuture(null);

  private final long idleAfterNanos;
  private volatile long notedNanos = System.nanoTime();

  /** Completed by the next note; null while no timer sleeps. */
  private final AtomicReference<@Nullable CompletableFuture<Void>> nextNote =
      new AtomicReference<>();

  /** Creates an activity that is idle after three seconds without a note. */
  public IdleTracker() {
    this(Duration.ofSeconds(3));
  }

  /** Creates an activity that is idle after this time without a note. */
  public IdleTracker(Duration idleAfter) {
    this.idleAfterNanos = idleAfter.toNanos();
  }

  /** Notes that something has happened, or is not finished yet. Never waits for a timer. */
  public void note() {
    notedNanos = System.nanoTime();
    CompletableFuture<Void> awaited = nextNote.get();
    if (awaited != null && nextNote.compareAndSet(awaited, null)) {
      awaited.complete(null);
    }
  }

  public boolean isIdle() {
    return System.nanoTime() - notedNanos > idleAfterNanos;
  }

  /** Returns a future that is complete at once, or else by the next note and on its thread. */
  CompletableFuture<Void> whenActive() {
    if (!isIdle()) {
      return ACTIVE;
    }
    CompletableFuture<Void> own = new CompletableFuture<>();
    CompletableFuture<Void> shared = nextNote.compareAndExchange(null, own);
    // A note between the first look and the exchange has found nobody to wake.
    return !isIdle() ? ACTIVE : shared == null ? own : shared;
  }

  /** Sleeps while nothing happens, for at most this time and {@link #LONGEST_SLEEP}. */
  public void sleepWhileIdle(Duration longest) throws InterruptedException {
    try {
      Duration time = longest.compareTo(LONGEST_SLEEP) < 0 ? longest : LONGEST_SLEEP;
      whenActive().get(time.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      // The sleep is over.
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }
}
