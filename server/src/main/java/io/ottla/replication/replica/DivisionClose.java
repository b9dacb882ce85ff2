package io.ottla.replication.replica;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.AwaitToRun;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes one of Ratis' replicas on a thread of its own. One owner.
 *
 * <p>When Ratis closes a replica, it holds the journal's lock and waits for the thread that evicts
 * entries from its cache. If that thread is about to take the lock, each waits for the other for
 * ever. This happens after closing had to wait for the lock, for example because of a hung disk.
 * Then this class interrupts the wait. This is safe, because the evicting thread ends by itself
 * once the lock is free.
 *
 * <p>After an interruption, Ratis does not wait for the journal's own thread. So this class does,
 * for as long as Ratis would, because two brokers must not write one journal.
 */
public final class DivisionClose {
  private static final Logger LOG = LoggerFactory.getLogger(DivisionClose.class);

  /** The time after which a wait for the eviction counts as a dead-lock. */
  private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The time for which Ratis waits for a journal's thread. */
  private static final long WRITER_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final RaftServer.Division division;
  private final long writerNanos;
  private final Thread thread;

  /**
   * The time since which the close is seen waiting for the eviction; null while it is not waiting.
   */
  private @Nullable Long stuckNanos;

  /** The time when the wait was interrupted; null if it was not. */
  private @Nullable Long freedNanos;

  private DivisionClose(RaftServer.Division division, long writerNanos) {
    this.division = division;
    this.writerNanos = writerNanos;
    this.thread = Thread.ofPlatform().name("ottla-close").start(this::close);
  }

  public static DivisionClose start(RaftServer.Division division) {
    return start(division, WRITER_NANOS);
  }

  /** Starts to close a replica, with another time limit for the journal's own thread. */
  public static DivisionClose start(RaftServer.Division division, long writerNanos) {
    return new DivisionClose(division, writerNanos);
  }

  private void close() {
    try {
      division.close();
    } catch (RuntimeException | Error e) {
      LOG.warn("a replica did not close cleanly: {}", division, e);
    }
  }

  public boolean isDone() {
    return !thread.isAlive()
        && (freedNanos == null
            || System.nanoTime() - freedNanos > writerNanos
            || !(division.getStateMachine() instanceof JournalledState state)
            || state.isWriterGone());
  }

  /**
   * Wakes the journal's thread and ends a dead-lock, so that the close can finish. Must be called
   * repeatedly.
   */
  public void help() {
    if (division.getStateMachine() instanceof JournalledState state) {
      state.wake(division::getRaftLog);
    }
    if (freedNanos == null) {
      freeIfStuck(System.nanoTime());
    }
  }

  private void freeIfStuck(long nowNanos) {
    if (!isStuck()) {
      stuckNanos = null;
    } else if (stuckNanos == null) {
      stuckNanos = nowNanos;
    } else if (nowNanos - stuckNanos > STUCK_NANOS) {
      LOG.warn("closing a replica stood still, its wait for the cache is ended: {}", division);
      thread.interrupt();
      freedNanos = nowNanos;
    }
  }

  private boolean isStuck() {
    return thread.getState() == Thread.State.WAITING
        && Arrays.stream(thread.getStackTrace())
            .anyMatch(frame -> frame.getClassName().equals(AwaitToRun.class.getName()));
  }
}
