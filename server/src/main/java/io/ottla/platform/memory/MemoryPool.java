package io.ottla.platform.memory;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A heap quota from which requests reserve memory. The pool only does accounting and allocates
 * nothing; reservations are estimates that never understate actual usage. Thread-safe.
 */
public sealed class MemoryPool permits FairShare {
  private static final long RETRY_INTERVAL_NANOS = Duration.ofMillis(10).toNanos();

  private final long limitBytes;
  private final AtomicLong reservedBytes = new AtomicLong();

  /** Null until the first {@link FairShare} is created, which most pools never have. */
  private volatile @Nullable OwnerAccounts accounts;

  /** Creates a pool with the given capacity. */
  public MemoryPool(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /** Returns a share of this pool for one client of an owner. Its memory is never taken away. */
  public FairShare shareOf(Claimant claimant) {
    return new FairShare(accounts(), claimant, null);
  }

  /** Returns a share of this pool for a client that is evicted if it stalls while others wait. */
  public FairShare shareOf(Claimant claimant, EvictableClient client) {
    return new FairShare(accounts(), claimant, client);
  }

  OwnerAccounts accounts() {
    OwnerAccounts current = accounts;
    return current == null ? createAccounts() : current;
  }

  private synchronized OwnerAccounts createAccounts() {
    OwnerAccounts current = accounts;
    if (current == null) {
      current = new OwnerAccounts(this);
      accounts = current;
    }
    return current;
  }

  /** Reserves memory without blocking. Returns false and reserves nothing if not enough is free. */
  public boolean tryReserve(long bytes) {
    if (reservedBytes.addAndGet(bytes) <= limitBytes) {
      return true;
    }
    reservedBytes.addAndGet(-bytes);
    return false;
  }

  /**
   * Reserves memory, blocking until enough is free.
   *
   * @return false if the timeout expires, the amount exceeds the pool's capacity, or the wait is
   *     interrupted. The interrupt status is preserved
   */
  public boolean reserve(long bytes, Duration timeout) {
    if (tryReserve(bytes)) {
      return true;
    }
    long startNanos = System.nanoTime();
    while (bytes <= limitBytes
        && System.nanoTime() - startNanos < timeout.toNanos()
        && !Thread.currentThread().isInterrupted()) {
      OwnerAccounts owners = accounts;
      if (owners != null) {
        owners.evictIfDue(null, Claimant.UNRESTRICTED, bytes);
      }
      LockSupport.parkNanos(RETRY_INTERVAL_NANOS);
      if (tryReserve(bytes)) {
        return true;
      }
    }
    return false;
  }

  /** Releases previously reserved memory. */
  public void release(long bytes) {
    reservedBytes.addAndGet(-bytes);
  }

  /** Returns the number of bytes currently reserved. */
  public long reservedBytes() {
    return reservedBytes.get();
  }

  /** Returns the most that can be reserved at a time. */
  public long limitBytes() {
    return limitBytes;
  }

  /** Like {@link #limitBytes}, but considers what other owners hold now. */
  long currentLimitBytes() {
    return limitBytes;
  }

  /** Returns whether at least half of the pool would remain free after a reservation. */
  boolean leavesHalfFree(long bytes) {
    return reservedBytes.get() + bytes <= limitBytes / 2;
  }
}
