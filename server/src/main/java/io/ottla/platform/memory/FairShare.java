package io.ottla.platform.memory;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * One client's access to a pool that owners share, from {@link MemoryPool#shareOf}. All shares of
 * an owner count towards one limit; see {@link OwnerAccounts}. A share that holds no memory needs
 * no closing. Thread-safe.
 */
public final class FairShare extends MemoryPool {
  /** The part of its owner's limit that {@link #admit} leaves to requests in progress. */
  private static final int SPARE_DIVISOR = 8;

  private final OwnerAccounts accounts;
  private final @Nullable EvictableClient client;

  private volatile Claimant claimant;

  /** Lets the many shares that never hold memory avoid the lock of {@link #accounts}. */
  private volatile boolean hasReserved;

  private volatile boolean evicted;

  FairShare(OwnerAccounts accounts, Claimant claimant, @Nullable EvictableClient client) {
    super(accounts.capacityBytes());
    this.accounts = accounts;
    this.claimant = claimant;
    this.client = client;
  }

  /** Returns the owner that is charged for this share. */
  public Claimant claimant() {
    return claimant;
  }

  /**
   * Moves this share and its memory to another owner. No other thread may be reserving from it.
   *
   * @return false, without a change, if the memory would exceed that owner's limit
   */
  public boolean tryAssignTo(Claimant owner) {
    if (hasReserved) {
      return accounts.tryTransfer(this, owner);
    }
    claimant = owner;
    return true;
  }

  void setClaimant(Claimant owner) {
    claimant = owner;
  }

  @Override
  public long limitBytes() {
    return claimant.partOf(accounts.capacityBytes());
  }

  @Override
  public boolean tryReserve(long bytes) {
    return tryReserve(claimant, bytes);
  }

  private boolean tryReserve(Claimant limit, long bytes) {
    if (bytes == 0) {
      return true;
    }
    hasReserved = true;
    return accounts.tryReserve(this, limit, bytes);
  }

  /**
   * Evicts stalled clients to make room for a reservation. Does not block.
   *
   * @return whether it will fit once the evicted clients have released their memory
   */
  public boolean evictFor(long bytes) {
    return accounts.evict(this, claimant, bytes);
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
    return tryReserve(limit, bytes) || accounts.await(this, limit, bytes, timeout);
  }

  @Override
  public void release(long bytes) {
    if (bytes != 0) {
      accounts.release(this, bytes);
    }
  }

  @Override
  public long reservedBytes() {
    return hasReserved ? accounts.heldBy(this) : 0;
  }

  @Override
  long currentLimitBytes() {
    return accounts.currentLimitOf(claimant);
  }

  @Override
  boolean leavesHalfFree(long bytes) {
    return accounts.leavesHalfFree(claimant, bytes);
  }

  /** Returns whether the owner holds at most half of what it currently may. */
  public boolean hasHalfOfLimitFree() {
    return accounts.leavesHalfOfLimitFree(claimant, 0);
  }

  String owner() {
    return claimant.owner();
  }

  boolean isEvicted() {
    return evicted;
  }

  /** Returns zero if this share cannot be evicted, or already has been. */
  Duration stalledTime() {
    return client == null || evicted ? Duration.ZERO : client.stalledTime();
  }

  void evict() {
    evicted = true;
    accounts.wakeAll(this);
    if (client != null) {
      client.evict();
    }
  }
}
