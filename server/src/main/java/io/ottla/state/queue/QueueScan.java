package io.ottla.state.queue;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.BinaryWriter;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.Scan.Match;
import io.ottla.state.queue.Scan.QueueMatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The additional state of a queue that has a filter or is ordered by key. Only scans move its
 * cursor, and takes find all their events in the ranges of the {@link QueueState}. Not thread-safe.
 *
 * <pre>{@code
 *                         ┌─ no match ─▶ counted (not stored)
 * unscanned ─┐            ├─ a filter error ─▶ dead
 *            ├─── scan ───┼─ its key has an unfinished event ─▶ blocked ─┐
 * requeued ──┘            └─ otherwise ─▶ untried ◀── that one finishes ─┘
 * }</pre>
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>At most one event of a key is untried, leased or retrying, and exactly one if any is
 *       blocked.
 *   <li>The events of a key become deliverable in the order in which scans admitted them.
 * </ul>
 *
 * <h2>Checkpoint format</h2>
 *
 * <pre>{@code
 * ScanRules | long revision, errorsSinceMatch, lastErrorMs | ErrorRun
 * | boolean isAttached | blocked
 * | int count | count × (long keyHash, endOffset) | KeyChains, if ordered by key
 * | Recheck, unless the state is legacy
 * }</pre>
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

  /** Null unless the queue is ordered by key. */
  final @Nullable KeyChains keys;

  /** For each cleared key, the offset below which its unscanned events become dead letters. */
  private SortedMap<Long, Long> clearedKeys = Collections.emptySortedMap();

  QueueScan(QueueState state, PartitionScan partition, long sourceId, ScanRules rules) {
    this.state = state;
    this.partition = partition;
    this.sourceId = sourceId;
    this.rules = rules;
    this.recheck = new Recheck(this);
    this.keys = rules.orderedByKey() ? new KeyChains() : null;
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
  void applyScan(QueueMatches found, long maxEvents, long nowMs) {
    passTo(nextOffset());
    long endOffset = found.endOffset();
    List<Match> admitted = new ArrayList<>();
    List<DeliveryRange> cleared = new ArrayList<>();
    for (Match match : found.matches()) {
      if (match.offset() < state.cursor.nextOffset()
          || state.cursor.excluded.overlaps(match.offset(), match.offset() + 1)) {
        continue;
      }
      boolean hasSpace = admitted.size() + (state.isLegacy ? 0 : cleared.size()) < maxEvents;
      if (match.offset() < clearedKeys.getOrDefault(match.keyHash(), 0L)
          && (hasSpace || state.isLegacy)) {
        long dueMs = state.isLegacy ? 0 : state.takeDueTime(match.offset(), 0);
        cleared.add(DeliveryRange.unleased(match.offset(), match.offset() + 1, 0, dueMs));
      } else if (hasSpace && state.requeued.eventCount() == 0) {
        admitted.add(match);
      } else {
        endOffset = match.offset();
        break;
      }
    }
    admit(admitted, nowMs);
    deadLetterCleared(cleared, nowMs);
    state.legacy.countErrors(found.errors(), endOffset, admitted, nowMs);
    passTo(endOffset);
    state.filtered -= admitted.size() + cleared.size();
    forgetScannedClears();
  }

  private void forgetScannedClears() {
    if (!clearedKeys.isEmpty()) {
      clearedKeys.values().removeIf(clearedBelow -> clearedBelow <= nextOffset());
    }
  }

  /** Like {@link #applyScan}, for the events in {@link QueueState#requeued} from an offset on. */
  void applyRescan(long fromOffset, QueueMatches found, long maxEvents, long nowMs) {
    if (state.requeued.overlaps(0, fromOffset)) {
      return; // Lower offsets were redriven in the meantime, and must be admitted first.
    }
    long endOffset = found.endOffset();
    List<Match> admitted = new ArrayList<>();
    for (Match match : found.matches()) {
      if (state.requeued.overlaps(match.offset(), match.offset() + 1)) {
        if (admitted.size() == maxEvents) {
          endOffset = match.offset();
          break;
        }
        admitted.add(match);
      }
    }
    state.legacy.deadLetterRescanErrors(found.errors(), endOffset, nowMs);
    state.requeued.extract(admitted.stream().mapToLong(Match::offset).toArray());
    List<DeliveryRange> unmatched = state.requeued.within(fromOffset, endOffset, Integer.MAX_VALUE);
    state.legacy.onUnmatched(unmatched);
    state.outcomes.record(JobOutcome.FILTERED, unmatched);
    state.filtered += state.requeued.remove(fromOffset, endOffset);
    admit(admitted, nowMs);
    skipRescheduled(fromOffset, Math.min(endOffset, nextOffset()));
  }

  /** Forgets the new due times of the jobs that a scan did not admit. */
  private void skipRescheduled(long first, long end) {
    for (DeliveryRange jobs : state.rescheduled.within(first, end, Integer.MAX_VALUE)) {
      state.rescheduled.remove(jobs.first(), jobs.end());
      state.legacy.onRescheduledSkipped(jobs);
    }
  }

  /** Adds matches, which are in offset order, to the queue's unfinished events. */
  private void admit(List<Match> matches, long nowMs) {
    List<DeliveryRange> deliverable = new ArrayList<>();
    List<DeliveryRange> waiting = new ArrayList<>();
    long admissionMs = QueueState.undelayedDueMs(state.untried, nowMs);
    admissionMs -= admissionMs % ADMISSION_TIME_UNIT_MS;
    for (Match match : matches) {
      long ownDueMs = state.takeDueTime(match.offset(), match.dueMs());
      long dueMs = Math.max(ownDueMs, admissionMs);
      DeliveryRange event = DeliveryRange.unleased(match.offset(), match.offset() + 1, 0, dueMs);
      String failure = match.failure();
      if (failure != null) {
        state.keepDueTime(event, nowMs);
        state.deadLetter(event, failure, nowMs);
        countIfFilterError(match);
      } else if (keys == null || keys.add(match.offset(), match.keyHash())) {
        event.appendTo(deliverable);
      } else {
        event.appendTo(waiting);
      }
    }
    state.untried.addAll(deliverable);
    blocked.addAll(waiting);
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
    List<DeliveryRange> events = new ArrayList<>(blocked.extract(keys.sortedChain(keyHash)));
    keys.removeChain(keyHash);
    long[] head = {keys.headOf(keyHash)};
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
    if (hasSpace && nextOffset() < endOffset) {
      rememberCleared(keyHash, endOffset);
    }
    return events.size();
  }

  /** Returns whether no unscanned event of a key below an offset can still be admitted. */
  boolean isCleared(long keyHash, long endOffset) {
    return state.requeued.eventCount() == 0
        && Math.max(nextOffset(), clearedKeys.getOrDefault(keyHash, 0L)) >= endOffset;
  }

  private void rememberCleared(long keyHash, long endOffset) {
    if (clearedKeys.isEmpty()) {
      clearedKeys = new TreeMap<>();
    }
    clearedKeys.put(keyHash, endOffset);
  }

  private void deadLetterCleared(List<DeliveryRange> events, long nowMs) {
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

  /** Removes the blocked events in {@code [first, end)}, and returns their number. */
  long removeWithin(long first, long end) {
    passTo(nextOffset());
    if (keys != null) {
      keys.finish(first, end);
    }
    recheck.rejected.remove(first, end);
    return blocked.remove(first, end);
  }

  /**
   * Returns how many matches the leader should look for in the backlog of this queue. While workers
   * are busy with a queue that is ordered by key, that is only what they need next: the further it
   * reads ahead, the more events are blocked, and each of those costs several updates.
   */
  long wantedMatches(long nowMs) {
    if (keys == null || state.leased.eventCount() == 0 || state.requeued.eventCount() > 0) {
      return QueueState.NEVER;
    }
    long wanted = Math.max(MIN_READY_EVENTS, 2 * state.leased.eventCount());
    return state.untried.countDue(nowMs, wanted) < wanted
        ? Math.max(wanted, blocked.eventCount() / 2)
        : 0;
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
    return blocked.heapBytes() + keyBytes() + recheck.rejected.heapBytes();
  }

  long keyBytes() {
    return keys == null ? 0 : keys.heapBytes() + (long) clearedKeys.size() * CLEARED_KEY_BYTES;
  }

  void writeTo(BinaryWriter out) {
    RULES.write(rules, out);
    out.putLong(revision);
    state.legacy.writeErrorsTo(out);
    out.putBoolean(isAttached);
    blocked.writeTo(out);
    CLEARED_KEYS.write(clearedKeys, out);
    if (keys != null) {
      keys.writeTo(out);
    }
    if (!state.isLegacy) {
      recheck.writeTo(out);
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
      scan.keys.readFrom(in);
    }
    if (!state.isLegacy) {
      scan.recheck.readFrom(in);
    }
    return scan;
  }
}
