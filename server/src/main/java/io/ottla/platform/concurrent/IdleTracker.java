package io.ottla.platform.concurrent;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Tracks recent activity, so that background tasks can sleep without it. Code that creates work for
 * such a task calls {@link #markActive}. Thread-safe.
 *
 * <p>Invariant: after each call to {@link #markActive}, a task keeps running at its interval until
 * one of its runs starts after the idle timeout. It thus observes asynchronous effects of the
 * activity, however long its own thread is delayed.
 */
public final class IdleTracker {
  /**
   * Maximum time that an idle task sleeps, so that a missed event only delays its work. Tests raise
   * it with the system property, so that a missed event fails them.
   */
  public static final Duration MAX_SLEEP =
      Duration.ofSeconds(Long.getLong("ottla.idle.sleep.seconds", 60));

  /** The interval at which an idle task checks things that cause no event, such as disk space. */
  public static final Duration IDLE_POLL_INTERVAL = Duration.ofSeconds(5);

  /** A tracker that is never idle. */
  public static final IdleTracker ALWAYS_ACTIVE = new IdleTracker(Duration.ofNanos(Long.MAX_VALUE));

  private final long idleAfterNanos;
  private final @Nullable IdleTracker parent;
  private final AtomicLong taskRuns = new AtomicLong();
  private volatile long lastActiveNanos = System.nanoTime();

  /** The callbacks of the sleeping tasks. Guarded by {@code this}. */
  private final Set<Runnable> wakeups = new HashSet<>();

  /** Lets {@link #markActive} skip the lock. Written only under it. */
  private volatile boolean hasWakeups;

  /** Creates a tracker that becomes idle after three seconds without activity. */
  public IdleTracker() {
    this(Duration.ofSeconds(3));
  }

  /** Creates a tracker that becomes idle after the given time without activity. */
  public IdleTracker(Duration idleAfter) {
    this(idleAfter.toNanos(), null);
  }

  private IdleTracker(long idleAfterNanos, @Nullable IdleTracker parent) {
    this.idleAfterNanos = idleAfterNanos;
    this.parent = parent;
  }

  /** Creates a tracker with the same timeout, whose activity also counts for this one. */
  public IdleTracker newChild() {
    return new IdleTracker(idleAfterNanos, this);
  }

  /** Records new or ongoing activity, and wakes sleeping tasks without waiting for them. */
  public void markActive() {
    lastActiveNanos = System.nanoTime();
    if (hasWakeups) {
      takeWakeups().forEach(Runnable::run);
    }
    if (parent != null) {
      parent.markActive();
    }
  }

  private synchronized List<Runnable> takeWakeups() {
    List<Runnable> taken = List.copyOf(wakeups);
    wakeups.clear();
    hasWakeups = false;
    return taken;
  }

  /** Returns whether no activity has been recorded within the idle timeout. */
  public boolean isIdle() {
    return isIdleSince(System.nanoTime());
  }

  /** Returns whether the tracker has been idle ever since a {@link System#nanoTime} reading. */
  public boolean isIdleSince(long sinceNanos) {
    return sinceNanos - lastActiveNanos > idleAfterNanos;
  }

  /**
   * Registers a callback for the next activity, provided that {@link #isIdleSince} holds.
   *
   * @param wakeup called once by {@link #markActive}; must not block
   * @return whether it was registered, so that the caller may sleep
   */
  synchronized boolean addWakeupIfIdle(long sinceNanos, Runnable wakeup) {
    // Set before the check, so that concurrent activity either is seen or sees the flag.
    hasWakeups = true;
    boolean isIdle = isIdleSince(sinceNanos);
    if (isIdle) {
      wakeups.add(wakeup);
    }
    hasWakeups = !wakeups.isEmpty();
    return isIdle;
  }

  synchronized void removeWakeup(Runnable wakeup) {
    wakeups.remove(wakeup);
  }

  void onTaskRun() {
    taskRuns.incrementAndGet();
  }

  /** Returns the total number of runs of the tasks that use this tracker. */
  public long taskRuns() {
    return taskRuns.get();
  }

  /** Returns the delay, but at most {@link #MAX_SLEEP}. */
  static Duration limitSleep(Duration delay) {
    return delay.compareTo(MAX_SLEEP) < 0 ? delay : MAX_SLEEP;
  }
}
