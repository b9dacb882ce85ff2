package io.ottla.platform.memory;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A heap quota from which requests reserve memory. The pool only does accounting and allocates
 * nothing; reservations are estimates that never understate actual usage. Thread-safe.
 */
public sealed class MemoryPool permits FairShare {
  private final long limitBytes;
  private final AtomicLong reservedBytes = new AtomicLong();

  /** Null until the first {@link FairShare} is created, or a reservation waits. */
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
    // A failed attempt must not change the count, or a waiting one could fail and not be woken.
    long before =
        reservedBytes.getAndUpdate(held -> bytes <= limitBytes - held ? held + bytes : held);
    return bytes <= limitBytes - before;
  }

  /**
   * Reserves memory, blocking until enough is free.
   *
   * @return false if the timeout expires, the amount exceeds the pool's capacity, or the wait is
   *     interrupted. The interrupt status is preserved
   */
  public boolean reserve(long bytes, Duration timeout) {
    return tryReserve(bytes) || accounts().await(null, Claimant.UNRESTRICTED, bytes, timeout);
  }

  /** Releases previously reserved memory. */
  public void release(long bytes) {
    reservedBytes.addAndGet(-bytes);
    OwnerAccounts current = accounts;
    if (current != null) {
      current.wakeThoseThatFit();
    }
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
