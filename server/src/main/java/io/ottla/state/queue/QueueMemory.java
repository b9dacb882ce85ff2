package io.ottla.state.queue;

import io.ottla.state.limit.FairShare;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.UsageCounter;
import io.ottla.state.queue.QueueState.Eviction;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Keeps the queue states of one replica within the limit on {@link StateKind#QUEUE_STATE}. Guarded
 * by the lock of the {@link QueueTable}.
 *
 * <p>A failure cannot be rejected, and must not stop other deliveries. So state is evicted at the
 * limit: first the job histories and failure reasons of all queues, and then other state of the
 * largest queue of the largest owner. An owner that uses no more than an equal share of what leases
 * and scans leave therefore loses no event, however many queues the others create. Leases are
 * limited in advance, since they end without help. So are the events that scans admit, since the
 * others can wait in the log.
 */
final class QueueMemory {
  /** The limit divided by this value is shared out for leases. */
  private static final int LEASE_DIVISOR = 3;

  /** The limit divided by this value may be used before retry times are rounded. */
  private static final int EXACT_DIVISOR = 4;

  /** The percentage of the limit that scanned queues share by dynamic thresholds. */
  private static final int SHARED_SCAN_PERCENT = 40;

  /** The percentage of the limit of which each scanned queue is guaranteed an equal share. */
  private static final int GUARANTEED_SCAN_PERCENT = 10;

  /** The bounds on the admitted events of a queue that already has one ready for its workers. */
  private static final int MIN_READ_AHEAD = 32;

  private static final int MAX_READ_AHEAD = 10_000;

  /** Each eviction affects one more queue for this many scanned states, to amortize its search. */
  private static final int STATES_PER_EVICTION = 200;

  /**
   * The percentage of the limit that job changes may take from the scanned queues' shared space.
   */
  private static final int CHANGE_PERCENT = 25;

  /**
   * Each owner may use an equal share of this percentage for job changes, however much scans use.
   */
  private static final int GUARANTEED_CHANGE_PERCENT = 10;

  /** The most that one job change adds: a page in each of three sets. */
  private static final int MAX_CHANGE_BYTES = 800;

  /** The percentage of the limit above which job changes that need memory are rejected. */
  private static final int NEARLY_FULL_PERCENT = 90;

  /** The percentage of the limit that job histories share. */
  private static final int HISTORY_PERCENT = 20;

  private static final EnumSet<Eviction> REASONS =
      EnumSet.range(Eviction.JOB_HISTORY, Eviction.RECENT_FAILURES);

  final UsageCounter usage = new UsageCounter(StateKind.QUEUE_STATE);
  private final SortedMap<QueueKey, QueueState> states;
  private final LongSupplier clockMs;
  private final Map<Long, Integer> stateCountByOwner = new HashMap<>();
  private final Map<Long, Long> changeBytesByOwner = new HashMap<>();
  private long changeBytes;
  private long historyBytes;
  private long leasedRanges;
  private long scannedStates;
  private long reservedScanBytes;
  private long unevictableScanBytes;

  /** The limit in effect. It is checkpointed. */
  long limitBytes;

  /** See {@link QueueTable#takeLossFlag}. Not checkpointed. */
  boolean lossFlag;

  QueueMemory(SortedMap<QueueKey, QueueState> states, LongSupplier clockMs) {
    this.clockMs = clockMs;
    this.states = states;
  }

  /** Sets the limit. A lower limit takes effect as the state shrinks, so it evicts nothing. */
  void setLimit(long newLimitBytes) {
    long withHeadroom = usage.used() + usage.used() / 2;
    limitBytes = Math.max(newLimitBytes, Math.min(limitBytes, withHeadroom));
  }

  /** Adds a state, whose key must be absent. */
  void add(QueueKey key, QueueState state) {
    states.put(key, state);
    stateCountByOwner.merge(state.owner, 1, Integer::sum);
    charge(key, state);
  }

  /** Removes a state, if it is present. */
  void remove(QueueKey key) {
    QueueState state = states.remove(key);
    if (state != null) {
      stateCountByOwner.computeIfPresent(state.owner, (_, count) -> count == 1 ? null : count - 1);
      release(key, state);
    }
  }

  /** Divides an amount equally among the owners, and then among the states of this one's owner. */
  private long equalShare(QueueState state, long amount) {
    return amount / stateCountByOwner.size() / stateCountByOwner.get(state.owner);
  }

  /** Counts a state that was added or modified. */
  void charge(QueueKey key, QueueState state) {
    usage.add(holder(key), state.heapBytes());
    leasedRanges += state.leased.size();
    countScan(state, 1);
    countJobs(state, 1);
    lossFlag |= state.lastLossMs == clockMs.getAsLong();
  }

  /** Stops counting a state that is about to be modified or removed. */
  void release(QueueKey key, QueueState state) {
    usage.add(holder(key), -state.heapBytes());
    leasedRanges -= state.leased.size();
    countScan(state, -1);
    countJobs(state, -1);
  }

  private void countJobs(QueueState state, int sign) {
    historyBytes += sign * state.history.heapBytes();
    long bytes = sign * state.changeBytes();
    if (bytes != 0) {
      changeBytes += bytes;
      reservedScanBytes += bytes;
      changeBytesByOwner.merge(state.owner, bytes, (a, b) -> a + b == 0 ? null : a + b);
    }
  }

  /**
   * Returns why a state has no memory for another job change, or empty if it has. Near the limit,
   * only a state within its equal share may displace other state.
   */
  Optional<LimitExceeded> checkChange(QueueKey key, QueueState state) {
    return checkChange(key, state, 0);
  }

  private Optional<LimitExceeded> checkChange(QueueKey key, QueueState state, long spareBytes) {
    long held = changeBytesByOwner.getOrDefault(state.owner, 0L);
    long limit = percentOfLimit(CHANGE_PERCENT);
    if (held > percentOfLimit(GUARANTEED_CHANGE_PERCENT) / stateCountByOwner.size()) {
      limit = Math.clamp(changeBytes + freeScanBytes(), 0, limit);
    }
    if (FairShare.available(held, changeBytes, limit) < MAX_CHANGE_BYTES + spareBytes) {
      return Optional.of(
          new LimitExceeded(
              StateKind.QUEUE_STATE, holder(key), held, changeBytes, MAX_CHANGE_BYTES, limit));
    }
    boolean isNearlyFull = usage.used() - historyBytes > percentOfLimit(NEARLY_FULL_PERCENT);
    long untriedBytes = state.untried.heapBytes();
    return isNearlyFull && untriedBytes > equalShare(state, percentOfLimit(CHANGE_PERCENT))
        ? Optional.of(
            new LimitExceeded(
                StateKind.QUEUE_STATE,
                holder(key),
                untriedBytes,
                usage.used(),
                MAX_CHANGE_BYTES,
                limitBytes))
        : Optional.empty();
  }

  /**
   * Returns whether a state's owner would keep half of its memory for changes after another one.
   */
  boolean leavesHalfForChanges(QueueKey key, QueueState state) {
    return checkChange(key, state, changeBytesByOwner.getOrDefault(state.owner, 0L)).isEmpty();
  }

  /**
   * Returns why a state from a backup does not fit without evicting events, or empty if it does.
   */
  Optional<LimitExceeded> checkRestore(QueueKey key, long heapBytes) {
    long usedBytes = usage.used() - historyBytes;
    return heapBytes == 0 || usedBytes + heapBytes <= limitBytes
        ? Optional.empty()
        : Optional.of(
            new LimitExceeded(
                StateKind.QUEUE_STATE, holder(key), 0, usedBytes, heapBytes, limitBytes));
  }

  /** Returns how large a state's history may become: an equal share, or more if there is space. */
  long maxHistoryBytes(QueueState state) {
    long held = state.history.heapBytes();
    long shared = percentOfLimit(HISTORY_PERCENT);
    long allowed = equalShare(state, shared);
    if (historyBytes <= shared) {
      allowed = Math.max(allowed, held + FairShare.available(held, historyBytes, shared));
    }
    return Math.min(allowed, held + Math.max(0, limitBytes - usage.used()));
  }

  private void countScan(QueueState state, int sign) {
    if (state.scan != null) {
      scannedStates += sign;
      reservedScanBytes += sign * state.scan.reservedBytes();
      unevictableScanBytes += sign * state.scan.unevictableBytes();
    }
  }

  /**
   * Returns how many events a scan may add to a queue, which is at least 1 if it has none. Queues
   * that only read ahead of their workers leave half of the shared space to those that must look
   * past undeliverable events. Those at most double with each scan, since its first match may
   * already be deliverable.
   */
  long admissibleEvents(QueueScan queue) {
    long pending = queue.pendingEvents();
    long readAhead = pending + eventsWithin(queue, percentOfLimit(SHARED_SCAN_PERCENT / 2));
    long wanted = Math.clamp(readAhead, MIN_READ_AHEAD, MAX_READ_AHEAD) - pending;
    if (!queue.hasReadyEvent(clockMs.getAsLong())) {
      wanted = Math.max(wanted, pending);
    }
    long events = Math.min(wanted, eventsWithin(queue, percentOfLimit(SHARED_SCAN_PERCENT)));
    return Math.max(events, pending == 0 ? 1 : 0);
  }

  /** Returns how many of the {@link #admissibleEvents} the leader should look for. */
  long eventsToScan(QueueScan queue) {
    return Math.min(admissibleEvents(queue), queue.wantedMatches(clockMs.getAsLong()));
  }

  private long eventsWithin(QueueScan queue, long sharedBytes) {
    long held = queue.reservedBytes();
    long guaranteed = equalShare(queue.state, percentOfLimit(GUARANTEED_SCAN_PERCENT)) - held;
    long shared = FairShare.available(held, reservedScanBytes, sharedBytes);
    return Math.max(guaranteed, shared) / queue.maxEventBytes();
  }

  /** Returns the part of the scanned queues' shared space that is not reserved. May be negative. */
  long freeScanBytes() {
    return percentOfLimit(SHARED_SCAN_PERCENT) - reservedScanBytes;
  }

  /** Returns by how much the unevictable state of scans exceeds its share. May be negative. */
  long excessScanBytes() {
    return unevictableScanBytes - percentOfLimit(SHARED_SCAN_PERCENT + GUARANTEED_SCAN_PERCENT);
  }

  private long percentOfLimit(int percent) {
    return limitBytes / 100 * percent;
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
        guaranteedLeasedRanges(state),
        held + FairShare.available(held, leasedRanges, sharedLeasedRanges()));
  }

  private long sharedLeasedRanges() {
    return limitBytes / LEASE_DIVISOR / LeasedRangeSet.RANGE_BYTES;
  }

  private long guaranteedLeasedRanges(QueueState state) {
    return Math.max(1, equalShare(state, sharedLeasedRanges()));
  }

  /** Returns the size of a state's range set above which its new due times must be rounded. */
  long maxExactBytes(QueueState state) {
    return spareBytes() < 0 ? equalShare(state, limitBytes / EXACT_DIVISOR) : Long.MAX_VALUE;
  }

  /** Returns how much state can be added without affecting any queue. May be negative. */
  long spareBytes() {
    return limitBytes / EXACT_DIVISOR - (usage.used() - historyBytes - changeBytes);
  }

  /**
   * Returns whether a {@link Resend} may be applied. Above half of the limit, a state must first
   * deliver the events of the previous one, so that resent events do not pile up and get evicted.
   */
  boolean hasSpaceToResend(QueueState state) {
    return usage.used() - historyBytes < limitBytes / 2 || state.redriven().eventCount() == 0;
  }

  /** Evicts state until the limit is met, or only guaranteed leases are left. */
  void enforceLimit() {
    boolean hasEvicted = true;
    // The one event that each scanned queue may always admit must not displace other state.
    long excessBytes = Math.max(0, excessScanBytes());
    while (hasEvicted && usage.used() - excessBytes > limitBytes) {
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
    List<EvictionCandidate> queues = new ArrayList<>();
    Map<Long, Long> bytesByOwner = new HashMap<>();
    for (List<QueueKey> partitions : bySource.values()) {
      var queue =
          new EvictionCandidate(partitions, ownerOf(partitions), evictableBytes(partitions));
      queues.add(queue);
      bytesByOwner.merge(queue.owner(), queue.bytes(), Long::sum);
    }
    queues.sort(
        Comparator.<EvictionCandidate>comparingLong(queue -> bytesByOwner.get(queue.owner()))
            .thenComparingLong(EvictionCandidate::bytes)
            .reversed());
    long evictions = 0;
    for (EvictionCandidate queue : queues) {
      if (evictFrom(queue.partitions(), REASONS)
          && ++evictions > scannedStates / STATES_PER_EVICTION) {
        break;
      }
    }
    return evictions > 0
        || evictFrom(queues.getFirst().partitions(), EnumSet.complementOf(REASONS));
  }

  /** The states of one source that use memory, and how much of it can be evicted. */
  private record EvictionCandidate(List<QueueKey> partitions, long owner, long bytes) {}

  /**
   * Returns how many leased ranges of a state are exempt from eviction. Revoking a lease repeats
   * its job, so none is revoked unless leases exceed their share, as partial acknowledgements can
   * cause.
   */
  private long irrevocableRanges(QueueState state) {
    return leasedRanges <= sharedLeasedRanges() ? Long.MAX_VALUE : guaranteedLeasedRanges(state);
  }

  private long ownerOf(List<QueueKey> partitions) {
    return states.get(partitions.getFirst()).owner;
  }

  private long evictableBytes(List<QueueKey> partitions) {
    long bytes = 0;
    for (QueueKey key : partitions) {
      QueueState state = states.get(key);
      long irrevocable = Math.min(state.leased.size(), irrevocableRanges(state));
      bytes += state.heapBytes() - irrevocable * LeasedRangeSet.RANGE_BYTES;
      bytes -=
          state.changeBytes() + state.leased.takeTimes.heapBytes() + state.leased.takeIdBytes();
      bytes -= state.scan == null ? 0 : state.scan.unevictableBytes();
    }
    return bytes;
  }

  private boolean evictFrom(List<QueueKey> partitions, EnumSet<Eviction> types) {
    partitions.sort(Comparator.comparingLong(key -> -states.get(key).heapBytes()));
    for (Eviction type : types) {
      for (QueueKey key : partitions) {
        QueueState state = states.get(key);
        long maxLeasedRanges = irrevocableRanges(state);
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
