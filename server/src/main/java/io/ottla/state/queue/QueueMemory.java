package io.ottla.state.queue;

import io.ottla.state.limit.FairShare;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.UsageCounter;
import io.ottla.state.queue.QueueState.Eviction;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Keeps the queue states of one replica within the limit on {@link StateKind#QUEUE_STATE}. Guarded
 * by the lock of the {@link QueueTable}.
 *
 * <p>A failure cannot be rejected, and must not stop other deliveries. So state is evicted at the
 * limit: first the failure reasons of all queues, and then other state of the queue that uses the
 * most. A queue that uses no more than an equal share of what leases leave therefore loses no
 * event, whatever the others do. Only leases are limited in advance, since they end without help.
 */
final class QueueMemory {
  /** The limit divided by this value is shared out for leases. */
  private static final int LEASE_DIVISOR = 3;

  /** The limit divided by this value may be used before retry times are rounded. */
  private static final int EXACT_DIVISOR = 4;

  private static final EnumSet<Eviction> REASONS =
      EnumSet.of(Eviction.DEAD_LETTER_REASONS, Eviction.RECENT_FAILURES);

  final UsageCounter usage = new UsageCounter(StateKind.QUEUE_STATE);
  private final SortedMap<QueueKey, QueueState> states;
  private final LongSupplier clockMs;
  private long leasedRanges;

  /** The limit in effect. It is checkpointed. */
  long limitBytes;

  QueueMemory(SortedMap<QueueKey, QueueState> states, LongSupplier clockMs) {
    this.clockMs = clockMs;
    this.states = states;
  }

  /** Sets the limit. A lower limit takes effect as the state shrinks, so it evicts nothing. */
  void setLimit(long newLimitBytes) {
    long withHeadroom = usage.used() + usage.used() / 2;
    limitBytes = Math.max(newLimitBytes, Math.min(limitBytes, withHeadroom));
  }

  /** Counts a state that was added or modified. */
  void charge(QueueKey key, QueueState state) {
    usage.add(holder(key), state.heapBytes());
    leasedRanges += state.leased.size();
  }

  /** Stops counting a state that is about to be modified or removed. */
  void release(QueueKey key, QueueState state) {
    usage.add(holder(key), -state.heapBytes());
    leasedRanges -= state.leased.size();
  }

  private static String holder(QueueKey key) {
    return Long.toString(key.sourceId());
  }

  /**
   * Returns how many ranges a state may lease: its guaranteed number, or more if there is space.
   */
  long maxLeasedRanges(QueueState state) {
    long held = state.leased.size();
    return Math.max(
        guaranteedLeasedRanges(),
        held + FairShare.available(held, leasedRanges, sharedLeasedRanges()));
  }

  private long sharedLeasedRanges() {
    return limitBytes / LEASE_DIVISOR / LeasedRangeSet.RANGE_BYTES;
  }

  private long guaranteedLeasedRanges() {
    return Math.max(1, sharedLeasedRanges() / states.size());
  }

  boolean roundsRetryTimes(QueueState state) {
    long exactBytes = limitBytes / EXACT_DIVISOR;
    return usage.used() > exactBytes && state.retrying.heapBytes() > exactBytes / states.size();
  }

  /** Returns how much state can be added without affecting any queue. May be negative. */
  long spareBytes() {
    return limitBytes / EXACT_DIVISOR - usage.used();
  }

  /** Evicts state until the limit is met, or only guaranteed leases are left. */
  void enforceLimit() {
    boolean hasEvicted = true;
    while (hasEvicted && usage.used() > limitBytes) {
      hasEvicted = evictLeastValuable();
    }
  }

  private boolean evictLeastValuable() {
    SortedMap<Long, List<QueueKey>> bySource = new TreeMap<>();
    states.forEach(
        (key, state) -> {
          if (state.heapBytes() > 0) {
            bySource.computeIfAbsent(key.sourceId(), _ -> new ArrayList<>()).add(key);
          }
        });
    List<List<QueueKey>> queues = new ArrayList<>(bySource.values());
    queues.sort(Comparator.comparingLong(this::evictableBytes).reversed());
    for (List<QueueKey> queue : queues) {
      if (evictFrom(queue, REASONS)) {
        return true;
      }
    }
    return evictFrom(queues.getFirst(), EnumSet.complementOf(REASONS));
  }

  /**
   * Returns how many leased ranges of a state are exempt from eviction. Revoking a lease repeats
   * its job, so none is revoked unless leases exceed their share, as partial acknowledgements can
   * cause.
   */
  private long irrevocableRanges() {
    return leasedRanges <= sharedLeasedRanges() ? Long.MAX_VALUE : guaranteedLeasedRanges();
  }

  private long evictableBytes(List<QueueKey> partitions) {
    long bytes = 0;
    for (QueueKey key : partitions) {
      QueueState state = states.get(key);
      long irrevocable = Math.min(state.leased.size(), irrevocableRanges());
      bytes += state.heapBytes() - irrevocable * LeasedRangeSet.RANGE_BYTES;
    }
    return bytes;
  }

  private boolean evictFrom(List<QueueKey> partitions, EnumSet<Eviction> types) {
    long maxLeasedRanges = irrevocableRanges();
    partitions.sort(Comparator.comparingLong(key -> -states.get(key).heapBytes()));
    for (Eviction type : types) {
      for (QueueKey key : partitions) {
        QueueState state = states.get(key);
        release(key, state);
        boolean hasEvicted = state.evict(type, maxLeasedRanges, clockMs.getAsLong());
        charge(key, state);
        if (hasEvicted) {
          return true;
        }
      }
    }
    return false;
  }
}
