package io.ottla.cluster.maintenance.scan;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Limits the duration of one {@link ScanPass}, and the part of it that each owner's filters may
 * use. Not thread-safe.
 *
 * <p>An owner's first evaluation is always allowed, so its queues make progress. The time of an
 * owner that exceeds its quota does not count against the pass, so the others keep theirs.
 *
 * <p>If all queues have one owner, it is limited only while an event holds conversion memory, for
 * which the owners of other topics may be waiting.
 */
final class PassQuota {
  private static final long PASS_NANOS = Duration.ofMillis(50).toNanos();
  private static final long OWNER_NANOS = PASS_NANOS / 2;

  /** Added to each owner's quota for every event, so that a backlog alone does not exceed it. */
  private static final long OWNER_NANOS_PER_EVENT = 100_000;

  private final LongSupplier nanoClock;
  private final boolean limitsOwners;
  private final Map<Long, OwnerUsage> usageByOwner = new HashMap<>();
  private long deadlineNanos;
  private long eventCount;
  private boolean eventHoldsMemory;

  private long eventStartNanos;
  private boolean isOnlyOwnerExceeded;

  private static final class OwnerUsage {
    long nanos;
    boolean isExceeded;
  }

  /**
   * Starts the time of a pass.
   *
   * @param limitsOwners false if all queues of the partition have the same owner
   */
  PassQuota(LongSupplier nanoClock, boolean limitsOwners) {
    this.nanoClock = nanoClock;
    this.limitsOwners = limitsOwners;
    this.deadlineNanos = nowNanos() + PASS_NANOS;
  }

  long nowNanos() {
    return nanoClock.getAsLong();
  }

  boolean hasExpired() {
    return nowNanos() - deadlineNanos > 0;
  }

  /** Must precede the evaluations for an event. */
  void startEvent(boolean holdsMemory) {
    eventHoldsMemory = holdsMemory;
    if (holdsMemory) {
      eventStartNanos = nowNanos();
    }
  }

  void countEvent() {
    eventCount++;
  }

  /** Returns whether an owner's filters must not be evaluated again in this pass. */
  boolean isExceeded(long owner) {
    OwnerUsage usage = usageByOwner.get(owner);
    return isOnlyOwnerExceeded || (usage != null && usage.isExceeded);
  }

  /** Charges an owner for an evaluation that has just ended. */
  void charge(long owner, long startNanos) {
    if (!limitsOwners) {
      if (eventHoldsMemory && nowNanos() - eventStartNanos > PASS_NANOS) {
        isOnlyOwnerExceeded = true;
      }
      return;
    }
    OwnerUsage usage = usageByOwner.computeIfAbsent(owner, _ -> new OwnerUsage());
    usage.nanos += nowNanos() - startNanos;
    if (usage.nanos > OWNER_NANOS + eventCount * OWNER_NANOS_PER_EVENT) {
      usage.isExceeded = true;
      deadlineNanos += usage.nanos;
    }
  }
}
