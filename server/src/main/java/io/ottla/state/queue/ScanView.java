package io.ottla.state.queue;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The part of a {@link QueueView} that only a queue with a filter or with order by key has. It
 * includes the leader's unreplicated progress, so apply must not use it.
 */
public final class ScanView {
  /** The maximum number of keys that {@link #blockedKeys} returns. */
  public static final int MAX_BLOCKED_KEYS = 5;

  private final QueueScan scan;

  private final long stableOffset;

  /**
   * The counts that depend on scans.
   *
   * @param blocked the events that wait for an earlier event of their key
   * @param unscanned the new and redriven events that have not been examined yet
   * @param filtered the cumulative number of events that did not match, including aborted ones
   * @param filterErrors the cumulative number of events on which the filter failed, which made them
   *     dead letters. They are not included in {@code filtered}
   */
  public record ScanCounts(long blocked, long unscanned, long filtered, long filterErrors) {
    public static final ScanCounts NONE = new ScanCounts(0, 0, 0, 0);

    ScanCounts plus(ScanCounts other) {
      return new ScanCounts(
          blocked + other.blocked,
          unscanned + other.unscanned,
          filtered + other.filtered,
          filterErrors + other.filterErrors);
    }

    /** Returns the fields without which a node of version 1.0 rejects these counts. */
    @JsonAnyGetter
    Map<String, Object> fieldsOfLevel1() {
      return new TreeMap<>(
          Map.of("consecutive_errors", 0, "has_evaluated_any", true, "keeps_failing", false));
    }
  }

  /**
   * A key whose events wait for each other.
   *
   * @param headOffset the offset of its only deliverable event
   * @param blocked the number of its scanned events that wait for that one
   */
  public record BlockedKey(long headOffset, long blocked) {}

  ScanView(QueueScan scan, long stableOffset) {
    this.scan = scan;

    this.stableOffset = stableOffset;
  }

  public ScanRules rules() {
    return scan.rules;
  }

  /**
   * Returns the lower of an offset and the last stable offset, if the leader is about to scan
   * events below it or redriven events. Otherwise returns 0.
   */
  public long pendingScanEnd(long maxOffset) {
    long endOffset = Math.min(maxOffset, stableOffset);
    return scan.recheck.isRunning() || (!isFull() && countUnscanned(endOffset) > 0) ? endOffset : 0;
  }

  private boolean isFull() {
    return scan.partition.full.contains(scan);
  }

  private long countUnscanned(long endOffset) {
    return Math.max(0, endOffset - scan.examinedOffset()) + scan.state.requeued.eventCount();
  }

  /** Returns whether unscanned events wait for memory. */
  boolean isWaitingForMemory() {
    return isFull() && countUnscannedJobs() > 0;
  }

  private long countUnscannedJobs() {
    PackedRangeSet excluded = scan.state.cursor.excluded;
    long excludedAhead =
        excluded.eventCount() - excluded.countBelow(scan.examinedOffset(), Long.MIN_VALUE);
    return Math.max(0, countUnscanned(stableOffset) - excludedAhead);
  }

  ScanCounts counts() {
    return new ScanCounts(
        scan.blocked.eventCount(),
        countUnscannedJobs(),
        Math.max(0, scan.passedOver() - scan.state.filterErrors),
        scan.state.filterErrors);
  }

  /** Returns the totals of a queue that no longer has a filter, unless they are zero. */
  static Optional<ScanCounts> countsOfEarlierFilters(QueueState state) {
    long filtered = Math.max(0, state.filtered - state.filterErrors);
    return filtered + state.filterErrors == 0
        ? Optional.empty()
        : Optional.of(new ScanCounts(0, 0, filtered, state.filterErrors));
  }

  /** Returns the keys with the most blocked events. */
  public List<BlockedKey> blockedKeys() {
    List<BlockedKey> blockedKeys = new ArrayList<>();
    KeyChains keys = scan.keys;
    if (keys != null) {
      for (long keyHash : keys.keysWithLongestChains(MAX_BLOCKED_KEYS)) {
        long blocked = scan.blocked.countAmong(keys.sortedChain(keyHash));
        if (blocked > 0) {
          blockedKeys.add(new BlockedKey(keys.headOf(keyHash), blocked));
        }
      }
    }
    return blockedKeys;
  }
}
