package io.ottla.replication.replica;

import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.AwaitToRun;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes a Ratis division (one replica) on a separate thread, working around a deadlock in Ratis.
 * Not thread-safe.
 *
 * <p>While closing, Ratis holds the journal lock and joins its cache eviction thread. If that
 * thread is about to acquire the lock, the two deadlock. This happens when the close itself had to
 * wait for the lock, for example on a hung disk. This class then interrupts the join, which is safe
 * because the eviction thread exits once the lock is released.
 *
 * <p>After an interrupt, Ratis no longer waits for the journal writer thread. This class waits for
 * it instead, with the same timeout, because two broker instances must never write to the same
 * journal.
 */
public final class DivisionCloser {
  private static final Logger LOG = LoggerFactory.getLogger(DivisionCloser.class);

  /** Time after which waiting for the eviction thread is treated as a deadlock. */
  private static final long DEADLOCK_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long Ratis waits for the journal writer thread to exit. */
  private static final long WRITER_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final RaftServer.Division division;
  private final long writerTimeoutNanos;
  private final Thread thread;

  /**
   * When the closing thread was first seen waiting for the eviction thread, or null if it is not
   * waiting.
   */
  private @Nullable Long blockedSinceNanos;

  /** When the closing thread was interrupted, or null if it has not been. */
  private @Nullable Long interruptedAtNanos;

  private DivisionCloser(RaftServer.Division division, long writerTimeoutNanos) {
    this.division = division;
    this.writerTimeoutNanos = writerTimeoutNanos;
    this.thread = Thread.ofPlatform().name("ottla-close").start(this::close);
  }

  public static DivisionCloser start(RaftServer.Division division) {
    return start(division, WRITER_TIMEOUT_NANOS);
  }

  /** Starts closing a division with a custom timeout for the journal writer thread. */
  public static DivisionCloser start(RaftServer.Division division, long writerTimeoutNanos) {
    return new DivisionCloser(division, writerTimeoutNanos);
  }

  private void close() {
    try {
      division.close();
    } catch (RuntimeException | Error e) {
      LOG.warn("failed to close replica: division={}", division, e);
    }
  }

  /**
   * Returns whether the close has finished. After an interrupt, the journal writer thread must also
   * have exited or timed out.
   */
  public boolean isDone() {
    return !thread.isAlive()
        && (interruptedAtNanos == null
            || System.nanoTime() - interruptedAtNanos > writerTimeoutNanos
            || !(division.getStateMachine() instanceof JournalledStateMachine state)
            || state.hasWriterExited());
  }

  /**
   * Wakes the journal writer thread and breaks any deadlock. Must be called repeatedly until {@link
   * #isDone}.
   */
  public void unblock() {
    if (division.getStateMachine() instanceof JournalledStateMachine state) {
      state.wakeWriter(division::getRaftLog);
    }
    if (interruptedAtNanos == null) {
      interruptIfDeadlocked(System.nanoTime());
    }
  }

  private void interruptIfDeadlocked(long nowNanos) {
    if (!isWaitingForEviction()) {
      blockedSinceNanos = null;
    } else if (blockedSinceNanos == null) {
      blockedSinceNanos = nowNanos;
    } else if (nowNanos - blockedSinceNanos > DEADLOCK_TIMEOUT_NANOS) {
      LOG.warn(
          "replica close is deadlocked with cache eviction, interrupting it: division={}",
          division);
      thread.interrupt();
      interruptedAtNanos = nowNanos;
    }
  }

  private boolean isWaitingForEviction() {
    return thread.getState() == Thread.State.WAITING
        && Arrays.stream(thread.getStackTrace())
            .anyMatch(frame -> frame.getClassName().equals(AwaitToRun.class.getName()));
  }
}
