package io.ottla.platform.memory;

import java.time.Duration;

/**
 * The memory that one request has reserved from a {@link MemoryPool}. It is released when the
 * request ends, whatever the outcome. Thread-safe.
 *
 * <p>After {@link #close}, the reservation stays empty and {@link #tryReserve} always succeeds.
 * Threads that are still working on the finished request discard their data.
 */
public final class MemoryReservation implements AutoCloseable {
  private final MemoryPool pool;
  private long reservedBytes;

  /** The part of {@link #reservedBytes} that is not in the pool; see {@link #reserveCapped}. */
  private long excessBytes;

  private long bodyBytes;
  private boolean closed;

  /** Creates an empty reservation. */
  public MemoryReservation(MemoryPool pool) {
    this.pool = pool;
  }

  /** Returns a reservation on an unlimited pool, for callers that hold one response at a time. */
  public static MemoryReservation unbounded() {
    return new MemoryReservation(new MemoryPool(Long.MAX_VALUE));
  }

  /**
   * Reserves more memory without blocking. Returns false and reserves nothing if not enough is
   * free.
   */
  public synchronized boolean tryReserve(long bytes) {
    if (closed) {
      return true;
    }
    boolean reserved = pool.tryReserve(bytes);
    reservedBytes += reserved ? bytes : 0;
    return reserved;
  }

  /** Reserves more memory, blocking and failing like {@link MemoryPool#reserve}. */
  public boolean reserve(long bytes, Duration timeout) {
    return reserve(bytes, 0, timeout);
  }

  /**
   * Like {@link #reserve}, for one item that must not be refused because of its size. The pool is
   * charged at most three quarters of its limit for this reservation, so that an owner never holds
   * two such items. The caller must bound the excess, which uses the heap's headroom.
   */
  public boolean reserveCapped(long bytes, Duration timeout) {
    long pooledBytes = cap(bytes);
    return reserve(pooledBytes, bytes - pooledBytes, timeout);
  }

  /**
   * Limits an estimate for one item to three quarters of what other owners currently leave to this
   * reservation's owner.
   */
  public long capEstimate(long bytes) {
    return Math.min(bytes, pool.currentLimitBytes() / 4 * 3);
  }

  private synchronized long cap(long bytes) {
    long remainingBytes = pool.limitBytes() / 4 * 3 - (reservedBytes - excessBytes);
    return Math.clamp(remainingBytes, 0, bytes);
  }

  private boolean reserve(long bytes, long addedExcessBytes, Duration timeout) {
    if (!pool.reserve(bytes, timeout)) {
      return false;
    }
    synchronized (this) {
      if (closed) {
        pool.release(bytes);
      } else {
        reservedBytes += bytes + addedExcessBytes;
        excessBytes += addedExcessBytes;
      }
    }
    return true;
  }

  /**
   * Grows the reservation to at least the given size, blocking and failing like {@link #reserve}.
   */
  public boolean ensureReserved(long bytes, Duration timeout) {
    long missingBytes = bytes - reservedBytes();
    return missingBytes <= 0 || reserve(missingBytes, timeout);
  }

  /**
   * Grows the reservation to at least the given size without blocking, unless less than half of the
   * pool would remain. For memory that is held indefinitely, and must not starve short requests.
   */
  public boolean tryEnsureLongLived(long bytes) {
    long missingBytes = bytes - reservedBytes();
    return missingBytes <= 0 || (pool.leavesHalfFree(missingBytes) && tryReserve(missingBytes));
  }

  /** Sets the memory that the request's body occupies in the pool, outside this reservation. */
  public synchronized void setBodyBytes(long bytes) {
    bodyBytes = bytes;
  }

  /**
   * Returns whether reserving more memory would fail even without other requests, so that a retry
   * cannot succeed.
   */
  public synchronized boolean wouldExceedCapacity(long bytes) {
    return bodyBytes + reservedBytes + bytes > pool.limitBytes();
  }

  /** Returns the current size of the reservation. */
  public synchronized long reservedBytes() {
    return reservedBytes;
  }

  /** Releases part of the reservation. */
  public synchronized void release(long bytes) {
    if (!closed) {
      long releasedExcessBytes = Math.min(bytes, excessBytes);
      reservedBytes -= bytes;
      excessBytes -= releasedExcessBytes;
      pool.release(bytes - releasedExcessBytes);
    }
  }

  /** Releases all reserved memory. The reservation remains usable. */
  public synchronized void releaseAll() {
    pool.release(reservedBytes - excessBytes);
    reservedBytes = 0;
    excessBytes = 0;
  }

  /** Releases all reserved memory and closes the reservation. */
  @Override
  public synchronized void close() {
    releaseAll();
    closed = true;
  }
}
