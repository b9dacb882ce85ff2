package io.ottla.platform.memory;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Divides one {@link MemoryPool} among owners. Thread-safe. Its monitor guards all accounts, and is
 * not held while a client is called.
 *
 * <p>An owner's limit is a percentage of what the others leave, so it needs no list of owners, and
 * shrinks as the pool fills (A. K. Choudhury and E. L. Hahne, "Dynamic queue length thresholds for
 * shared-memory packet switches", 1998). Memory that is reserved directly from the pool counts as
 * held by others.
 *
 * <h2>Invariants</h2>
 *
 * <ol>
 *   <li>The pool's capacity is never exceeded.
 *   <li>A reservation succeeds if and only if its owner then holds at most its percentage of the
 *       memory that others do not hold. So {@code n} owners with {@code p} percent leave at least
 *       {@code (1 - p/100)^n} of the pool free.
 *   <li>A client is evicted only for a reservation that waits, and only after it has stalled for
 *       {@link #GRACE_PERIOD}. It belongs to the waiting owner, or to one that holds more.
 *       Unauthenticated clients evict only each other.
 *   <li>The clients of the largest owner are evicted first, and among those the slowest.
 *   <li>An owner that holds nothing has no account.
 * </ol>
 */
final class OwnerAccounts {
  static final Duration GRACE_PERIOD = Duration.ofSeconds(1);

  /** Keeps many waiting requests of one owner from examining all clients again and again. */
  private static final long SCAN_INTERVAL_NANOS = Duration.ofMillis(10).toNanos();

  private static final Comparator<Waiter> BY_SIZE =
      Comparator.comparingLong(Waiter::bytes)
          .thenComparingLong(waiter -> waiter.thread().threadId());

  private final MemoryPool pool;
  final Map<String, Account> accounts = new HashMap<>();

  /** Has no empty set. Changed only under the monitor, which a release avoids if none waits. */
  private final Map<Claimant, NavigableSet<Waiter>> waiters = new ConcurrentHashMap<>();

  private record Waiter(long bytes, Thread thread, @Nullable FairShare share) {}

  static final class Account {
    final Map<FairShare, Long> bytesByShare = new HashMap<>();
    long bytes;
    long nextScanNanos = System.nanoTime();
  }

  /** A snapshot of a share that holds memory. */
  private record Holder(FairShare share, long bytes, long ownerBytes) {}

  private record StalledHolder(Holder holder, Duration stalledTime) {}

  OwnerAccounts(MemoryPool pool) {
    this.pool = pool;
  }

  long capacityBytes() {
    return pool.limitBytes();
  }

  synchronized boolean tryReserve(FairShare share, Claimant claimant, long bytes) {
    long ownBytes = heldBy(claimant);
    if (!fits(claimant, ownBytes + bytes, pool.reservedBytes() - ownBytes)
        || !pool.tryReserve(bytes)) {
      return false;
    }
    add(share, bytes);
    return true;
  }

  /** Moves a share to another owner, unless its memory would exceed that owner's limit. */
  synchronized boolean tryTransfer(FairShare share, Claimant owner) {
    long bytes = heldBy(share);
    if (bytes == 0 || share.owner().equals(owner.owner())) {
      share.setClaimant(owner);
      return true;
    }
    long ownBytes = heldBy(owner) + bytes;
    if (!fits(owner, ownBytes, pool.reservedBytes() - ownBytes)) {
      return false;
    }
    remove(share, bytes);
    share.setClaimant(owner);
    add(share, bytes);
    wakeThoseThatFit();
    return true;
  }

  private void add(FairShare share, long bytes) {
    Account account = accounts.computeIfAbsent(share.owner(), _ -> new Account());
    account.bytes += bytes;
    account.bytesByShare.merge(share, bytes, Long::sum);
  }

  private boolean fits(Claimant claimant, long ownBytes, long otherBytes) {
    return ownBytes <= claimant.partOf(Math.max(0, capacityBytes() - otherBytes));
  }

  synchronized void release(FairShare share, long bytes) {
    remove(share, bytes);
    pool.release(bytes);
  }

  private void remove(FairShare share, long bytes) {
    Account account = accounts.get(share.owner());
    long remainingBytes = heldBy(share) - bytes;
    if (account == null || remainingBytes < 0) {
      throw new IllegalStateException("released more memory than was reserved");
    }
    account.bytesByShare.compute(share, (_, _) -> remainingBytes == 0 ? null : remainingBytes);
    account.bytes -= bytes;
    if (account.bytes == 0) {
      accounts.remove(share.owner());
    }
  }

  synchronized long heldBy(FairShare share) {
    Account account = accounts.get(share.owner());
    return account == null ? 0 : account.bytesByShare.getOrDefault(share, 0L);
  }

  private synchronized long heldBy(Claimant claimant) {
    Account account = accounts.get(claimant.owner());
    return account == null ? 0 : account.bytes;
  }

  synchronized long currentLimitOf(Claimant claimant) {
    long otherBytes = pool.reservedBytes() - heldBy(claimant);
    return claimant.partOf(Math.max(0, capacityBytes() - otherBytes));
  }

  /** Returns whether half of both the pool and the owner's limit would remain free. */
  synchronized boolean leavesHalfFree(Claimant claimant, long bytes) {
    return pool.leavesHalfFree(bytes) && leavesHalfOfLimitFree(claimant, bytes);
  }

  synchronized boolean leavesHalfOfLimitFree(Claimant claimant, long bytes) {
    long ownBytes = heldBy(claimant);
    return fits(claimant, 2 * (ownBytes + bytes), pool.reservedBytes() - ownBytes);
  }

  /**
   * Waits for a reservation, and evicts stalled clients meanwhile. It is woken when the reservation
   * fits, when its share is evicted, or when another client may have stalled for long enough.
   *
   * @param share null to reserve directly from the pool
   */
  boolean await(@Nullable FairShare share, Claimant claimant, long bytes, Duration timeout) {
    long startNanos = System.nanoTime();
    var waiter = new Waiter(bytes, Thread.currentThread(), share);
    setWaiting(claimant, waiter, true);
    try {
      while (!(share == null ? pool.tryReserve(bytes) : tryReserve(share, claimant, bytes))) {
        long remainingNanos = timeout.toNanos() - (System.nanoTime() - startNanos);
        if (remainingNanos <= 0
            || bytes > claimant.partOf(capacityBytes())
            || (share != null && share.isEvicted())
            || Thread.currentThread().isInterrupted()) {
          return false;
        }
        long untilStallNanos = evictIfDue(share, claimant, bytes);
        wakeThoseThatFit(); // A client that was called may have used up this thread's permit.
        LockSupport.parkNanos(Math.min(remainingNanos, untilStallNanos));
      }
      return true;
    } finally {
      setWaiting(claimant, waiter, false);
      wakeThoseThatFit();
    }
  }

  private synchronized void setWaiting(Claimant claimant, Waiter waiter, boolean isWaiting) {
    NavigableSet<Waiter> queue = waiters.computeIfAbsent(claimant, _ -> new TreeSet<>(BY_SIZE));
    if (isWaiting) {
      queue.add(waiter);
    } else if (queue.remove(waiter) && queue.isEmpty()) {
      waiters.remove(claimant);
    }
  }

  /** Wakes the smallest reservation of each claimant if it fits. That one then wakes the next. */
  void wakeThoseThatFit() {
    if (!waiters.isEmpty()) {
      synchronized (this) {
        waiters.forEach((claimant, queue) -> {
          if (heldBy(claimant) + queue.first().bytes() <= currentLimitOf(claimant)) {
            LockSupport.unpark(queue.first().thread());
          }
        });
      }
    }
  }

  /** Wakes the reservations of a share that has been evicted. */
  synchronized void wakeAll(FairShare share) {
    waiters.values().stream()
        .flatMap(Set::stream)
        .filter(waiter -> share.equals(waiter.share()))
        .forEach(waiter -> LockSupport.unpark(waiter.thread()));
  }

  /**
   * Calls {@link #evict}, unless that has just found too few for the same owner. Returns the
   * nanoseconds until another call can find more.
   */
  private long evictIfDue(@Nullable FairShare waiting, Claimant claimant, long bytes) {
    Account account;
    List<Holder> holders;
    synchronized (this) {
      account = accounts.get(claimant.owner());
      if (account != null && System.nanoTime() - account.nextScanNanos < 0) {
        return SCAN_INTERVAL_NANOS;
      }
      holders = evictableBy(claimant, heldBy(claimant));
    }
    long longestNanos =
        holders.stream()
            .mapToLong(holder -> holder.share().stalledTime().toNanos())
            .filter(nanos -> nanos < GRACE_PERIOD.toNanos())
            .max()
            .orElse(0);
    if (!evict(waiting, claimant, bytes) && account != null) {
      synchronized (this) {
        account.nextScanNanos = System.nanoTime() + SCAN_INTERVAL_NANOS;
      }
    }
    return Math.max(SCAN_INTERVAL_NANOS, GRACE_PERIOD.toNanos() - longestNanos);
  }

  /**
   * Evicts stalled clients until their memory would let the reservation succeed, or none is left.
   *
   * @param waiting the share that lacks the memory, which is never evicted; null for the pool
   *     itself
   * @return whether the reservation will fit once all evicted clients have released their memory
   */
  boolean evict(@Nullable FairShare waiting, Claimant claimant, long bytes) {
    long ownBytes;
    long otherBytes;
    List<Holder> holders;
    synchronized (this) {
      ownBytes = heldBy(claimant);
      otherBytes = pool.reservedBytes() - ownBytes;
      holders = evictableBy(claimant, ownBytes);
    }
    for (Holder holder : holders) {
      if (holder.share().isEvicted() && !holder.share().equals(waiting)) {
        boolean isOwn = holder.share().owner().equals(claimant.owner());
        ownBytes -= isOwn ? holder.bytes() : 0;
        otherBytes -= isOwn ? 0 : holder.bytes();
      }
    }
    for (Holder holder : stalledInOrder(holders)) {
      if (fits(claimant, ownBytes + bytes, otherBytes)) {
        break;
      }
      boolean isOwn = holder.share().owner().equals(claimant.owner());
      // The memory of others does not help an owner that is at its limit for an empty pool.
      if (!holder.share().equals(waiting) && (isOwn || fits(claimant, ownBytes + bytes, 0))) {
        holder.share().evict();
        ownBytes -= isOwn ? holder.bytes() : 0;
        otherBytes -= isOwn ? 0 : holder.bytes();
      }
    }
    return fits(claimant, ownBytes + bytes, otherBytes);
  }

  private List<Holder> evictableBy(Claimant claimant, long ownBytes) {
    boolean mayEvictOthers = !claimant.owner().equals(Claimant.UNAUTHENTICATED.owner());
    List<Holder> holders = new ArrayList<>();
    accounts.forEach((owner, account) -> {
      if (owner.equals(claimant.owner()) || (mayEvictOthers && account.bytes > ownBytes)) {
        account.bytesByShare.forEach(
            (share, bytes) -> holders.add(new Holder(share, bytes, account.bytes)));
      }
    });
    return holders;
  }

  private static List<Holder> stalledInOrder(List<Holder> holders) {
    return holders.stream()
        .map(holder -> new StalledHolder(holder, holder.share().stalledTime()))
        .filter(stalled -> stalled.stalledTime().compareTo(GRACE_PERIOD) >= 0)
        .sorted(
            Comparator.comparingLong((StalledHolder stalled) -> stalled.holder().ownerBytes())
                .thenComparing(StalledHolder::stalledTime)
                .reversed())
        .map(StalledHolder::holder)
        .toList();
  }
}
