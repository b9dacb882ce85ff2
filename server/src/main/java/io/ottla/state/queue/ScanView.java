package io.ottla.state.queue;

import java.util.ArrayList;
import java.util.List;

/**
 * The part of a {@link QueueView} that only a queue with a filter or with order by key has. It
 * includes the leader's unreplicated progress, so apply must not use it.
 */
public final class ScanView {
  /** The maximum number of keys that {@link #blockedKeys} returns. */
  public static final int MAX_BLOCKED_KEYS = 5;

  private final QueueScan scan;
  private final long nowMs;
  private final long stableOffset;

  /**
   * The counts that depend on scans.
   *
   * @param blocked the events that wait for an earlier event of their key
   * @param unscanned the new and redriven events that have not been examined yet
   * @param filtered the cumulative number of events that did not match, including aborted ones
   * @param stalledPartitions the partitions in which unscanned events wait although no event is
   *     ready, because events that cannot be delivered now fill the queue's share of memory
   */
  public record ScanCounts(long blocked, long unscanned, long filtered, long stalledPartitions) {
    public static final ScanCounts NONE = new ScanCounts(0, 0, 0, 0);

    ScanCounts plus(ScanCounts other) {
      return new ScanCounts(
          blocked + other.blocked,
          unscanned + other.unscanned,
          filtered + other.filtered,
          stalledPartitions + other.stalledPartitions);
    }
  }

  /**
   * A key whose events wait for each other.
   *
   * @param headOffset the offset of its only deliverable event
   * @param blocked the number of its scanned events that wait for that one
   */
  public record BlockedKey(long headOffset, long blocked) {}

  ScanView(QueueScan scan, long nowMs, long stableOffset) {
    this.scan = scan;
    this.nowMs = nowMs;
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
    return !isFull() && countUnscanned(endOffset) > 0 ? endOffset : 0;
  }

  private boolean isFull() {
    return scan.partition.full.contains(scan);
  }

  private long countUnscanned(long endOffset) {
    return Math.max(0, endOffset - scan.examinedOffset()) + scan.rescan.eventCount();
  }

  ScanCounts counts() {
    PackedRangeSet excluded = scan.state.cursor.excluded;
    long excludedAhead =
        excluded.eventCount() - excluded.countBelow(scan.examinedOffset(), Long.MIN_VALUE);
    long unscanned = Math.max(0, countUnscanned(stableOffset) - excludedAhead);
    boolean isMostlyLeased = 2 * scan.state.leased.eventCount() >= scan.pendingEvents();
    boolean isStalled = unscanned > 0 && isFull() && !scan.hasReadyEvent(nowMs) && !isMostlyLeased;
    return new ScanCounts(
        scan.blocked.eventCount(), unscanned, scan.passedOver(), isStalled ? 1 : 0);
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
