package io.ottla.platform.memory;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Divides the connection limit of one protocol among owners. A connection, or a further request on
 * an HTTP/2 connection, has one slot. Thread-safe, and never waits for a client; the monitor guards
 * all slots, and is not held while a client is evicted.
 *
 * <h2>Invariants</h2>
 *
 * <ol>
 *   <li>An owner gets a slot only within its percentage of the slots that other owners leave, which
 *       is at least one. The last eighth of all slots is reserved for clients that have yet to
 *       authenticate, but owners with fewer than {@link #FEW_SLOTS} may use half of that.
 *   <li>Once that half is in use too, such an owner takes a slot from the largest owner, if that
 *       has more than twice as many. The victim cannot take a reserved slot back, so reconnecting
 *       evicts no more. An end user with as few slots takes one from other end users likewise. The
 *       slot that has been idle longest is evicted, or else the oldest, but never an owner's only
 *       slot while it is in use.
 *   <li>{@link Claimant#UNAUTHENTICATED} evicts only its own oldest slot, and loses none to this or
 *       the previous rule within {@link #GRACE_PERIOD}.
 *   <li>Unassigned slots may use what is free. Once seven eighths of all slots are in use, {@link
 *       #evictExcess} reduces them to a quarter of what the owners leave, oldest first.
 * </ol>
 */
public final class ConnectionSlots {
  /** The time that a new client has to authenticate. */
  public static final Duration GRACE_PERIOD = Duration.ofSeconds(1);

  /** The number of slots that an owner needs to run a client, and for which it may evict. */
  static final int FEW_SLOTS = 8;

  /** The smallest capacity of which every percentage is at least one slot. */
  private static final int MIN_CAPACITY = 4;

  private static final int RESERVE_DIVISOR = 8;

  private final int capacity;
  private final LongSupplier nanoTime;

  // Each set is in the order of insertion. The maps contain no empty set.
  private final Set<Slot> unassigned = new LinkedHashSet<>();
  private final Map<String, Set<Slot>> byOwner = new HashMap<>();
  private final Map<String, Set<Slot>> byEndUser = new HashMap<>();
  private int assignedCount;

  /** The slots that were evicted from an authenticated owner, and have not been released yet. */
  private int closingCount;

  /** The same for {@link Claimant#UNAUTHENTICATED}. */
  private int closingUnauthenticatedCount;

  private volatile int count;

  /** Creates the given number of slots, which must be at least 1. */
  public ConnectionSlots(int capacity, LongSupplier nanoTime) {
    this.capacity = capacity;
    this.nanoTime = nanoTime;
  }

  /** One client's slot. Compared by identity. */
  public final class Slot {
    private final EvictableClient client;
    private long startNanos = nanoTime.getAsLong();

    /** Null while the slot is unassigned. Retained after an eviction. */
    private volatile @Nullable Claimant owner;

    /** Whether the slot has been evicted or released, and so belongs to no set. */
    private boolean hasEnded;

    private Slot(EvictableClient client) {
      this.client = client;
    }

    /**
     * Charges the slot to an owner, which may evict another client.
     *
     * @return false, without a change, if the owner has too many slots
     */
    public boolean tryAssignTo(Claimant claimant) {
      if (claimant.equals(owner)) {
        return true;
      }
      Optional<Slot> victim;
      synchronized (ConnectionSlots.this) {
        if (hasEnded) {
          return true; // the client is being disconnected
        }
        boolean fits = fits(claimant, owner);
        victim = fits ? Optional.empty() : findVictim(claimant, this);
        if (!fits && victim.isEmpty()) {
          return false;
        }
        victim.ifPresent(Slot::markEvicted);
        unlink();
        link(claimant);
      }
      victim.ifPresent(evicted -> evicted.client.evict());
      return true;
    }

    /** Returns whether the slot is charged to nobody. */
    public boolean isUnassigned() {
      return owner == null;
    }

    /**
     * Makes the slot of an end user unassigned again. All end users share one account, which their
     * idle connections would otherwise fill.
     */
    public void onRequestEnd() {
      Claimant current = owner;
      if (current == null || current.endUser().isEmpty()) {
        return;
      }
      synchronized (ConnectionSlots.this) {
        if (!hasEnded) {
          unlink();
          owner = null;
          startNanos = nanoTime.getAsLong();
          unassigned.add(this);
        }
      }
    }

    /** Frees the slot. Must be called exactly once, also after an eviction. */
    public void release() {
      synchronized (ConnectionSlots.this) {
        if (!hasEnded) {
          unlink();
        } else {
          addToClosingCount(-1);
        }
        hasEnded = true;
        count = count - 1;
      }
    }

    private boolean isAuthenticated() {
      return owner != null && !Claimant.UNAUTHENTICATED.equals(owner);
    }

    private boolean isPastGracePeriod() {
      return nanoTime.getAsLong() - startNanos >= GRACE_PERIOD.toNanos();
    }

    private void markEvicted() {
      unlink();
      hasEnded = true;
      addToClosingCount(1);
    }

    private void addToClosingCount(int delta) {
      if (isAuthenticated()) {
        closingCount += delta;
      } else if (owner != null) {
        closingUnauthenticatedCount += delta;
      }
    }

    private void link(Claimant claimant) {
      owner = claimant;
      assignedCount++;
      addTo(byOwner, claimant.owner());
      claimant.endUser().ifPresent(user -> addTo(byEndUser, user));
    }

    private void unlink() {
      Claimant current = owner;
      if (current == null) {
        unassigned.remove(this);
        return;
      }
      assignedCount--;
      removeFrom(byOwner, current.owner());
      current.endUser().ifPresent(user -> removeFrom(byEndUser, user));
    }

    private void addTo(Map<String, Set<Slot>> accounts, String key) {
      accounts.computeIfAbsent(key, _ -> new LinkedHashSet<>()).add(this);
    }

    private void removeFrom(Map<String, Set<Slot>> accounts, String key) {
      accounts.computeIfPresent(
          key, (_, slots) -> slots.remove(this) && slots.isEmpty() ? null : slots);
    }
  }

  /**
   * Returns an unassigned slot, even if {@link #isFull}. The caller must limit their number.
   *
   * @param client reports as its stalled time how long it has had no request
   */
  public synchronized Slot acquire(EvictableClient client) {
    Slot slot = new Slot(client);
    unassigned.add(slot);
    count = count + 1;
    return slot;
  }

  /**
   * Returns a slot of an owner, or null if it has too many or none is left. May evict a client.
   *
   * @param client as for {@link #acquire}
   */
  public @Nullable Slot tryAcquire(Claimant claimant, EvictableClient client) {
    Slot slot = new Slot(client);
    Optional<Slot> victim = Optional.empty();
    synchronized (this) {
      boolean fits = fits(claimant, null);
      if (!fits || isFull()) {
        victim =
            fits && !claimant.equals(Claimant.UNAUTHENTICATED)
                ? unassigned.stream().findFirst()
                : findVictim(claimant, slot);
        if (victim.isEmpty()) {
          return null;
        }
        victim.get().markEvicted();
      }
      slot.link(claimant);
      count = count + 1;
    }
    victim.ifPresent(evicted -> evicted.client.evict());
    return slot;
  }

  /**
   * Returns whether the first invariant allows another slot.
   *
   * @param previous the owner that gives the slot up, if any
   */
  private boolean fits(Claimant claimant, @Nullable Claimant previous) {
    if (previous != null && previous.owner().equals(claimant.owner())) {
      return true;
    }
    if (!isWithinShare(claimant, previous)) {
      return false;
    }
    if (claimant.equals(Claimant.UNAUTHENTICATED) || claimant.equals(Claimant.UNRESTRICTED)) {
      return true;
    }
    int usableReserve = slotsOf(claimant).size() < FEW_SLOTS ? reserve() / 2 : 0;
    return assignedWithout(previous) < unreserved() + usableReserve;
  }

  private boolean isWithinShare(Claimant claimant, @Nullable Claimant previous) {
    int own = slotsOf(claimant).size();
    int left = Math.max(MIN_CAPACITY, capacity) - (assignedWithout(previous) - own);
    return own < Math.max(1, claimant.partOf(Math.max(0, left)));
  }

  private int assignedWithout(@Nullable Claimant previous) {
    return assignedCount - (previous == null ? 0 : 1);
  }

  private int reserve() {
    return capacity / RESERVE_DIVISOR;
  }

  private int unreserved() {
    return capacity - reserve();
  }

  private Set<Slot> slotsOf(Claimant claimant) {
    return byOwner.getOrDefault(claimant.owner(), Set.of());
  }

  /** Returns the slot that the second or third invariant allows to evict for another one. */
  private Optional<Slot> findVictim(Claimant claimant, Slot waiting) {
    Set<Slot> unauthenticated = slotsOf(Claimant.UNAUTHENTICATED);
    if (claimant.equals(Claimant.UNAUTHENTICATED)) {
      // Beyond the capacity, earlier victims have not closed yet.
      return count > capacity ? Optional.empty() : oldestPastGracePeriod(unauthenticated);
    }
    Optional<Slot> ofEndUser =
        claimant
            .endUser()
            .map(user -> byEndUser.getOrDefault(user, Set.of()).size())
            .flatMap(held -> findVictim(byEndUser, held, waiting));
    return ofEndUser.isPresent() || !isWithinShare(claimant, waiting.owner)
        ? ofEndUser
        : findVictim(byOwner, slotsOf(claimant).size(), waiting);
  }

  private Optional<Slot> findVictim(Map<String, Set<Slot>> accounts, int held, Slot waiting) {
    if (held >= FEW_SLOTS) {
      return Optional.empty();
    }
    return accounts.values().stream()
        .filter(slots -> slots.size() > 2 * held)
        .sorted(Comparator.comparingInt(slots -> -slots.size()))
        .flatMap(slots -> findVictimIn(slots).stream())
        .filter(slot -> !slot.equals(waiting))
        .findFirst();
  }

  private Optional<Slot> findVictimIn(Set<Slot> slots) {
    Slot oldest = slots.iterator().next();
    if (!oldest.isAuthenticated()) {
      boolean isReserve = assignedCount - slots.size() >= unreserved();
      return isReserve ? Optional.empty() : oldestPastGracePeriod(slots);
    }
    Slot longestIdle = null;
    Duration longest = Duration.ZERO;
    for (Slot slot : slots) {
      Duration idleTime = slot.client.stalledTime();
      if (idleTime.compareTo(longest) > 0) {
        longestIdle = slot;
        longest = idleTime;
      }
    }
    // A running request can delay the release of its slot, and must not use up the reserve.
    boolean mayEvictBusy = slots.size() > 1 && closingCount <= reserve() / 4;
    return Optional.ofNullable(longestIdle == null && mayEvictBusy ? oldest : longestIdle);
  }

  private Optional<Slot> oldestPastGracePeriod(Set<Slot> slots) {
    // A stream that was reset keeps its slot for as long as its write to a stalled socket blocks.
    if (closingUnauthenticatedCount > reserve() / 8) {
      return Optional.empty();
    }
    return slots.stream().findFirst().filter(Slot::isPastGracePeriod);
  }

  /** Returns the number of slots that have not been released. */
  public int count() {
    return count;
  }

  /** Returns whether the capacity is used up. */
  public boolean isFull() {
    return count >= capacity;
  }

  /** Returns whether {@link #evictExcess} should be called. */
  public boolean isScarce() {
    return count >= unreserved();
  }

  /** Evicts the oldest unassigned slot, however young it is. Returns whether there was one. */
  public boolean evictOldestUnassigned() {
    List<Slot> evicted;
    synchronized (this) {
      evicted = markEvicted(unassigned.stream().limit(1));
    }
    evicted.forEach(slot -> slot.client.evict());
    return !evicted.isEmpty();
  }

  /** Enforces the fourth invariant. Returns whether a later call may have to evict more. */
  public boolean evictExcess() {
    List<Slot> evicted;
    boolean mayEvictMore;
    synchronized (this) {
      if (!isScarce()) {
        return false;
      }
      long allowed = Claimant.UNAUTHENTICATED.partOf(Math.max(0, capacity - assignedCount));
      long excess = Math.max(0, unassigned.size() - allowed);
      evicted = markEvicted(unassigned.stream().limit(excess).takeWhile(Slot::isPastGracePeriod));
      mayEvictMore = !unassigned.isEmpty();
    }
    evicted.forEach(slot -> slot.client.evict());
    return mayEvictMore;
  }

  private static List<Slot> markEvicted(Stream<Slot> victims) {
    List<Slot> slots = victims.toList();
    slots.forEach(Slot::markEvicted);
    return slots;
  }
}
