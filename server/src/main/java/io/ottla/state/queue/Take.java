package io.ottla.state.queue;

import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueCommand.TakeMode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Leases the events that are due to the worker of one {@link AckAndTake}. Used once, by the apply
 * thread.
 *
 * <p>While an unordered queue has both retries and first deliveries due, its takes begin with each
 * in turn, so that neither starves the other.
 */
final class Take {
  /**
   * From this delivery attempt onwards, events are delivered individually, so that a poison event
   * does not cause others to fail.
   */
  private static final int FIRST_UNBATCHED_DELIVERY = 3;

  /**
   * Beyond this number of {@linkplain QueueState#suspects suspects}, only last deliveries are
   * isolated, so that a queue recovers quickly from workers that crashed on every event.
   */
  static final int MAX_SUSPECTS = 32;

  /**
   * The minimum time for which an event waits for a late acknowledgement or renewal, once the
   * worker of its expired lease has sent a take. It covers the backoff and the timeouts of other
   * requests.
   */
  static final long LATE_ACK_WAIT_MS = 30_000;

  /** The maximum number of ranges that a take examines. */
  private static final int MAX_STEPS = 1000;

  private static final String NO_ATTEMPTS_LEFT = "it has no delivery attempts left";

  private final QueueView view;
  private final QueueState state;
  private final QueueRules rules;
  private final long nowMs;
  private final AckAndTake command;
  private final FailedDeliveries failures;

  /** The ranges leased by this take. They belong to no range set until it completes. */
  private final List<DeliveryRange> delivered = new ArrayList<>();

  /** The {@link TakeIds} of the {@link #delivered} ranges, by first offset. */
  private final Map<Long, int[]> deliveredTakeIds = new HashMap<>();

  /** The number of new deliveries that the {@link Throttle} allows this take. */
  private long allowance;

  /** The number of events with which {@link #take} began. */
  private long maxEvents;

  /** The number of events that this take may still deliver. */
  private long remaining;

  Take(QueueView view, AckAndTake command, FailedDeliveries failures) {
    this.view = view;
    this.state = view.state;
    this.rules = view.rules;
    this.nowMs = view.nowMs;
    this.command = command;
    this.failures = failures;
    this.remaining = command.maxEvents();
    this.allowance =
        command.mode() == TakeMode.AHEAD && holdsAllLeases()
            ? state.throttle.allowanceOfOnlyWorker(state.leased, nowMs)
            : view.allowance();
  }

  private boolean holdsAllLeases() {
    return state.leased.ranges().stream()
        .allMatch(range -> range.dueMs() <= nowMs || command.hasTagOf(range.lease()));
  }

  /**
   * Returns the ranges that the command's lease has got, in offset order.
   *
   * @param mayTake if false, the take only repeats what its lease already holds
   */
  List<DeliveryRange> apply(boolean mayTake) {
    if (view.hasLease(command.lease())) {
      repeatTake();
    }
    if (delivered.isEmpty() && mayTake && !view.isRechecking()) {
      take();
    }
    delivered.sort(DeliveryRange.BY_OFFSET);
    delivered.forEach(range ->
        state.leased.add(range, Objects.requireNonNull(deliveredTakeIds.get(range.first()))));
    state.leased.recordTakeTime(delivered, nowMs, rules);
    return delivered;
  }

  private boolean isHeldByThisTake(DeliveryRange range) {
    return state.leased.isHeldBy(range, command.takeId());
  }

  /** Delivers the events of a take again, if the server or the worker did not get its result. */
  private void repeatTake() {
    List<DeliveryRange> held = state.leased.heldBy(command.lease());
    List<DeliveryRange> own = held.stream().filter(this::isHeldByThisTake).toList();
    if (!own.isEmpty()) {
      repeat(own);
    } else if (command.mode() != TakeMode.NEW) {
      repeat(held);
    }
  }

  private void repeat(List<DeliveryRange> ranges) {
    for (DeliveryRange range : ranges) {
      if (isFull()) {
        return;
      }
      int[] takeIds = state.leased.takeIdsOf(range);
      if (isHeldByThisTake(range)) {
        leaseAgain(range, takeIds);
      } else if (range.dueMs() <= nowMs) {
        if (view.isRechecking()
            || allowance <= 0
            || !deliver(range.slice(0, range.first() + Math.min(allowance, range.count())))) {
          return;
        }
      } else if (takeIds.length < TakeIds.MAX_COUNT) {
        leaseAgain(range, TakeIds.with(takeIds, command.takeId()));
      } else if (rules.ordered()) {
        return;
      }
    }
  }

  /** Leases a prefix of a leased range, without counting a delivery. */
  private void leaseAgain(DeliveryRange range, int[] takeIds) {
    DeliveryRange prefix = range.slice(0, range.first() + remaining);
    state.leased.remove(prefix);
    lease(prefix, prefix.deliveries(), takeIds);
  }

  private void take() {
    maxEvents = Math.min(command.maxEvents(), allowance);
    remaining = Math.min(remaining, maxEvents);
    if (state.scan != null && remaining > 0 && !state.scan.isBehind(view.stableOffset)) {
      state.scan.delayed.requeueDue(view.index, view.share.requeuedBytes(), nowMs);
    }
    boolean prefersRetries = !command.prefersUntried() && !state.lastTakeBeganWithRetry;
    boolean canContinue = true;
    for (int step = 0; canContinue && step < MAX_STEPS && !isFull(); step++) {
      KeyRounds rounds = state.keyRounds();
      if (state.throttle.rules.isFair() && rounds != null) {
        rounds.advance(delivered, nowMs);
      }
      if (rules.ordered()) {
        canContinue = deliverLowest();
      } else if (prefersRetries) {
        canContinue = deliverRetry() || deliverUntried();
      } else {
        canContinue = deliverUntried() || deliverRetry();
      }
    }
    if (!delivered.isEmpty()) {
      state.lastTakeBeganWithRetry = delivered.getFirst().deliveries() > 1;
    }
  }

  private boolean isFull() {
    return remaining <= 0 || delivered.size() >= QueueState.MAX_RANGES_PER_TAKE;
  }

  private boolean canAddLease() {
    return state.leased.size() + delivered.size() < view.share.leasedRanges();
  }

  private boolean deliverLowest() {
    // Expired leases further ahead must not prevent the delivery of the first range.
    boolean mayDeliver = delivered.isEmpty() ? state.leased.lastDueMs() <= nowMs : canAddLease();
    DeliveryRange range = mayDeliver ? view.ifDue(view.lowestUnfinished()) : null;
    if (range != null && range.deliveries() == 0 && state.scan == null) {
      // No pending event can finish before the lowest, so only dead letters may keep it out.
      boolean mayAdmitOne = delivered.isEmpty() && !view.waitsForDeadLetters(range);
      long maxEvents = Math.max(admissibleEvents(), mayAdmitOne ? 1 : 0);
      return maxEvents > 0 && deliver(range.slice(0, range.first() + maxEvents));
    }
    return range != null && deliverAfterBackoff(range);
  }

  /** Returns how many events this take may still admit. May be negative. */
  private long admissibleEvents() {
    long taken = maxEvents - remaining;
    return Math.min(remaining, view.admissibleEvents() - taken);
  }

  private boolean deliverRetry() {
    DeliveryRange range = view.ifDue(canAddLease() ? view.nextRetry() : state.leased.firstDue());
    return range != null && deliverAfterBackoff(range);
  }

  private boolean deliverUntried() {
    if (!canAddLease()) {
      return false;
    }
    KeyRounds rounds = state.keyRounds();
    DeliveryRange pending = view.ifDue(state.untried.firstDue());
    if (pending != null && state.scan != null && (rounds == null || !rounds.limitsKeys())) {
      // Scans leave many short ranges, so they are removed together.
      long maxRanges =
          Math.min(QueueState.MAX_RANGES_PER_TAKE, view.share.leasedRanges() - state.leased.size());
      state
          .untried
          .removeFirstDue(remaining, maxRanges - delivered.size())
          .forEach(range -> lease(range, 1));
      return true;
    }
    return pending != null ? deliver(pending) : deliverUnadmitted();
  }

  private boolean deliverUnadmitted() {
    long maxEvents = admissibleEvents();
    if (maxEvents <= 0) {
      return false;
    }
    DeliveryRange requeued = view.ifDue(view.requeued.firstDue());
    if (requeued != null) {
      return deliver(requeued.slice(0, requeued.first() + maxEvents));
    }
    DeliveryRange range = state.cursor.takeDue(view.index, view.endOffset, nowMs, maxEvents);
    if (range != null) {
      lease(range, 1);
    }
    return range != null;
  }

  /**
   * Like {@link #deliver}, except that a range whose lease has expired first waits for its {@link
   * #expiryDelayMs}, and then possibly among the suspects.
   */
  private boolean deliverAfterBackoff(DeliveryRange due) {
    if (due.deliveries() == 0 || failures.isExhausted(due)) {
      return deliver(due);
    }
    if (state.suspects.overlaps(due.first(), due.end())) {
      return deliverSuspect(due);
    }
    DeliveryRange range =
        due.lease() != 0
            ? view.asExpired(due)
            : state.retrying.within(due.first(), due.end(), 1).getFirst();
    String reason = range.lease() != 0 ? failures.expiryReason(range) : range.reason();
    long delayMs = range.lease() != 0 ? expiryDelayMs(range) : 0;
    if (delayMs > 0) {
      failures.removeForRetry(range);
      failures.retryAfter(range, delayMs, reason);
      return true;
    }
    long suspectCount = countSuspects(range);
    if (suspectCount <= 0) {
      return deliver(range);
    }
    var suspects =
        new DeliveryRange(
            range.first(),
            range.first() + suspectCount,
            range.deliveries(),
            0,
            0,
            reason,
            range.expiredLease());
    failures.removeForRetry(range.slice(0, suspects.end()));
    state.suspects.add(suspects);
    state.onRequeued(List.of(suspects), nowMs);
    return true;
  }

  /**
   * Returns how long the events of an expired lease must still wait. The duration of the lease
   * counts toward the retry policy's delay. A take from the lease's own worker shows that it has
   * not crashed, so it is probably about to acknowledge or renew.
   */
  private long expiryDelayMs(DeliveryRange range) {
    long delayMs = (failures.roundsRetryTimes ? rules.dueMs(range, 0) : rules.dueMs(range)) - nowMs;
    boolean awaitsAck = command.isFromWorkerOf(range.lease()) && nowMs < view.deadlineMs(range);
    return awaitsAck ? Math.max(delayMs, LATE_ACK_WAIT_MS) : delayMs;
  }

  /** Returns how many of the first events of a range must be isolated. May be negative. */
  private long countSuspects(DeliveryRange range) {
    int delivery = range.deliveries() + 1;
    if (range.expiredLease().id() == 0 || !isUnbatched(delivery)) {
      return 0;
    }
    return delivery == rules.retry().maxDeliveries()
        ? range.count()
        : Math.min(range.count(), MAX_SUSPECTS - state.suspects.eventCount());
  }

  private boolean deliverSuspect(DeliveryRange range) {
    if (!delivered.isEmpty()) {
      return false;
    }
    state.isolatedOffset = range.first();
    remaining = 1;
    return deliver(range);
  }

  private boolean isUnbatched(int delivery) {
    return delivery > 1
        && delivery >= Math.min(FIRST_UNBATCHED_DELIVERY, rules.retry().maxDeliveries());
  }

  /** Leases a prefix of a range, or dead-letters the range. Returns whether anything changed. */
  private boolean deliver(DeliveryRange range) {
    if (failures.isExhausted(range)) {
      String reason = range.lease() != 0 ? failures.expiryReason(range) : NO_ATTEMPTS_LEFT;
      DeliveryRange failed = range.lease() != 0 ? view.asExpired(range) : range;
      failures.removeForRetry(range);
      failures.deadLetter(failed, reason);
      return true;
    }
    KeyRounds rounds = state.keyRounds();
    if (rounds != null && rounds.limitsKeys()) {
      DeliveryRange job = range.slice(0, range.first() + 1);
      long keyHash = rounds.keyToWaitFor(job.first());
      if (keyHash == Scan.NO_KEY) {
        return leasePrefix(job);
      }
      DeliveryRange waiting = job.lease() != 0 ? view.asExpired(job) : job;
      failures.removeForRetry(job);
      rounds.sendBack(waiting, keyHash);
      return true;
    }
    return leasePrefix(range);
  }

  private boolean leasePrefix(DeliveryRange range) {
    int delivery = range.deliveries() + 1;
    if (isUnbatched(delivery)) {
      if (!delivered.isEmpty()) {
        return false;
      }
      remaining = 1;
    }
    DeliveryRange prefix = range.slice(0, range.first() + remaining);
    failures.removeForRetry(prefix);
    lease(prefix, delivery);
    return true;
  }

  private void lease(DeliveryRange range, int delivery) {
    lease(range, delivery, TakeIds.of(command.takeId()));
    allowance -= range.count();
    state.throttle.onDelivered(range.count(), nowMs);
    KeyRounds rounds = state.keyRounds();
    if (rounds != null) {
      rounds.onDelivered(range, delivery);
    }
  }

  private void lease(DeliveryRange range, int delivery, int[] takeIds) {
    var leased =
        new DeliveryRange(
            range.first(), range.end(), delivery, view.leaseExpiryMs(), command.lease(), "");
    boolean mayCoalesce =
        !delivered.isEmpty()
            && Arrays.equals(takeIds, deliveredTakeIds.get(delivered.getLast().first()));
    if (mayCoalesce) {
      leased.appendTo(delivered);
    } else {
      delivered.add(leased);
    }
    deliveredTakeIds.put(delivered.getLast().first(), takeIds);
    remaining -= range.count();
  }
}
