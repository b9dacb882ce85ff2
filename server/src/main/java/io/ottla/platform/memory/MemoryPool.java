package io.ottla.platform.memory;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * A part of the heap from which requests take bytes and to which they give them back. The number of
 * bytes held is an estimate that is never too low. Thread-safe.
 */
public final class MemoryPool {
  /** The pause between attempts, before each of which {@link #relief} has to run again. */
  private static final long PAUSE_NANOS = Duration.ofMillis(10).toNanos();

  private final long limitBytes;
  private final Runnable relief;
  private final AtomicLong takenBytes = new AtomicLong();

  /** Creates a share of this many bytes. */
  public MemoryPool(long limitBytes) {
    this(limitBytes, () -> {});
  }

  /**
   * Creates a share of this many bytes.
   *
   * @param relief makes a holder give back unused bytes; called repeatedly while others wait
   */
  public MemoryPool(long limitBytes, Runnable relief) {
    this.limitBytes = limitBytes;
    this.relief = relief;
  }

  /** Takes this many bytes; returns false and takes nothing if too few are left. */
  public boolean tryTake(long bytes) {
    if (takenBytes.addAndGet(bytes) <= limitBytes) {
      return true;
    }
    takenBytes.addAndGet(-bytes);
    return false;
  }

  /**
   * Takes this many bytes and waits for them if necessary.
   *
   * @return whether the bytes were taken. This fails if they are not free in time or exceed the
   *     whole share. An interrupt also ends the wait, and the thread stays interrupted
   */
  public boolean take(long bytes, Duration patience) {
    if (tryTake(bytes)) {
      return true;
    }
    long startNanos = System.nanoTime();
    while (bytes <= limitBytes
        && System.nanoTime() - startNanos < patience.toNanos()
        && !Thread.currentThread().isInterrupted()) {
      relief.run();
      LockSupport.parkNanos(PAUSE_NANOS);
      if (tryTake(bytes)) {
        return true;
      }
    }
    return false;
  }

  /** Gives back bytes that were taken. */
  public void give(long bytes) {
    takenBytes.addAndGet(-bytes);
  }

  /** Returns the number of bytes that are taken. */
  public long takenBytes() {
    return takenBytes.get();
  }
}
