package io.ottla.replication.rpc;

import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A deadline for a socket operation. On expiry the socket is closed, which aborts blocked writes as
 * well as blocked reads. Thread-safe.
 *
 * <p>A single thread polls all deadlines, so they may expire slightly late. A timer per call would
 * wake a thread each time, which costs more than the rest of the call.
 *
 * <p>The socket must be the underlying TCP socket, because closing a TLS socket waits for a blocked
 * write.
 */
final class Deadline implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Deadline.class);
  private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final Set<Deadline> ACTIVE = ConcurrentHashMap.newKeySet();

  static {
    Thread.ofPlatform().daemon().name("peer-deadlines").start(Deadline::checkLoop);
  }

  private final Socket rawSocket;
  private final long deadlineNanos;
  private final BooleanSupplier keepWaiting;
  private volatile boolean expired;

  private Deadline(Socket rawSocket, Duration timeout, BooleanSupplier keepWaiting) {
    this.rawSocket = rawSocket;
    this.keepWaiting = keepWaiting;
    this.deadlineNanos = System.nanoTime() + timeout.toNanos();
  }

  private static void checkLoop() {
    while (true) {
      LockSupport.parkNanos(CHECK_INTERVAL_NANOS);
      try {
        expireOverdue(System.nanoTime());
        // Without this thread, calls would never time out.
      } catch (RuntimeException | Error e) {
        LOG.error("failed to expire overdue calls, retrying", e);
      }
    }
  }

  private static void expireOverdue(long nowNanos) {
    for (Deadline overdue :
        ACTIVE.stream().filter(deadline -> nowNanos - deadline.deadlineNanos >= 0).toList()) {
      // The removal fails if the operation has just finished.
      if (!overdue.keepWaiting.getAsBoolean() && ACTIVE.remove(overdue)) {
        overdue.expired = true;
        Sockets.closeQuietly(overdue.rawSocket);
      }
    }
  }

  static Deadline start(Socket rawSocket, Duration timeout) {
    return start(rawSocket, timeout, () -> false);
  }

  /**
   * Starts a deadline that can be extended.
   *
   * @param keepWaiting polled after the timeout has elapsed; true postpones expiry. Must not block
   */
  static Deadline start(Socket rawSocket, Duration timeout, BooleanSupplier keepWaiting) {
    Deadline deadline = new Deadline(rawSocket, timeout, keepWaiting);
    ACTIVE.add(deadline);
    return deadline;
  }

  /** Returns whether the deadline expired before the operation finished. */
  boolean isExpired() {
    return expired;
  }

  /** Cancels the deadline once the operation has finished. */
  @Override
  public void close() {
    ACTIVE.remove(this);
  }
}
