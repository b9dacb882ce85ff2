package io.ottla.platform.memory;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * One client's access to a pool that owners share, from {@link MemoryPool#shareOf}. All shares of
 * an owner count towards one limit; see {@link OwnerAccounts}. A share that holds no memory needs
 * no closing. Thread-safe.
 */
public final class FairShare extends MemoryPool {
  private static final long MIN_RETRY_NANOS = Duration.ofMillis(1).toNanos();
  private static final long MAX_RETRY_NANOS = Duration.ofMillis(100).toNanos();

  /** The part of its owner's limit that {@link #admit} leaves to requests in progress. */
  private static final int SPARE_DIVISOR = 8;

  private final OwnerAccounts accounts;
  private final Claimant claimant;
  private final @Nullable EvictableClient client;
  private volatile boolean evicted;

  FairShare(OwnerAccounts accounts, Claimant claimant, @Nullable EvictableClient client) {
    super(claimant.partOf(accounts.capacityBytes()));
    this.accounts = accounts;
    this.claimant = claimant;
    this.client = client;
  }

  @Override
  public boolean tryReserve(long bytes) {
    return accounts.tryReserve(this, claimant, bytes);
  }

  /** Also evicts stalled clients while it waits, and fails once this client has been evicted. */
  @Override
  public boolean reserve(long bytes, Duration timeout) {
    return reserve(claimant, bytes, timeout);
  }

  /**
   * Like {@link #reserve}, but for the first memory of a request. It leaves an eighth of the
   * owner's limit free, so that the requests in progress do not all wait for each other when they
   * need more.
   */
  public boolean admit(long bytes, Duration timeout) {
    int percent = claimant.percent() - claimant.percent() / SPARE_DIVISOR;
    return reserve(new Claimant(claimant.owner(), percent), bytes, timeout);
  }

  private boolean reserve(Claimant limit, long bytes, Duration timeout) {
    long startNanos = System.nanoTime();
    while (!accounts.tryReserve(this, limit, bytes)) {
      long waitedNanos = System.nanoTime() - startNanos;
      if (waitedNanos >= timeout.toNanos()
          || bytes > limit.partOf(accounts.capacityBytes())
          || evicted
          || Thread.currentThread().isInterrupted()) {
        return false;
      }
      accounts.evictIfDue(this, limit, bytes);
      LockSupport.parkNanos(Math.clamp(waitedNanos / 4, MIN_RETRY_NANOS, MAX_RETRY_NANOS));
    }
    return true;
  }

  @Override
  public void release(long bytes) {
    accounts.release(this, bytes);
  }

  @Override
  public long reservedBytes() {
    return accounts.heldBy(this);
  }

  @Override
  boolean leavesHalfFree(long bytes) {
    return accounts.leavesHalfFree(claimant, bytes);
  }

  String owner() {
    return claimant.owner();
  }

  /** Returns zero if this share cannot be evicted, or already has been. */
  Duration stalledTime() {
    return client == null || evicted ? Duration.ZERO : client.stalledTime();
  }

  void evict() {
    evicted = true;
    if (client != null) {
      client.evict();
    }
  }
}
