package io.ottla.state.queue;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The part of a {@link QueueView} that only a queue with a filter or with order by key has. It
 * includes the leader's unreplicated progress, so apply must not use it.
 */
public final class ScanView {
  /** The maximum number of keys that {@link #blockedKeys} returns. */
  public static final int MAX_BLOCKED_KEYS = 5;

  /** On how many events in a row a filter that has worked before must fail to count as failing. */
  public static final int FAILING_EVENTS = 10;

  private static final long RECENT_ERROR_MS = 3_600_000;

  private final QueueScan scan;
  private final long nowMs;
  private final long stableOffset;

  /**
   * The counts that depend on scans.
   *
   * @param blocked the events that wait for an earlier event of their key
   * @param unscanned the new and redriven events that have not been examined yet
   * @param filtered the cumulative number of events that did not match, including aborted ones
   * @param filterErrors the cumulative number of events on which the filter failed. They are not
   *     included in {@code filtered}
   * @param consecutiveErrors on how many of a partition's latest events it has failed, at most. If
   *     it keeps failing without a match, the mismatches between the errors are disregarded
   * @param hasEvaluatedAny whether the current filter has handled any event without an error
   * @param keepsFailing whether the current filter has failed in the last hour, and that run of
   *     errors was not the queue's first
   */
  public record ScanCounts(
      long blocked,
      long unscanned,
      long filtered,
      long filterErrors,
      long consecutiveErrors,
      boolean hasEvaluatedAny,
      boolean keepsFailing) {
    public static final ScanCounts NONE = new ScanCounts(0, 0, 0, 0, 0, false, false);

    /** See {@link QueueCounts#filterFails}. */
    boolean filterFails(boolean hasMatchedAny) {
      return consecutiveErrors >= (hasEvaluatedAny ? FAILING_EVENTS : 1)
          || (keepsFailing && !hasMatchedAny && filterErrors >= FAILING_EVENTS);
    }

    ScanCounts plus(ScanCounts other) {
      return new ScanCounts(
          blocked + other.blocked,
          unscanned + other.unscanned,
          filtered + other.filtered,
          filterErrors + other.filterErrors,
          Math.max(consecutiveErrors, other.consecutiveErrors),
          hasEvaluatedAny || other.hasEvaluatedAny,
          keepsFailing || other.keepsFailing);
    }
  }

  /**
   * The latest event on which a filter failed.
   *
   * @param timeMs when it was scanned, in epoch milliseconds
   * @param cause the filter's code for the error
   */
  public record FilterError(String filter, long offset, long timeMs, int cause) {}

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
    ErrorRun errors = scan.state.legacy.lastErrors;
    boolean endsWithErrors = errors.count() > 0 && errors.end() >= scan.examinedOffset();
    long evaluatedEnd = endsWithErrors ? errors.first() : scan.examinedOffset();
    return new ScanCounts(
        scan.blocked.eventCount(),
        countUnscannedJobs(),
        Math.max(0, scan.passedOver() - scan.state.filterErrors),
        scan.state.filterErrors,
        Math.max(endsWithErrors ? errors.count() : 0, errorsOutsideLastRun()),
        evaluatedEnd > scan.state.legacy.filters.currentFrom(),
        errors.lastOffset() >= 0 && scan.state.filterErrors > errors.count() && hasRecentError());
  }

  private boolean hasRecentError() {
    return Math.abs(nowMs - scan.state.legacy.lastErrorMs) < RECENT_ERROR_MS;
  }

  /** Returns the errors of a failing filter that its last run does not show, or else 0. */
  private long errorsOutsideLastRun() {
    if (scan.state.legacy.errorsSinceMatch >= FAILING_EVENTS
        && scan.state.legacy.errorsSinceMatch > scan.state.legacy.lastErrors.count()
        && hasRecentError()) {
      return scan.state.legacy.errorsSinceMatch;
    }
    boolean lacksField =
        scan.examinedOffset() > scan.state.legacy.filters.currentFrom()
            && scan.partition.failingFilters.stream()
                .anyMatch(filters -> filters.contains(scan.rules.filter()));
    return lacksField ? FAILING_EVENTS : 0;
  }

  /** Returns the totals of a queue that no longer has a filter, unless they are zero. */
  static Optional<ScanCounts> countsOfEarlierFilters(QueueState state) {
    long filtered = Math.max(0, state.filtered - state.filterErrors);
    return filtered + state.filterErrors == 0
        ? Optional.empty()
        : Optional.of(new ScanCounts(0, 0, filtered, state.filterErrors, 0, true, false));
  }

  /** Returns the latest error of the current filter, if it has had any. */
  public Optional<FilterError> lastFilterError() {
    ErrorRun errors = scan.state.legacy.lastErrors;
    return errors.lastOffset() < 0
        ? Optional.empty()
        : Optional.of(
            new FilterError(
                scan.rules.filter(),
                errors.lastOffset(),
                scan.state.legacy.lastErrorMs,
                errors.cause()));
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
