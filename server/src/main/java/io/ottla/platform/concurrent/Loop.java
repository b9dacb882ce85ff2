package io.ottla.platform.concurrent;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that repeats an iteration until it returns false. Other components depend on its work,
 * so nothing else terminates it. Anything that an iteration throws, including an {@link Error} or
 * an interrupt, is logged, and the loop continues with exponential backoff. Thread-safe.
 */
public final class Loop {
  private static final Logger LOG = LoggerFactory.getLogger(Loop.class);
  private static final Duration INITIAL_BACKOFF = Duration.ofMillis(100);
  private static final Duration MAX_BACKOFF = Duration.ofSeconds(5);

  private final String name;
  private final Iteration iteration;
  private final Thread thread;

  /** The body of a loop. */
  @FunctionalInterface
  public interface Iteration {
    /**
     * Runs one iteration. Must leave consistent state for the next iteration, even if it throws.
     *
     * @return true to continue, false to end the loop
     */
    boolean runOnce() throws InterruptedException;
  }

  private Loop(Thread.Builder threadBuilder, String name, Iteration iteration) {
    this.name = name;
    this.iteration = iteration;
    this.thread = threadBuilder.name(name).unstarted(this::run);
  }

  /** Creates an unstarted loop whose thread has the given name. */
  public static Loop create(Thread.Builder threadBuilder, String name, Iteration iteration) {
    return new Loop(threadBuilder, name, iteration);
  }

  /** Starts the loop. May be called only once. */
  public void start() {
    thread.start();
  }

  /** Unparks the loop's thread. */
  public void unpark() {
    LockSupport.unpark(thread);
  }

  /** Returns whether the loop's thread is alive. */
  public boolean isAlive() {
    return thread.isAlive();
  }

  private void run() {
    Duration backoff = INITIAL_BACKOFF;
    while (true) {
      try {
        if (!iteration.runOnce()) {
          return;
        }
        backoff = INITIAL_BACKOFF;
      } catch (InterruptedException | RuntimeException | Error e) {
        logFailure(e);
        LockSupport.parkNanos(backoff.toNanos());
        Duration doubled = backoff.multipliedBy(2);
        backoff = doubled.compareTo(MAX_BACKOFF) < 0 ? doubled : MAX_BACKOFF;
      }
    }
  }

  private void logFailure(Throwable failure) {
    try {
      LOG.error("loop iteration failed, retrying: loop={}", name, failure);
    } catch (RuntimeException | Error e) {
      // A failure to log must not end the loop.
    }
  }
}
