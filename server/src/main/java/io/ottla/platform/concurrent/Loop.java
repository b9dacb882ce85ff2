package io.ottla.platform.concurrent;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that takes one turn after the other until a turn returns false. Others depend on its
 * work, so nothing else ends it. Anything that a turn throws is logged, including an {@link Error}
 * or an interrupt; the next turn follows after a pause. Thread-safe.
 */
public final class Loop {
  private static final Logger LOG = LoggerFactory.getLogger(Loop.class);
  private static final Duration FIRST_PAUSE = Duration.ofMillis(100);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(5);

  private final String name;
  private final Turn turn;
  private final Thread thread;

  /** A turn of a loop. */
  @FunctionalInterface
  public interface Turn {
    /**
     * Takes one turn. Even if it throws, it leaves no state that breaks the next turn.
     *
     * @return whether another turn follows
     */
    boolean take() throws InterruptedException;
  }

  private Loop(Thread.Builder thread, String name, Turn turn) {
    this.name = name;
    this.turn = turn;
    this.thread = thread.name(name).unstarted(this::run);
  }

  /** Creates a loop on a thread of this kind and name; the caller starts it. */
  public static Loop on(Thread.Builder thread, String name, Turn turn) {
    return new Loop(thread, name, turn);
  }

  /** Starts the loop; called once. */
  public void start() {
    thread.start();
  }

  /** Wakes a turn that has parked its thread. */
  public void unpark() {
    LockSupport.unpark(thread);
  }

  /** Returns whether the loop's thread is alive. */
  public boolean isAlive() {
    return thread.isAlive();
  }

  private void run() {
    Duration pause = FIRST_PAUSE;
    while (true) {
      try {
        if (!turn.take()) {
          return;
        }
        pause = FIRST_PAUSE;
      } catch (InterruptedException | RuntimeException | Error e) {
        complain(e);
        LockSupport.parkNanos(pause.toNanos());
        Duration twice = pause.multipliedBy(2);
        pause = twice.compareTo(LONGEST_PAUSE) < 0 ? twice : LONGEST_PAUSE;
      }
    }
  }

  private void complain(Throwable failure) {
    try {
      LOG.error("failed, and tried again: loop={}", name, failure);
    } catch (RuntimeException | Error e) {
      // A failure to log must not end the loop.
    }
  }
}
