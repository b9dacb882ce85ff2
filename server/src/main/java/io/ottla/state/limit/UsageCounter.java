package io.ottla.state.limit;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Counts the usage of one kind of state in one replica, by holder. Thread-safe.
 *
 * <p>The counts decide which commands are rejected, so they must be a function of the replicated
 * state: a replica that restores a checkpoint must arrive at the same counts as one that applied
 * every entry.
 */
public final class UsageCounter {
  private final StateKind kind;

  // Guarded by this. No holder has a usage of 0.
  private final Map<String, Long> byHolder = new HashMap<>();
  private long used;

  public UsageCounter(StateKind kind) {
    this.kind = kind;
  }

  /** Adjusts a holder's usage, without checking the limit. A negative amount releases space. */
  public synchronized void add(String holder, long amount) {
    long held = heldBy(holder) + amount;
    if (held == 0) {
      byHolder.remove(holder);
    } else {
      byHolder.put(holder, held);
    }
    used += amount;
  }

  /** Returns the usage of all holders. */
  public synchronized long used() {
    return used;
  }

  /** Returns the usage of one holder. */
  public synchronized long heldBy(String holder) {
    return byHolder.getOrDefault(holder, 0L);
  }

  /** Returns the holder to evict from: the largest, or of several the first by name. */
  public synchronized Optional<String> largestHolder() {
    return byHolder.entrySet().stream().min(UsageReport.LARGEST_FIRST).map(Map.Entry::getKey);
  }

  /** Checks whether a holder may grow by an amount; see {@link StateLimits#check}. */
  public synchronized Optional<LimitExceeded> check(
      StateLimits limits, String holder, long requested) {
    return limits.check(kind, holder, heldBy(holder), used, requested);
  }

  /** Like {@link #check}, but according to {@link FairShare#availableWithReserve}. */
  public synchronized Optional<LimitExceeded> checkWithReserve(
      StateLimits limits, String holder, long requested, int maxHolders) {
    long held = heldBy(holder);
    long limit = limits.of(kind);
    return requested <= FairShare.availableWithReserve(held, used, limit, maxHolders)
        ? Optional.empty()
        : Optional.of(new LimitExceeded(kind, holder, held, used, requested, limit));
  }

  /** Adds the usage of all holders to a report. */
  public synchronized void reportTo(UsageReport report) {
    byHolder.forEach((holder, held) -> report.add(kind, holder, held));
  }
}
