package io.ottla.platform.memory;

import java.time.Duration;

/**
 * The memory that one request holds of a share. It is given back at the end of the request,
 * whatever the outcome. Thread-safe.
 *
 * <p>A closed claim holds nothing, and {@link #tryTake} always succeeds. Threads that still work
 * for the ended request drop their data.
 */
public final class MemoryReservation implements AutoCloseable {
  private final MemoryPool share;
  private long takenBytes;
  private boolean closed;

  /** Creates a claim that holds nothing yet. */
  public MemoryReservation(MemoryPool share) {
    this.share = share;
  }

  /** Returns a claim on a share without a bound, for callers that hold one answer at a time. */
  public static MemoryReservation unbounded() {
    return new MemoryReservation(new MemoryPool(Long.MAX_VALUE));
  }

  /** Takes this many bytes; returns false and takes nothing if too few are left. */
  public synchronized boolean tryTake(long bytes) {
    if (closed) {
      return true;
    }
    boolean taken = share.tryTake(bytes);
    takenBytes += taken ? bytes : 0;
    return taken;
  }

  /** Takes this many bytes and waits for them if necessary: see {@link MemoryPool#take}. */
  public boolean take(long bytes, Duration patience) {
    if (!share.take(bytes, patience)) {
      return false;
    }
    synchronized (this) {
      if (closed) {
        share.give(bytes);
      } else {
        takenBytes += bytes;
      }
    }
    return true;
  }

  /** Takes the bytes that are missing to hold at least this many; waits like {@link #take}. */
  public boolean holdAtLeast(long bytes, Duration patience) {
    long missingBytes = bytes - takenBytes();
    return missingBytes <= 0 || take(missingBytes, patience);
  }

  /** Returns the number of bytes that the claim holds. */
  public synchronized long takenBytes() {
    return takenBytes;
  }

  /** Gives back a part of the bytes. */
  public synchronized void give(long bytes) {
    if (!closed) {
      takenBytes -= bytes;
      share.give(bytes);
    }
  }

  /** Gives back all bytes; more may be taken afterwards. */
  public synchronized void giveAll() {
    share.give(takenBytes);
    takenBytes = 0;
  }

  /** Gives back all bytes and closes the claim. */
  @Override
  public synchronized void close() {
    giveAll();
    closed = true;
  }
}
