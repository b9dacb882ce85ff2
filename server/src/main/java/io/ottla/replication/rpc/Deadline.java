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
 * The time limit of one piece of work on a socket. When it is over, the socket is closed, which
 * ends a blocked write as well as a blocked read. Thread-safe.
 *
 * <p>One thread looks at all limits, many times a second. A timer for each call would wake a thread
 * each time, which costs more than the rest of the call. So a limit may last a little longer.
 *
 * <p>The socket must be the plain one. Closing a TLS socket waits for a write that is blocked.
 */
final class Deadline implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Deadline.class);
  private static final long LOOK_EVERY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final Set<Deadline> RUNNING = ConcurrentHashMap.newKeySet();

  static {
    Thread.ofPlatform().daemon().name("peer-deadlines").start(Deadline::look);
  }

  private final Socket plain;
  private final long endNanos;
  private final BooleanSupplier goesOn;
  private volatile boolean over;

  private Deadline(Socket plain, Duration limit, BooleanSupplier goesOn) {
    this.plain = plain;
    this.goesOn = goesOn;
    this.endNanos = System.nanoTime() + limit.toNanos();
  }

  private static void look() {
    while (true) {
      LockSupport.parkNanos(LOOK_EVERY_NANOS);
      try {
        endLate(System.nanoTime());
      } catch (RuntimeException | Error e) { // without this thread, calls would wait for ever
        LOG.error("late calls were not ended, trying again", e);
      }
    }
  }

  private static void endLate(long now) {
    for (Deadline due : RUNNING.stream().filter(each -> now - each.endNanos >= 0).toList()) {
      if (!due.goesOn.getAsBoolean() && RUNNING.remove(due)) { // or the work was done just now
        due.over = true;
        Sockets.close(due.plain);
      }
    }
  }

  static Deadline start(Socket plain, Duration limit) {
    return start(plain, limit, () -> false);
  }

  /**
   * Starts a limit that may be exceeded.
   *
   * @param goesOn asked again and again once the time is over; must not block
   */
  static Deadline start(Socket plain, Duration limit, BooleanSupplier goesOn) {
    Deadline deadline = new Deadline(plain, limit, goesOn);
    RUNNING.add(deadline);
    return deadline;
  }

  /** Returns whether the time was over before the work was done. */
  boolean isOver() {
    return over;
  }

  /** Ends the limit: the work is done. */
  @Override
  public void close() {
    RUNNING.remove(this);
  }
}
