package io.ottla.http.server;

import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.EvictableClient;
import io.ottla.platform.memory.FairShare;
import io.ottla.platform.memory.MemoryPool;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Divides the connection limit among owners. A connection, or a further request on an HTTP/2
 * connection, has one slot. It is unauthenticated until it is assigned to an owner. Thread-safe;
 * the monitor guards all slots, and is not held while a client is evicted.
 *
 * <h2>Invariants</h2>
 *
 * <ol>
 *   <li>An owner gets at most its percentage of the slots that other owners leave.
 *   <li>Unauthenticated clients may use free slots, because every client begins as one. Once seven
 *       eighths of all slots are in use, they are reduced to their percentage of what the owners
 *       leave. The oldest are evicted first, and none within {@link #GRACE_PERIOD}.
 * </ol>
 */
final class ConnectionSlots implements AutoCloseable {
  /** The time that a new client has to authenticate. */
  static final Duration GRACE_PERIOD = Duration.ofSeconds(1);

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);

  /** The smallest capacity of which every percentage is at least one slot. */
  private static final int MIN_CAPACITY = 4;

  private final int capacity;
  private final LongSupplier nanoTime;

  /** Counts the slots that have an owner, as one byte each. */
  private final MemoryPool owned;

  /** In the order of their acquisition. */
  private final Set<Slot> unauthenticated = new LinkedHashSet<>();

  private final RecurringTask evictionTask =
      RecurringTask.onDemand(
          "connection-eviction", CHECK_INTERVAL, () -> RecurringTask.repeatIf(evictExcess()));
  private volatile int count;

  /** Creates slots that are evicted only by calls of {@link #evictExcess}. */
  ConnectionSlots(int capacity, LongSupplier nanoTime) {
    this.capacity = capacity;
    this.nanoTime = nanoTime;
    this.owned = new MemoryPool(Math.max(MIN_CAPACITY, capacity));
  }

  /** Creates slots, and starts the thread that evicts. */
  static ConnectionSlots start(int capacity, LongSupplier nanoTime) {
    ConnectionSlots slots = new ConnectionSlots(capacity, nanoTime);
    slots.evictionTask.start(Thread.ofVirtual());
    return slots;
  }

  /** One client's slot. Compared by identity. */
  final class Slot {
    private final Runnable evict;
    private volatile long startNanos = nanoTime.getAsLong();
    private volatile @Nullable FairShare share;
    private boolean released;

    private Slot(Runnable evict) {
      this.evict = evict;
    }

    /**
     * Charges the slot to an owner. Called by one thread at a time, and may wait for an eviction.
     *
     * @param owner may also be the unauthenticated clients, which limits the slot at once
     * @return false, without a change, if the owner has too many slots
     */
    boolean tryAssignTo(Claimant owner) {
      FairShare current = share;
      if (current == null) {
        return tryAssignFirstTo(owner);
      }
      if (current.claimant().equals(owner)) {
        return true;
      }
      synchronized (ConnectionSlots.this) {
        return released || current.tryAssignTo(owner);
      }
    }

    private boolean tryAssignFirstTo(Claimant owner) {
      FairShare first = owned.shareOf(owner, EvictableClient.of(this::unauthenticatedTime, evict));
      if (!first.reserveByEvicting(1, GRACE_PERIOD)) {
        return false;
      }
      synchronized (ConnectionSlots.this) {
        if (released) {
          first.release(1);
        } else {
          share = first;
          unauthenticated.remove(this);
        }
      }
      return true;
    }

    private Duration unauthenticatedTime() {
      FairShare current = share;
      return current != null && current.claimant().equals(Claimant.UNAUTHENTICATED)
          ? Duration.ofNanos(nanoTime.getAsLong() - startNanos)
          : Duration.ZERO;
    }

    /**
     * Makes the slot of an end user unauthenticated again. All end users share one account, which
     * the idle connections of a single one would otherwise fill.
     */
    void onRequestEnd() {
      FairShare current = share;
      if (current == null || current.claimant().endUser().isEmpty()) {
        return;
      }
      synchronized (ConnectionSlots.this) {
        if (!released) {
          current.release(1);
          share = null;
          startNanos = nanoTime.getAsLong();
          unauthenticated.add(this);
        }
      }
      wakeUpIfScarce();
    }

    /** Frees the slot. Must be called exactly once, also after an eviction. */
    void release() {
      synchronized (ConnectionSlots.this) {
        released = true;
        count = count - 1;
        unauthenticated.remove(this);
        FairShare current = share;
        if (current != null) {
          current.release(1);
        }
      }
    }
  }

  /**
   * Returns an unauthenticated slot, even if {@link #isFull}.
   *
   * @param evict disconnects the client; must not block
   */
  Slot acquire(Runnable evict) {
    Slot slot;
    synchronized (this) {
      slot = new Slot(evict);
      unauthenticated.add(slot);
      count = count + 1;
    }
    wakeUpIfScarce();
    return slot;
  }

  private void wakeUpIfScarce() {
    if (isScarce()) {
      evictionTask.wakeUp();
    }
  }

  int count() {
    return count;
  }

  boolean isFull() {
    return count >= capacity;
  }

  private boolean isScarce() {
    return count >= capacity - capacity / 8;
  }

  /** Enforces the second invariant. Returns whether a later call may have to evict more. */
  boolean evictExcess() {
    List<Slot> evicted = new ArrayList<>();
    boolean mayEvictMore;
    synchronized (this) {
      if (!isScarce()) {
        return false;
      }
      long allowed = Claimant.UNAUTHENTICATED.partOf(Math.max(0, capacity - owned.reservedBytes()));
      long nowNanos = nanoTime.getAsLong();
      for (Slot slot : unauthenticated) {
        if (unauthenticated.size() - evicted.size() <= allowed
            || nowNanos - slot.startNanos < GRACE_PERIOD.toNanos()) {
          break;
        }
        evicted.add(slot);
      }
      mayEvictMore = !unauthenticated.isEmpty();
    }
    evicted.forEach(slot -> slot.evict.run());
    return mayEvictMore;
  }

  @Override
  public void close() {
    evictionTask.close();
  }
}
