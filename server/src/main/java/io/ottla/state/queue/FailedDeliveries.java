package io.ottla.state.queue;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.QueueRules;
import java.util.List;

/**
 * Schedules the retries of the deliveries that one command ends without success, or makes dead
 * letters of them. An acknowledgement can end a delivery, and so can a take that finds its lease
 * expired. Used by the apply thread.
 */
final class FailedDeliveries {
  static final String LEASE_EXPIRED = "no worker finished it";
  static final String TIME_LIMIT_EXCEEDED = "it exceeded its time limit";

  /** The smallest unit to which retry times are rounded. */
  private static final long MIN_ROUNDING_MS = 1024;

  /** Whether retry times are rounded up, so that the ranges of adjacent events coalesce. */
  final boolean roundsRetryTimes;

  /** The same for postponed events that have no counted delivery. */
  private final boolean roundsUntriedTimes;

  private final QueueView view;
  private final QueueState state;
  private final QueueRules rules;
  private final long nowMs;

  /** New due times are rounded in a range set that is larger than {@code maxExactBytes}. */
  FailedDeliveries(QueueView view, long maxExactBytes) {
    this.view = view;
    this.state = view.state;
    this.rules = view.rules;
    this.nowMs = view.nowMs;
    this.roundsRetryTimes = state.retrying.heapBytes() > maxExactBytes;
    this.roundsUntriedTimes = state.untried.heapBytes() > maxExactBytes;
  }

  /** A suspect waits among the retries, where it delays no other, and is then isolated again. */
  void postpone(DeliveryRange range, Ack ack) {
    addHistory(JobHistory.Type.POSTPONED, range, ack.reason());
    int deliveries = range.deliveries() - 1;
    boolean isRounded = deliveries == 0 ? roundsUntriedTimes : roundsRetryTimes;
    long dueMs = dueTimeMs(ack.delayMs(), isRounded);
    ExpiredLease expired = state.isIsolated(range) ? ExpiredLease.REVOKED : ExpiredLease.NONE;
    state
        .waitingAfter(deliveries)
        .add(new DeliveryRange(range.first(), range.end(), deliveries, dueMs, 0, "", expired));
  }

  void release(DeliveryRange range, Ack ack) {
    if (isExhausted(range)) {
      reject(range, ack.reason());
    } else {
      recordFailure(range, ack.reason());
      retryAfter(
          range, ack.delayMs() == Ack.BACK_OFF ? backoffMs(range) : ack.delayMs(), ack.reason());
    }
  }

  void reject(DeliveryRange range, String reason) {
    recordFailure(range, reason);
    deadLetter(range, reason);
  }

  private void recordFailure(DeliveryRange range, String reason) {
    state.recordFailure(range, reason, nowMs);
    addHistory(JobHistory.Type.FAILED, range, reason);
  }

  void deadLetter(DeliveryRange range, String reason) {
    state.deadLetter(range, reason, nowMs);
    addHistory(JobHistory.Type.DEAD_LETTERED, range, "");
  }

  private void addHistory(JobHistory.Type type, DeliveryRange range, String reason) {
    state.history.add(type, range, nowMs, reason);
  }

  boolean isExhausted(DeliveryRange range) {
    return range.deliveries() >= rules.retry().maxDeliveries();
  }

  private long backoffMs(DeliveryRange range) {
    // Adjacent events can coalesce only if they have the same jitter.
    long seed = roundsRetryTimes ? 0 : range.first() ^ range.lease();
    return rules.retry().delayMs(range.deliveries(), seed);
  }

  void retryAfter(DeliveryRange range, long delayMs, String reason) {
    // Different reasons and leases would keep adjacent ranges from coalescing.
    String kept = roundsRetryTimes ? "" : QueueState.storable(reason);
    long dueMs =
        delayMs == 0 && !roundsRetryTimes && view.ifDue(state.leased.firstDue()) == null
            ? QueueState.undelayedDueMs(state.retrying, nowMs)
            : dueTimeMs(delayMs, roundsRetryTimes);
    if (dueMs == 0) {
      state.onRequeued(List.of(range), nowMs);
    }
    state.retrying.add(
        new DeliveryRange(
            range.first(),
            range.end(),
            range.deliveries(),
            dueMs,
            0,
            kept,
            roundsRetryTimes ? ExpiredLease.NONE : range.expiredLease()));
  }

  private long dueTimeMs(long delayMs, boolean isRounded) {
    long unitMs = isRounded ? Math.max(MIN_ROUNDING_MS, Long.highestOneBit(delayMs / 2)) : 1;
    return Math.ceilDiv(nowMs + delayMs, unitMs) * unitMs;
  }

  /** Removes a range. If it is still leased, that delivery has failed. */
  void removeForRetry(DeliveryRange range) {
    if (range.lease() != 0) {
      recordFailure(range, expiryReason(range));
    }
    state.remove(range);
  }

  String expiryReason(DeliveryRange range) {
    return view.deadlineMs(range) <= Math.min(range.dueMs(), nowMs)
        ? TIME_LIMIT_EXCEEDED
        : LEASE_EXPIRED;
  }
}
