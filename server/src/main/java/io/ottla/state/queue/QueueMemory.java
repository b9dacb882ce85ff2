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
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/**
 * Keeps the queue states of one replica within the limit on {@link StateKind#QUEUE_STATE}. Guarded
 * by the lock of the {@link QueueTable}.
 *
 * <p>A failure cannot be rejected, so memory is reserved in advance. An event is <em>admitted</em>
 * when it is first leased or when a scan matches it. It is then <em>pending</em> until it finishes
 * or becomes a dead letter. Either way, it has the space for a range of its own. A state admits
 * only what fits its share, which is divided by owner and then by queue. Other events wait in the
 * log.
 *
 * <p>No job is evicted. At the limit, all queues give up their job histories, outcomes and failure
 * reasons. Then the owner with the most excess leases gives up some, in its queue that has the
 * most. The dead letters of a {@linkplain QueueState#isLegacy legacy} state are evicted like those.
 *
 * <p>Consecutive failures reserve as much as scattered ones, because their retries can end
 * differently. So do dead letters, which can then always be redriven.
 */
final class QueueMemory {
  /** The limit divided by this value is shared out for leases. */
  private static final int LEASE_DIVISOR = 3;

  /** The limit divided by this value may be used before retry times are rounded. */
  private static final int EXACT_DIVISOR = 4;

  /** The percentage of the limit that queues share for unfinished events, by dynamic thresholds. */
  private static final int SHARED_PERCENT = 50;

  /** The percentage of the limit of which each queue is guaranteed an equal share. */
  private static final int GUARANTEED_PERCENT = 10;

  /** The smallest share of a queue without scans, so that a few failing jobs never stall it. */
  private static final long MIN_SHARE_BYTES = PackedRangeSet.bytesFor(16);

  /** The bounds on the admitted events of a queue that already has one ready for its workers. */
  private static final int MIN_READ_AHEAD = 32;

  private static final int MAX_READ_AHEAD = 10_000;

  /** Each eviction affects one more queue for this many scanned states, to amortize its search. */
  private static final int STATES_PER_EVICTION = 200;

  /** The percentage of the limit that job changes may take from the queues' shared space. */
  private static final int CHANGE_PERCENT = 25;

  /**
   * Each owner may use an equal share of this percentage for job changes, however much is pending.
   */
  private static final int GUARANTEED_CHANGE_PERCENT = 10;

  /** The most that one job change adds: a page in each of three sets. */
  private static final int MAX_CHANGE_BYTES = 800;

  /** The percentage of the limit above which job changes that need memory are rejected. */
  private static final int NEARLY_FULL_PERCENT = 90;

  /** The percentage of the limit that job histories and outcomes share. */
  private static final int HISTORY_PERCENT = 20;

  private static final EnumSet<Eviction> REASONS =
      EnumSet.range(Eviction.JOB_HISTORY, Eviction.RECENT_FAILURES);

  /**
   * A queue sets delayed jobs aside if it has this many pending ones, or uses an eighth of its
   * share.
   */
  private static final int MAX_PENDING_WITH_DELAYED = 1000;

  /** The part of its share that a queue with a backlog keeps for refills, as a divisor. */
  private static final int REFILL_DIVISOR = 8;

  final UsageCounter usage = new UsageCounter(StateKind.QUEUE_STATE);

  /** By topic id: the due indexes, and the {@link DelayedJobs} of all queues. */
  final UsageCounter scheduledUsage = new UsageCounter(StateKind.SCHEDULED_EVENTS);

  private final SortedMap<QueueKey, QueueState> states;
  final LongSupplier clockMs;
  private final Map<Long, OwnerUsage> owners = new HashMap<>();
  private long changeBytes;
  private long historyBytes;
  private long leasedRanges;
  private long scannedStates;

  /** The space for pending and requeued events, and for job changes. */
  private long reservedBytes;

  /** The states that follow the rules of feature level 1. */
  final Set<QueueKey> legacyKeys = new HashSet<>();

  /** The limit in effect. It is checkpointed. */
  long limitBytes;

  /** See {@link QueueTable#takeLossFlag}. Not checkpointed. */
  boolean lossFlag;

  /**
   * How much one state may hold in total.
   *
   * @param leasedRanges at least 1
   * @param pendingEvents applies if the queue needs no scans
   * @param requeuedBytes the size up to which {@link QueueState#requeued} may grow
   * @param pendingBytes the same for {@link QueueState#pendingBytes}
   */
  record Share(long leasedRanges, long pendingEvents, long requeuedBytes, long pendingBytes) {
    /** Returns whether no event may be admitted, even if all pending ones finish. */
    boolean isFullOfDeadLetters(QueueState state) {
      return state.deadLettersInShare() >= pendingEvents;
    }
  }

  /** The totals of one owner's states. */
  private static final class OwnerUsage {
    final Map<Long, QueueUsage> queuesBySource = new HashMap<>();
    int stateCount;
    long eventBytes;
    long changeBytes;
  }

  /** The totals of one queue's states in one topic. */
  private static final class QueueUsage {
    int stateCount;
    long eventBytes;
  }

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
    if (state.isLegacy) {
      legacyKeys.add(key);
    }
    OwnerUsage owner = owners.computeIfAbsent(state.owner, _ -> new OwnerUsage());
    owner.stateCount++;
    owner.queuesBySource.computeIfAbsent(key.sourceId(), _ -> new QueueUsage()).stateCount++;
    charge(key, state);
  }

  /** Removes a state, if it is present. */
  void remove(QueueKey key) {
    QueueState state = states.remove(key);
    if (state != null) {
      legacyKeys.remove(key);
      release(key, state);
      OwnerUsage owner = owners.get(state.owner);
      if (--owner.queuesBySource.get(key.sourceId()).stateCount == 0) {
        owner.queuesBySource.remove(key.sourceId());
      }
      if (--owner.stateCount == 0) {
        owners.remove(state.owner);
      }
    }
  }

  /** Divides an amount equally among the owners, and then among the states of this one's owner. */
  private long equalShare(QueueState state, long amount) {
    return amount / owners.size() / owners.get(state.owner).stateCount;
  }

  /** Counts a state that was added or modified. */
  void charge(QueueKey key, QueueState state) {
    count(key, state, 1);
    lossFlag |= state.lastLossMs == clockMs.getAsLong();
  }

  /** Stops counting a state that is about to be modified or removed. */
  void release(QueueKey key, QueueState state) {
    count(key, state, -1);
  }

  private void count(QueueKey key, QueueState state, int sign) {
    usage.add(holder(key), sign * state.heapBytes());
    if (state.scan != null && state.scan.delayed.heapBytes() > 0) {
      scheduledUsage.add(key.topicId().toString(), sign * state.scan.delayed.heapBytes());
    }
    leasedRanges += (long) sign * state.leased.size();
    scannedStates += state.scan == null ? 0 : sign;
    historyBytes += sign * state.historyBytes();
    long events = sign * (state.pendingBytes() + state.requeued.heapBytes());
    long changes = sign * state.changeBytes();
    reservedBytes += events + changes;
    changeBytes += changes;
    OwnerUsage owner = owners.get(state.owner);
    owner.changeBytes += changes;
    owner.eventBytes += events;
    owner.queuesBySource.get(key.sourceId()).eventBytes += events;
  }

  /**
   * Returns why a state has no memory for another job change, or empty if it has. Near the limit,
   * only a state within its equal share may displace other state.
   */
  Optional<LimitExceeded> checkChange(QueueKey key, QueueState state) {
    return checkChange(key, state, 0);
  }

  private Optional<LimitExceeded> checkChange(QueueKey key, QueueState state, long spareBytes) {
    long held = owners.get(state.owner).changeBytes;
    long limit = percentOfLimit(CHANGE_PERCENT);
    if (held > percentOfLimit(GUARANTEED_CHANGE_PERCENT) / owners.size()) {
      limit = Math.clamp(changeBytes + freeSharedBytes(), 0, limit);
    }
    if (FairShare.available(held, changeBytes, limit) < MAX_CHANGE_BYTES + spareBytes) {
      return exceeded(key, held, changeBytes, MAX_CHANGE_BYTES, limit);
    }
    boolean isNearlyFull = usage.used() - historyBytes > percentOfLimit(NEARLY_FULL_PERCENT);
    long untriedBytes = state.untried.heapBytes() + state.requeued.heapBytes();
    return isNearlyFull && untriedBytes > equalShare(state, percentOfLimit(CHANGE_PERCENT))
        ? exceeded(key, untriedBytes, usage.used(), MAX_CHANGE_BYTES, limitBytes)
        : Optional.empty();
  }

  /** Returns why a job change cannot add to the pending events of a state, or empty if it can. */
  Optional<LimitExceeded> checkAdmission(QueueKey key, QueueState state, boolean isCancellation) {
    long sharedBytes = percentOfLimit(SHARED_PERCENT);
    Share share = shareOf(key, state);
    // A rescheduled job of a scanned queue stays for long, so those leave half of the share.
    boolean fits =
        (state.scan == null || isCancellation)
            ? state.eventsInShare() < share.pendingEvents()
            : state.pendingBytes() + state.rescheduled.eventCount() * state.scan.maxEventBytes()
                < share.pendingBytes() / 2;
    return fits
        ? Optional.empty()
        : exceeded(
            key, state.pendingBytes(), reservedBytes, PackedRangeSet.RANGE_BYTES, sharedBytes);
  }

  /** Returns an error if more than the whole limit is reserved. */
  Optional<LimitExceeded> checkReserved(QueueKey key) {
    return reservedBytes <= limitBytes
        ? Optional.empty()
        : exceeded(key, 0, reservedBytes, PackedRangeSet.RANGE_BYTES, limitBytes);
  }

  private static Optional<LimitExceeded> exceeded(
      QueueKey key, long held, long used, long requested, long limit) {
    return Optional.of(
        new LimitExceeded(StateKind.QUEUE_STATE, holder(key), held, used, requested, limit));
  }

  /**
   * Returns whether a state's owner would keep half of its memory for changes after another one.
   */
  boolean leavesHalfForChanges(QueueKey key, QueueState state) {
    return checkChange(key, state, owners.get(state.owner).changeBytes).isEmpty();
  }

  /** Returns why a state from a backup does not fit, or empty if it does. */
  Optional<LimitExceeded> checkRestore(QueueKey key, long heapBytes) {
    long usedBytes = usage.used() - historyBytes;
    return heapBytes == 0 || usedBytes + heapBytes <= limitBytes
        ? Optional.empty()
        : exceeded(key, 0, usedBytes, heapBytes, limitBytes);
  }

  /** Returns how large a state's history may become: an equal share, or more if there is space. */
  long maxHistoryBytes(QueueState state) {
    long held = state.historyBytes();
    long shared = percentOfLimit(HISTORY_PERCENT);
    long allowed = equalShare(state, shared);
    if (historyBytes <= shared) {
      allowed = Math.max(allowed, held + FairShare.available(held, historyBytes, shared));
    }
    return Math.min(allowed, held + Math.max(0, limitBytes - usage.used()));
  }

  /** Returns the share of a state that is counted. It may hold more, if others have grown since. */
  Share shareOf(QueueKey key, QueueState state) {
    long bytes = maxPendingBytes(key, state, percentOfLimit(SHARED_PERCENT));
    long events = PackedRangeSet.capacityOf(Math.max(MIN_SHARE_BYTES, bytes));
    // Requeued events leave half of the free space, in which they are then admitted.
    long requeuedBytes = (bytes - state.pendingBytes() + state.requeued.heapBytes()) / 2;
    long minRequeuedBytes = state.eventsInShare() <= events ? MIN_SHARE_BYTES : 0;
    return new Share(
        maxLeasedRanges(state), events, Math.max(minRequeuedBytes, requeuedBytes), bytes);
  }

  /**
   * An owner has a {@link FairShare} of the shared space, and a queue has one of its owner's. A
   * partition may use all of that, except what the queue's other partitions hold or are guaranteed.
   */
  private long maxPendingBytes(QueueKey key, QueueState state, long sharedBytes) {
    OwnerUsage owner = owners.get(state.owner);
    QueueUsage queue = owner.queuesBySource.get(key.sourceId());
    long ownerShare = FairShare.available(0, reservedBytes - owner.eventBytes, sharedBytes);
    long queueShare = FairShare.available(0, owner.eventBytes - queue.eventBytes, ownerShare);
    long ownerGuarantee = percentOfLimit(GUARANTEED_PERCENT) / owners.size();
    long guarantee = ownerGuarantee / owner.queuesBySource.size() / queue.stateCount;
    long otherGuarantees = (queue.stateCount - 1) * Math.max(MIN_SHARE_BYTES, guarantee);
    long freeBytes = queueShare - queue.eventBytes - otherGuarantees;
    return Math.max(guarantee, state.pendingBytes() + freeBytes);
  }

  /**
   * Returns how many events a scan may add to a queue, which is at least 1 if it has none, unless
   * dead letters fill its share. Queues that only read ahead of their workers leave half of the
   * shared space to those that must look past undeliverable events. Those at most double with each
   * scan, since its first match may already be deliverable.
   */
  long admissibleEvents(QueueScan queue) {
    QueueState state = queue.state;
    long pending = state.pendingEvents();
    long ahead = queue.readAheadEvents();
    long chainBytes = 0;
    if (queue.keys != null && !state.isLegacy) {
      chainBytes =
          queue.keys.chains().chainBytes()
              + (state.eventsInShare() - ahead) * PackedRangeSet.RANGE_BYTES;
    }
    long readAhead =
        ahead + eventsWithin(queue, shareBytes(queue, SHARED_PERCENT / 2) + chainBytes);
    long wanted = Math.clamp(readAhead, MIN_READ_AHEAD, MAX_READ_AHEAD) - ahead;
    if (!queue.hasReadyEvent(clockMs.getAsLong())) {
      wanted = Math.max(wanted, pending);
    }
    long bytes = shareBytes(queue, SHARED_PERCENT);
    bytes -= queue.backlog().eventCount() > 0 ? bytes / REFILL_DIVISOR : 0;
    boolean mayAdmitOne = pending == 0 && !shareOf(queue.key(), state).isFullOfDeadLetters(state);
    return Math.max(Math.min(wanted, eventsWithin(queue, bytes)), mayAdmitOne ? 1 : 0);
  }

  /**
   * Returns whether a queue should set the delayed jobs among some matches aside. A few stay
   * pending, which saves reading them again, except in a fair queue, where they would skip turns.
   */
  boolean setsDelayedAside(QueueScan queue, Share share, int matches) {
    return !queue.state.isLegacy
        && (queue.isFair()
            || queue.delayed.jobs.eventCount() > 0
            || queue.state.pendingEvents() + matches > MAX_PENDING_WITH_DELAYED
            || queue.state.pendingBytes() + (long) matches * queue.maxEventBytes()
                > share.pendingBytes() / 8);
  }

  /** Returns how many of the {@link #admissibleEvents} the leader should look for. */
  long eventsToScan(QueueScan queue) {
    return Math.min(admissibleEvents(queue), queue.wantedMatches(clockMs.getAsLong()));
  }

  private long shareBytes(QueueScan queue, int percent) {
    return maxPendingBytes(queue.key(), queue.state, percentOfLimit(percent));
  }

  private static long eventsWithin(QueueScan queue, long maxBytes) {
    return Math.max(0, maxBytes - queue.state.pendingBytes()) / queue.maxEventBytes();
  }

  /** Returns the part of the queues' shared space that is not reserved. May be negative. */
  long freeSharedBytes() {
    return percentOfLimit(SHARED_PERCENT) - reservedBytes;
  }

  /** Returns by how much the reservations for events exceed all shares. May be negative. */
  long excessBytes() {
    return reservedBytes - changeBytes - percentOfLimit(SHARED_PERCENT + GUARANTEED_PERCENT);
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
  private long maxLeasedRanges(QueueState state) {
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

  /** Evicts state until the limit is met, or nothing more can be evicted. */
  void enforceLimit() {
    boolean hasEvicted = true;
    // The few events that each queue may always admit must not displace other state.
    long excessBytes = Math.max(0, excessBytes());
    while (hasEvicted && usage.used() - excessBytes > limitBytes) {
      hasEvicted =
          evictFromLargest(REASONS, QueueState::heapBytes, scannedStates / STATES_PER_EVICTION + 1)
              || evictFromLargest(EnumSet.complementOf(REASONS), this::evictableBytes, 1);
    }
  }

  /** Evicts from the largest queues of the largest owners, and returns whether any had state. */
  private boolean evictFromLargest(
      EnumSet<Eviction> types, ToLongFunction<QueueState> sizeBytes, long maxQueues) {
    SortedMap<Long, List<QueueKey>> bySource = new TreeMap<>();
    states.forEach((key, state) -> {
      if (sizeBytes.applyAsLong(state) > 0) {
        bySource.computeIfAbsent(key.sourceId(), _ -> new ArrayList<>()).add(key);
      }
    });
    List<EvictionCandidate> queues = new ArrayList<>();
    Map<Long, Long> bytesByOwner = new HashMap<>();
    for (List<QueueKey> partitions : bySource.values()) {
      long bytes = partitions.stream().map(key -> states.get(key)).mapToLong(sizeBytes).sum();
      var queue = new EvictionCandidate(partitions, ownerOf(partitions), bytes);
      queues.add(queue);
      bytesByOwner.merge(queue.owner(), queue.bytes(), Long::sum);
    }
    queues.sort(
        Comparator.<EvictionCandidate>comparingLong(queue -> bytesByOwner.get(queue.owner()))
            .thenComparingLong(EvictionCandidate::bytes)
            .reversed());
    long evictions = 0;
    for (EvictionCandidate queue : queues) {
      queue
          .partitions()
          .sort(Comparator.comparingLong(key -> -sizeBytes.applyAsLong(states.get(key))));
      if (evictFrom(queue.partitions(), types) && ++evictions == maxQueues) {
        break;
      }
    }
    return evictions > 0;
  }

  /** The states of one source that use memory, and how much. */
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

  private long evictableBytes(QueueState state) {
    long excessRanges = Math.max(0, state.leased.size() - irrevocableRanges(state));
    return (state.isLegacy ? state.dead.heapBytes() : 0)
        + excessRanges * LeasedRangeSet.RANGE_BYTES;
  }

  private boolean evictFrom(List<QueueKey> partitions, EnumSet<Eviction> types) {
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
