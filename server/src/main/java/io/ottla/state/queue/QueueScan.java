package io.ottla.state.queue;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.BinaryWriter;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.state.queue.QueueMemory.Share;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.Scan.Match;
import io.ottla.state.queue.Scan.QueueMatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The additional state of a queue that has a filter, is fair or is ordered by key. Only scans move
 * its cursor, and takes find all their events in the ranges of the {@link QueueState}. Not
 * thread-safe.
 *
 * <pre>{@code
 *                         ┌─ no match ─▶ counted (not stored)
 *                         ├─ a filter error ─▶ dead
 * unscanned ─┐            ├─ not due ─▶ delayed ── due ─▶ requeued
 *            ├─── scan ───┼─ its key's chain is full ─▶ backlog ── refill ─┐
 * requeued ──┘            ├─ its key has a head or a chain ─▶ blocked ◀────┘
 *                         └─ otherwise ─▶ untried ◀── its key's turn ──┘
 * }</pre>
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>With order by key, at most one event of a key is untried, leased or retrying.
 *   <li>The events of a key become deliverable in the order in which scans admitted them.
 * </ul>
 *
 * <h2>Checkpoint format</h2>
 *
 * <pre>{@code
 * ScanRules | long revision, errorsSinceMatch, lastErrorMs | ErrorRun
 * | boolean isAttached | blocked
 * | int count | count × (long keyHash, endOffset) | KeyChains
 * | Recheck | DelayedJobs | KeyRounds | backlog
 * }</pre>
 *
 * A legacy state lacks the last line, and a queue that ignores keys lacks the parts for them.
 */
final class QueueScan {
  /**
   * An event without a delay is due from its admission, so that a backlog cannot starve delayed
   * events. That time is rounded down to this unit, so that adjacent events coalesce.
   */
  private static final long ADMISSION_TIME_UNIT_MS = 4096;

  private static final int MIN_READY_EVENTS = 256;
  private static final int MAX_CLEARED_KEYS = 100;
  private static final int CLEARED_KEY_BYTES = 90;

  private static final BinaryCodec<ScanRules> RULES = RecordCodecs.of(ScanRules.class);
  private static final BinaryCodec<Map<Long, Long>> CLEARED_KEYS =
      RecordCodecs.mapOf(Long.class, Long.class);
  private static final String KEY_CLEARED = "its key was cleared";

  final QueueState state;
  final PartitionScan partition;
  final long sourceId;
  final Recheck recheck;
  ScanRules rules;

  /** Whether the queue's position is the partition's, so that its cursor may be out of date. */
  boolean isAttached;

  /** The partition's revision when this queue last attached, detached or got new rules. */
  long revision;

  /** The events that wait for an earlier event of their key. */
  final PackedRangeSet blocked = new PackedRangeSet();

  /** Null unless the queue is fair or ordered by key. */
  @Nullable Keys keys;

  final DelayedJobs delayed;

  /** For each cleared key, the offset below which its unscanned events become dead letters. */
  private SortedMap<Long, Long> clearedKeys = Collections.emptySortedMap();

  /** The parts that only a queue has whose keys take turns. */
  record Keys(KeyChains chains, KeyRounds rounds, KeyBacklog backlog) {
    static Keys of(QueueScan scan) {
      var chains = new KeyChains();
      return new Keys(chains, new KeyRounds(scan, chains), new KeyBacklog(scan, chains));
    }
  }

  /**
   * What a scan may add to a queue.
   *
   * @param maxEvents the number of matches
   * @param setsDelayedAside whether those that are not due go to the {@link DelayedJobs}
   */
  record Admission(
      long maxEvents, Share share, boolean setsDelayedAside, DueIndex index, long nowMs) {}

  QueueScan(QueueState state, PartitionScan partition, long sourceId, ScanRules rules) {
    this.state = state;
    this.partition = partition;
    this.sourceId = sourceId;
    this.rules = rules;
    this.recheck = new Recheck(this);
    this.delayed = new DelayedJobs(state);
    this.keys = rules.orderedByKey() || isFair() ? Keys.of(this) : null;
  }

  boolean isFair() {
    return state.throttle.rules.isFair();
  }

  /** Follows a change of {@link #isFair}. The jobs that no longer wait for a turn become ready. */
  void onRulesChanged() {
    if (keys == null && isFair()) {
      keys = Keys.of(this);
    } else if (keys != null && !isFair() && !rules.orderedByKey()) {
      state.addWaiting(blocked.removeAll());
      state.requeued.addAll(keys.backlog().jobs.removeAll());
      keys = null;
    }
  }

  /** Returns the jobs in the {@link KeyBacklog}. Must not be added to. */
  PackedRangeSet backlog() {
    return keys == null ? PackedRangeSet.EMPTY : keys.backlog().jobs;
  }

  /** Returns each {@link Match#keyHash} whose new jobs join the {@link KeyBacklog}. */
  Set<Long> keysWithBacklog() {
    if (keys == null || backlog().eventCount() == 0) {
      return Set.of();
    }
    return keys.chains().chains().stream()
        .filter(chain -> chain.backlogCount > 0)
        .map(chain -> chain.keyHash == Scan.SHARED_KEY ? Scan.NO_KEY : chain.keyHash)
        .collect(Collectors.toSet());
  }

  /** Returns the sets of the jobs that wait for their key or are set aside. */
  List<PackedRangeSet> heldBackSets() {
    return List.of(blocked, backlog(), delayed.jobs);
  }

  /** Ends a command: gives keys their turns, and frees what jobs that have left no longer need. */
  void unblock() {
    delayed.forgetKeysIfMostlyUnused();
    if (keys != null) {
      keys.backlog().endIfEmpty();
      keys.rounds().advance(List.of(), partition.clockMs.getAsLong());
    }
  }

  void onChainShrunk(long keyHash) {
    KeyChain chain = keys == null ? null : keys.chains().chainOf(keyHash);
    if (keys != null && chain != null) {
      keys.backlog().mayNeedRefill |= chain.needsRefill();
    }
  }

  QueueKey key() {
    return new QueueKey(partition.topicId, partition.partition, sourceId);
  }

  /** Returns the first offset that no applied scan has covered. */
  long nextOffset() {
    return Math.max(state.cursor.nextOffset(), isAttached ? partition.nextOffset : 0);
  }

  /** Like {@link #nextOffset}, but with the leader's unreplicated progress. For queries only. */
  long examinedOffset() {
    return Math.max(nextOffset(), isAttached ? partition.resumeOffset() : 0);
  }

  /** Counts the events that scans have passed over. For queries only. */
  long passedOver() {
    long excluded = state.cursor.excluded.countBelow(examinedOffset(), Long.MIN_VALUE);
    return state.filtered + examinedOffset() - state.cursor.nextOffset() - excluded;
  }

  /**
   * Returns whether new events wait for a scan of this queue's own. Requeued jobs would precede
   * them, so only that scan then requeues delayed jobs, and the two kinds take turns.
   */
  boolean isBehind(long stableOffset) {
    return !isAttached && nextOffset() < stableOffset;
  }

  boolean needsOwnScan() {
    return !isAttached || needsRescan();
  }

  /** Returns whether jobs behind the queue's position await a scan. */
  boolean needsRescan() {
    return state.requeued.eventCount() > 0 || recheck.isRunning();
  }

  /** Moves the cursor past events that do not match. */
  void passTo(long offset) {
    if (offset > state.cursor.nextOffset()) {
      state.filtered +=
          offset - state.cursor.nextOffset() - state.cursor.excluded.remove(0, offset);
      if (!state.requeued.overlaps(state.cursor.nextOffset(), offset)) {
        skipRescheduled(state.cursor.nextOffset(), offset);
      }
      state.cursor.moveTo(offset);
    }
  }

  /**
   * Admits the matches from the queue's position on, and stops before the first that does not fit.
   */
  void applyScan(QueueMatches found, Admission admission) {
    passTo(nextOffset());
    long nowMs = admission.nowMs();
    long endOffset = found.endOffset();
    List<Match> admitted = new ArrayList<>();
    List<Match> cleared = new ArrayList<>();
    var run = new BacklogRun(keysWithBacklog()::contains);
    long maxEvents = admission.maxEvents();
    for (Match match : found.matches()) {
      if (match.offset() < state.cursor.nextOffset()
          || state.cursor.excluded.overlaps(match.offset(), match.offset() + 1)) {
        continue;
      }
      maxEvents += !isCleared(match) && run.tryExtend(match) ? 1 : 0;
      boolean hasSpace = admitted.size() + (state.isLegacy ? 0 : cleared.size()) < maxEvents;
      if (isCleared(match) && (hasSpace || state.isLegacy)) {
        cleared.add(match);
      } else if (hasSpace && state.requeued.eventCount() == 0) {
        admitted.add(match);
      } else {
        endOffset = match.offset();
        break;
      }
    }
    if (!tryAdmit(admitted, admission.setsDelayedAside(), admission)) {
      return;
    }
    deadLetterCleared(cleared.stream().map(this::toClearedJob).toList(), nowMs);
    state.legacy.countErrors(found.errors(), endOffset, admitted, nowMs);
    passTo(endOffset);
    state.filtered -= admitted.size() + cleared.size();
    forgetScannedClears();
  }

  boolean isCleared(Match match) {
    return !clearedKeys.isEmpty() && match.offset() < clearedKeys.getOrDefault(match.keyHash(), 0L);
  }

  private DeliveryRange toClearedJob(Match match) {
    long dueMs = state.isLegacy ? 0 : state.takeDueTime(match.offset(), 0);
    return DeliveryRange.unleased(match.offset(), match.offset() + 1, 0, dueMs);
  }

  private void forgetScannedClears() {
    if (!clearedKeys.isEmpty()) {
      clearedKeys
          .entrySet()
          .removeIf(cleared -> cleared.getValue() <= admittedOffset(cleared.getKey()));
    }
  }

  /** Returns the offset below which no job of a key is unscanned or in the backlog. */
  private long admittedOffset(long keyHash) {
    KeyChain chain = keys == null ? null : keys.chains().chainOf(keyHash);
    return chain == null || chain.backlogCount == 0 ? nextOffset() : chain.backlogOffset;
  }

  /** Like {@link #applyScan}, for the events in {@link QueueState#requeued} from an offset on. */
  void applyRescan(long fromOffset, QueueMatches found, Admission admission) {
    if (state.requeued.overlaps(0, fromOffset)) {
      return; // Lower offsets were redriven in the meantime, and must be admitted first.
    }
    long endOffset = found.endOffset();
    List<Match> admitted = new ArrayList<>();
    for (Match match : found.matches()) {
      if (state.requeued.overlaps(match.offset(), match.offset() + 1)) {
        if (admitted.size() == admission.maxEvents()) {
          endOffset = match.offset();
          break;
        }
        admitted.add(match);
      }
    }
    if (delayed.requeuePredecessors(admitted)) {
      return;
    }
    state.legacy.deadLetterRescanErrors(found.errors(), endOffset, admission.nowMs());
    state.requeued.extract(admitted.stream().mapToLong(Match::offset).toArray());
    List<DeliveryRange> unmatched = state.requeued.within(fromOffset, endOffset, Integer.MAX_VALUE);
    state.legacy.onUnmatched(unmatched);
    state.outcomes.record(JobOutcome.FILTERED, unmatched);
    state.filtered += state.requeued.remove(fromOffset, endOffset);
    // With order by key, a job may have been requeued because a later one waits for it.
    var _ = tryAdmit(admitted, admission.setsDelayedAside() && !rules.orderedByKey(), admission);
    skipRescheduled(fromOffset, Math.min(endOffset, nextOffset()));
  }

  /** Forgets the new due times of the jobs that a scan did not admit, even to the backlog. */
  private void skipRescheduled(long first, long end) {
    for (DeliveryRange jobs : state.rescheduled.within(first, end, Integer.MAX_VALUE)) {
      for (DeliveryRange skipped :
          jobs.without(backlog().within(jobs.first(), jobs.end(), Integer.MAX_VALUE))) {
        state.rescheduled.remove(skipped.first(), skipped.end());
        state.legacy.onRescheduledSkipped(skipped);
      }
    }
  }

  /**
   * Adds matches, which are in offset order, to the queue's unfinished events. Returns false, and
   * adds none, if delayed jobs of their keys must be admitted first.
   */
  private boolean tryAdmit(List<Match> matches, boolean setsDelayedAside, Admission admission) {
    List<Match> aside =
        setsDelayedAside
            ? delayed.select(matches, admission.index(), admission.nowMs())
            : List.of();
    List<Match> others =
        aside.isEmpty()
            ? matches
            : matches.stream().filter(Predicate.not(new HashSet<>(aside)::contains)).toList();
    if (delayed.requeuePredecessors(others)) {
      return false;
    }
    delayed.add(aside);
    admit(others, admission.share(), admission.nowMs());
    return true;
  }

  private void admit(List<Match> matches, Share share, long nowMs) {
    List<DeliveryRange> deliverable = new ArrayList<>();
    List<DeliveryRange> waiting = new ArrayList<>();
    List<DeliveryRange> backlog = new ArrayList<>();
    long admissionMs = QueueState.undelayedDueMs(state.untried, nowMs);
    admissionMs -= admissionMs % ADMISSION_TIME_UNIT_MS;
    for (Match match : matches) {
      DeliveryRange event = DeliveryRange.unleased(match.offset(), match.offset() + 1, 0, 0);
      if (keys != null
          && !state.isLegacy
          && match.failure() == null
          && !isCleared(match) // It was redriven, and a refill would clear it again.
          && keys.backlog().tryAdd(match.offset(), keyOf(match), share)) {
        event.appendTo(backlog);
        continue;
      }
      event =
          event.withDueMs(Math.max(state.takeDueTime(match.offset(), match.dueMs()), admissionMs));
      if (match.failure() != null) {
        deadLetterFailed(match, event, nowMs);
      } else {
        event.appendTo(
            keys == null || addToKey(keys, event, keyOf(match), nowMs) ? deliverable : waiting);
      }
    }
    state.untried.addAll(deliverable);
    blocked.addAll(waiting);
    if (keys != null && !backlog.isEmpty()) {
      keys.backlog().jobs.addAll(backlog);
      keys.backlog().mayNeedRefill = true;
    }
  }

  private long keyOf(Match match) {
    return isFair() && match.keyHash() == Scan.NO_KEY ? Scan.SHARED_KEY : match.keyHash();
  }

  /** Adds an event after the others of its key, and returns whether it is deliverable. */
  private boolean addToKey(Keys keyed, DeliveryRange event, long keyHash, long nowMs) {
    if (isFair() && event.dueMs() > nowMs) {
      keyed.rounds().remember(event.first(), keyHash);
      return true;
    }
    if (keyed.rounds().limitsKeys()) {
      var _ = keyed.chains().openChain(keyHash); // Only a round checks the maximum.
    }
    return keyed.chains().add(event.first(), keyHash);
  }

  /** Makes a dead letter of a match that has a {@link Match#failure}. */
  void deadLetterFailed(Match match, DeliveryRange event, long nowMs) {
    state.keepDueTime(event, nowMs);
    state.deadLetter(event, Objects.requireNonNull(match.failure()), nowMs);
    countIfFilterError(match);
  }

  void applyRefill(Refill refill, long nowMs) {
    if (keys != null) {
      keys.backlog().apply(refill, nowMs);
      forgetScannedClears();
    }
  }

  void countIfFilterError(Match match) {
    if (match.isFilterError()) {
      state.filterErrors++;
      state.filtered++;
    }
  }

  /**
   * Dead-letters the events of a key below an offset, except one that is leased.
   *
   * @param hasSpareMemory if false, only one key at a time is remembered for its unscanned events
   * @return the number of scanned events that this affected
   */
  long clearKey(long keyHash, long endOffset, boolean hasSpareMemory, long nowMs) {
    if (keys == null) {
      return 0;
    }
    List<DeliveryRange> events =
        new ArrayList<>(blocked.extract(keys.chains().sortedChain(keyHash)));
    events.addAll(delayed.remove(Map.of(keyHash, endOffset)));
    keys.chains().clearChain(keyHash);
    keys.backlog().mayNeedRefill = true;
    long[] head = {keys.chains().headOf(keyHash)};
    for (PackedRangeSet waiting : List.of(state.untried, state.retrying, state.suspects)) {
      for (DeliveryRange event : waiting.extract(head)) {
        events.add(event);
        state.onFinished(event);
      }
    }
    events.sort(DeliveryRange.BY_OFFSET);
    deadLetterCleared(events, nowMs);
    for (DeliveryRange event : events) {
      // Only existing histories are continued, so that a large backlog does not evict all others.
      if (state.history.overlaps(event.first(), event.end())) {
        state.history.add(JobHistory.Type.DEAD_LETTERED, event, nowMs, KEY_CLEARED);
      }
    }
    state.unblock();
    forgetScannedClears();
    int maxKeys = hasSpareMemory ? MAX_CLEARED_KEYS : 1;
    boolean hasSpace = clearedKeys.size() < maxKeys || clearedKeys.containsKey(keyHash);
    if (hasSpace && admittedOffset(keyHash) < endOffset) {
      rememberCleared(keyHash, endOffset);
    }
    return events.size();
  }

  /** Returns whether no unscanned event of a key below an offset can still be admitted. */
  boolean isCleared(long keyHash, long endOffset) {
    return state.requeued.eventCount() == 0
        && Math.max(admittedOffset(keyHash), clearedKeys.getOrDefault(keyHash, 0L)) >= endOffset;
  }

  private void rememberCleared(long keyHash, long endOffset) {
    if (clearedKeys.isEmpty()) {
      clearedKeys = new TreeMap<>();
    }
    clearedKeys.put(keyHash, endOffset);
  }

  void deadLetterCleared(List<DeliveryRange> events, long nowMs) {
    long timeMs = state.deathTimeMs(nowMs);
    List<DeliveryRange> dead = new ArrayList<>();
    for (DeliveryRange event : events) {
      // The key is usually cleared for its failing job, whose backoff must not delay the redrive.
      if (event.deliveries() == 0) {
        state.keepDueTime(event, nowMs);
      }
      new DeliveryRange(event.first(), event.end(), event.deliveries(), timeMs, 0, KEY_CLEARED)
          .appendTo(dead);
    }
    state.dead.addAll(dead);
  }

  /**
   * Removes the {@link #heldBackSets}' events in {@code [first, end)}, and returns their number.
   */
  long removeWithin(long first, long end) {
    passTo(nextOffset());
    if (keys != null) {
      keys.rounds().finish(first, end);
    }
    recheck.rejected.remove(first, end);
    return backlog().remove(first, end)
        + blocked.remove(first, end)
        + delayed.jobs.remove(first, end);
  }

  /**
   * Returns how many matches the leader should look for in the backlog of this queue. While workers
   * are busy with a queue that is ordered by key, that is only what they need next: the further it
   * reads ahead, the more events are blocked, and each of those costs several updates.
   */
  long wantedMatches(long nowMs) {
    if (!rules.orderedByKey()
        || state.leased.eventCount() == 0
        || state.requeued.eventCount() > 0) {
      return QueueState.NEVER;
    }
    long wanted = Math.max(MIN_READY_EVENTS, 2 * state.leased.eventCount());
    return state.untried.countDue(nowMs, wanted) < wanted
        ? Math.max(
            wanted, (blocked.eventCount() + backlog().eventCount() + delayed.jobs.eventCount()) / 2)
        : 0;
  }

  /** Counts the pending jobs, apart from those that wait for their keys, which scans must pass. */
  long readAheadEvents() {
    return state.pendingEvents() - (state.isLegacy ? 0 : blocked.eventCount());
  }

  boolean hasReadyEvent(long nowMs) {
    DeliveryRange first = state.untried.firstDue();
    return first != null && first.dueMs() <= nowMs;
  }

  /** Returns the most that one more event adds to {@link QueueState#pendingBytes}. */
  int maxEventBytes() {
    return PackedRangeSet.RANGE_BYTES + (keys == null ? 0 : KeyChains.MAX_EVENT_BYTES);
  }

  long heapBytes() {
    return blocked.heapBytes() + backlog().heapBytes() + keyBytes() + recheck.rejected.heapBytes();
  }

  long keyBytes() {
    return keys == null
        ? 0
        : keys.chains().heapBytes()
            + keys.rounds().heapBytes()
            + (long) clearedKeys.size() * CLEARED_KEY_BYTES;
  }

  void writeTo(BinaryWriter out) {
    RULES.write(rules, out);
    out.putLong(revision);
    state.legacy.writeErrorsTo(out);
    out.putBoolean(isAttached);
    blocked.writeTo(out);
    CLEARED_KEYS.write(clearedKeys, out);
    if (keys != null) {
      keys.chains().writeTo(out, state.isLegacy);
    }
    if (!state.isLegacy) {
      recheck.writeTo(out);
      delayed.writeTo(out);
    }
    if (keys != null && !state.isLegacy) {
      keys.rounds().writeTo(out);
      backlog().writeTo(out);
    }
  }

  static QueueScan readFrom(ByteBuffer in, QueueState state, PartitionScan partition, long sourceId)
      throws IOException {
    QueueScan scan = new QueueScan(state, partition, sourceId, RULES.read(in));
    scan.revision = in.getLong();
    state.legacy.readErrorsFrom(in);
    scan.isAttached = in.get() != 0;
    scan.blocked.readFrom(in);
    CLEARED_KEYS.read(in).forEach(scan::rememberCleared);
    if (scan.keys != null) {
      scan.keys.chains().readFrom(in, state.isLegacy);
    }
    if (!state.isLegacy) {
      scan.recheck.readFrom(in);
      scan.delayed.readFrom(in);
    }
    if (scan.keys != null && !state.isLegacy) {
      scan.keys.rounds().readFrom(in);
      scan.backlog().readFrom(in);
    }
    return scan;
  }
}
