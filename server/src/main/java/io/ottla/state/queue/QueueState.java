package io.ottla.state.queue;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The delivery state of one queue in one partition. Not thread-safe.
 *
 * <pre>{@code
 * log ──▶ undelivered ── take ──▶ leased ── accept ──▶ finished (not stored)
 *              ▲                  ▲ │  └── reject, or the last attempt failed ──▶ dead
 *              │             take │ ▼ release                                      │
 *              │                 waiting                                           │
 *              └───────────────────────────── redrive ─────────────────────────────┘
 * }</pre>
 *
 * There are no timers: a leased event becomes due again when its lease expires.
 *
 * <p>After many consecutive failed deliveries, the queue is <em>failing</em>: the workers, not the
 * events, are assumed to be at fault, and automatic dead-lettering is suspended until an event is
 * accepted.
 *
 * <h2>Invariants</h2>
 *
 * Each offset below {@code nextOffset} is either finished or in exactly one range. An event is
 * never delivered while another unexpired lease holds it, or after it has finished. A delivery that
 * started or ended while the queue was failing never counts as an event's last attempt.
 */
public final class QueueState {

  /** A due time that is never reached. Also used as an unbounded offset or count. */
  public static final long NEVER = Long.MAX_VALUE;

  /** The maximum number of ranges per take, because each range may require a separate log read. */
  public static final int MAX_RANGES_PER_TAKE = 100;

  /** The minimum number of consecutive failures at which the queue is considered failing. */
  private static final int FAILING_THRESHOLD = 50;

  /**
   * From this delivery attempt onwards, events are delivered individually, so that a poison event
   * does not cause others to fail.
   */
  private static final int FIRST_UNBATCHED_DELIVERY = 3;

  /**
   * The maximum number of delayed ranges that one take copies into this state. Needed because the
   * leader checks the memory budget only between entries.
   */
  private static final int MAX_COPIED_RANGES = 256;

  private static final int DELAYED_CAPACITY_FACTOR = 10;
  private static final long MAX_BACKOFF_MS = 3_600_000;

  /**
   * Events awaiting their first delivery: delayed by the producer, redriven, or about to be leased.
   */
  private final DeliveryRangeSet undelivered = new DeliveryRangeSet();

  private final DeliveryRangeSet leased = new DeliveryRangeSet();
  private final DeliveryRangeSet waiting = new DeliveryRangeSet();
  private final DeliveryRangeSet dead = new DeliveryRangeSet();
  private final List<DeliveryRangeSet> rangeSets = List.of(undelivered, leased, waiting, dead);
  private long nextOffset;
  private long consecutiveFailures;
  private long accepted;
  private long failed;
  private long expired;

  /**
   * The result of an {@link AckAndTake} command.
   *
   * @param settledCounts the number of events that each acknowledgement affected, in command order
   * @param staleAcks the acknowledgements that covered unfinished events not held by their lease
   * @param delivered the ranges assigned to the command's lease, in offset order
   */
  public record AckAndTakeResult(
      List<Long> settledCounts, List<Ack> staleAcks, List<DeliveryRange> delivered) {}

  /**
   * The current number of events in each state, and the cumulative counts of accepted, failed and
   * expired events.
   *
   * @param ready the events that are due for their first delivery
   * @param inFlight the events held by an unexpired lease
   * @param waiting the events that are delayed or awaiting redelivery
   * @param failing whether automatic dead-lettering is suspended after consecutive failures
   */
  public record QueueCounts(
      long ready,
      long inFlight,
      long waiting,
      long dead,
      long accepted,
      long failed,
      long expired,
      boolean failing) {
    public static final QueueCounts NONE = new QueueCounts(0, 0, 0, 0, 0, 0, 0, false);

    public QueueCounts plus(QueueCounts other) {
      return new QueueCounts(
          ready + other.ready,
          inFlight + other.inFlight,
          waiting + other.waiting,
          dead + other.dead,
          accepted + other.accepted,
          failed + other.failed,
          expired + other.expired,
          failing || other.failing);
    }
  }

  QueueState(long nextOffset) {
    this.nextOffset = nextOffset;
  }

  /** Drops the events below the new log start offset, and counts them as expired. */
  void trim(long startOffset) {
    rangeSets.forEach(ranges -> expired += ranges.removeBelow(startOffset));
    expired += Math.max(0, startOffset - nextOffset);
    nextOffset = Math.max(nextOffset, startOffset);
  }

  long heapBytes() {
    return undelivered.heapBytes() + leased.heapBytes() + waiting.heapBytes() + dead.heapBytes();
  }

  /**
   * The queue state evaluated at a given time and under given rules. The public methods have no
   * side effects.
   */
  public final class View {
    private final QueueRules rules;
    private final long nowMs;
    private final long endOffset;
    private final DeliveryRangeSet delays;

    /**
     * The ranges leased by the current take. They belong to no range set until the take completes.
     */
    private final List<DeliveryRange> delivered = new ArrayList<>();

    private long deliveredCount;

    View(QueueRules rules, long nowMs, long endOffset, DeliveryRangeSet delays) {
      this.rules = rules;
      this.nowMs = nowMs;
      this.endOffset = endOffset;
      this.delays = delays;
    }

    AckAndTakeResult apply(AckAndTake command) {
      List<Ack> staleAcks = command.acks().stream().filter(this::isStale).toList();
      List<Long> settledCounts = new ArrayList<>();
      command.acks().forEach(ack -> settledCounts.add(settle(ack)));
      take(command);
      delivered.sort(Comparator.comparingLong(DeliveryRange::first));
      delivered.forEach(leased::add);
      return new AckAndTakeResult(settledCounts, staleAcks, delivered);
    }

    private boolean isStale(Ack ack) {
      return undelivered.overlaps(ack.first(), ack.end())
          || waiting.overlaps(ack.first(), ack.end())
          || (ack.type() != AckType.REJECT && dead.overlaps(ack.first(), ack.end()))
          || leased.within(ack.first(), ack.end()).stream().anyMatch(r -> r.lease() != ack.lease());
    }

    private long settle(Ack ack) {
      boolean targetsDeadLetters = ack.type() == AckType.REDRIVE || ack.type() == AckType.DISCARD;
      DeliveryRangeSet ranges = targetsDeadLetters ? dead : leased;
      long settled = 0;
      for (DeliveryRange range : ranges.within(ack.first(), ack.end())) {
        if (range.lease() == ack.lease()) {
          ranges.remove(range);
          settle(ack, range);
          settled += range.count();
        }
      }
      return settled;
    }

    private void settle(Ack ack, DeliveryRange range) {
      switch (ack.type()) {
        case ACCEPT -> {
          accepted += range.count();
          consecutiveFailures = 0;
        }
        case RELEASE -> {
          if (!recordFailure(range, ack.reason())) {
            requeue(range, range.deliveries(), nowMs + retryDelayMs(ack, range.deliveries()));
          }
        }
        case REJECT -> {
          failed += range.count();
          deadLetter(range, ack.reason());
        }
        case RENEW ->
            leased.add(withLease(range, range.deliveries(), range.lease(), range.isLastAttempt()));
        case RETURN -> requeue(range, range.deliveries() - 1, 0);
        case SKIP -> expired += range.count();
        case REDRIVE -> requeue(range, 0, nowMs);
        case DISCARD -> {}
      }
    }

    /**
     * Returns the redelivery delay. Events that have exhausted their attempts, but were kept
     * because the queue is failing, wait for at least the backoff regardless of the requested
     * delay.
     */
    private long retryDelayMs(Ack ack, int deliveries) {
      long backoffMs = rules.retry().delayMs(deliveries, nowMs);
      boolean useBackoff =
          ack.delayMs() == Ack.BACK_OFF || deliveries >= rules.retry().maxDeliveries();
      return Math.max(ack.delayMs(), useBackoff ? backoffMs : 0);
    }

    private void requeue(DeliveryRange range, int deliveries, long dueMs) {
      (deliveries == 0 ? undelivered : waiting)
          .add(DeliveryRange.unleased(range.first(), range.end(), deliveries, dueMs));
    }

    private DeliveryRange withLease(
        DeliveryRange range, int deliveries, long lease, boolean isLastAttempt) {
      return new DeliveryRange(
          range.first(),
          range.end(),
          deliveries,
          nowMs + rules.leaseMs(),
          lease,
          isLastAttempt,
          "");
    }

    /**
     * Counts a failed delivery, and dead-letters the range if this was its last attempt.
     *
     * @return true if the attempts are exhausted, false if the caller must requeue or redeliver the
     *     range
     */
    private boolean recordFailure(DeliveryRange range, String reason) {
      failed += range.count();
      if (!rules.ordered()) {
        consecutiveFailures += range.count();
      } else if (delivered.isEmpty() && range.first() < firstUnfinished()) {
        // Count only the first unfinished event. Otherwise a poison event could put an ordered
        // queue into the failing state, and then block the accept needed to leave it.
        consecutiveFailures++;
      }
      boolean exhausted = range.isLastAttempt() && !isFailing();
      if (exhausted) {
        deadLetter(range, reason);
      }
      return exhausted;
    }

    private boolean isFailing() {
      return consecutiveFailures >= FAILING_THRESHOLD
          && consecutiveFailures > rules.retry().maxDeliveries();
    }

    /**
     * Dead-letters a range or, if the dead letter limit would be exceeded, requeues it with the
     * maximum backoff.
     */
    private void deadLetter(DeliveryRange range, String reason) {
      if (dead.eventCount() + range.count() <= rules.capacity()) {
        dead.add(
            new DeliveryRange(
                range.first(), range.end(), range.deliveries(), NEVER, 0, false, reason));
      } else {
        requeue(range, range.deliveries(), nowMs + MAX_BACKOFF_MS);
      }
    }

    private void take(AckAndTake command) {
      if (command.isRetry() && hasLease(command.lease())) {
        for (DeliveryRange range : leased.within(0, nextOffset)) {
          if (range.lease() == command.lease() && !deliver(range, command)) {
            break;
          }
        }
      }
      boolean canContinue = delivered.isEmpty() && !(rules.ordered() && leased.lastDueMs() > nowMs);
      int maxUndelivered = undelivered.size() + MAX_COPIED_RANGES;
      while (canContinue && deliveredCount < command.maxEvents()) {
        DeliveryRange range =
            command.prefersUntried() && hasUntried() ? undelivered.firstDue() : nextCandidate();
        if (range != null && range.dueMs() <= nowMs) {
          canContinue = deliver(range, command);
        } else if (canAdvance() && undelivered.size() < maxUndelivered) {
          advance(Math.min(command.maxEvents() - deliveredCount, remainingCapacity()));
        } else {
          canContinue = false;
        }
      }
    }

    /**
     * Leases a range or a prefix of it, or dead-letters it if its last attempt was never
     * acknowledged.
     *
     * @return whether the take may continue with more ranges
     */
    private boolean deliver(DeliveryRange range, AckAndTake command) {
      int delivery = range.deliveries() + 1;
      boolean unbatched =
          delivery > 1
              && delivery >= Math.min(FIRST_UNBATCHED_DELIVERY, rules.retry().maxDeliveries());
      long maxEvents =
          Math.min(
              command.maxEvents() - deliveredCount, delivery == 1 ? remainingCapacity() : NEVER);
      if (maxEvents <= 0 || delivered.size() >= (unbatched ? 1 : MAX_RANGES_PER_TAKE)) {
        return false;
      }
      DeliveryRange slice = range.slice(0, range.first() + (unbatched ? 1 : maxEvents));
      (range.lease() != 0 ? leased : delivery == 1 ? undelivered : waiting).remove(slice);
      if (range.lease() != 0 && recordFailure(slice, "no worker finished it")) {
        return true;
      }
      boolean isLastAttempt = delivery >= rules.retry().maxDeliveries() && !isFailing();
      delivered.add(withLease(slice, delivery, command.lease(), isLastAttempt));
      deliveredCount += slice.count();
      return !unbatched;
    }

    /** Returns the next range to deliver, even if it is not due yet, or null if there is none. */
    private @Nullable DeliveryRange nextCandidate() {
      return rules.ordered()
          ? lowestRange(undelivered.ceiling(0))
          : min(
              DeliveryRangeSet.BY_DUE,
              leased.firstDue(),
              waiting.firstDue(),
              remainingCapacity() > 0 ? undelivered.firstDue() : null);
    }

    private @Nullable DeliveryRange lowestRange(@Nullable DeliveryRange undeliveredRange) {
      return min(
          Comparator.comparingLong(DeliveryRange::first),
          leased.ceiling(0),
          waiting.ceiling(0),
          undeliveredRange);
    }

    /**
     * Returns how many more events may have their first delivery. An ordered queue does not count
     * outstanding events, because ordering already bounds them.
     */
    private long remainingCapacity() {
      return rules.capacity()
          - deliveredCount
          - (rules.ordered() ? 0 : leased.eventCount() + waiting.eventCount());
    }

    private boolean canAdvance() {
      boolean hasCapacity =
          remainingCapacity() > 0
              && (undelivered.size() < DELAYED_CAPACITY_FACTOR * rules.capacity()
                  || !delays.overlaps(nextOffset, nextOffset + 1));
      return nextOffset < endOffset && hasCapacity && !(rules.ordered() && nextCandidate() != null);
    }

    /**
     * Advances {@code nextOffset} over either one delayed range or up to {@code maxEvents}
     * undelayed events, and adds them to the undelivered set.
     */
    private void advance(long maxEvents) {
      DeliveryRange delayed = delays.ceiling(nextOffset);
      long undelayedEnd =
          Math.min(nextOffset + maxEvents, delayed == null ? endOffset : delayed.first());
      DeliveryRange range =
          delayed != null && undelayedEnd <= nextOffset
              ? delayed.slice(nextOffset, NEVER)
              : DeliveryRange.unleased(nextOffset, undelayedEnd, 0, nowMs);
      undelivered.add(range);
      nextOffset = range.end();
    }

    /** Returns whether an unordered queue has an event that is due for its first delivery. */
    public boolean hasUntried() {
      return !rules.ordered()
          && remainingCapacity() > 0
          && (canAdvance() || undelivered.countDue(nowMs, 1) > 0);
    }

    /** Returns whether the lease holds any event. */
    public boolean hasLease(long lease) {
      return leased.hasLease(lease);
    }

    /** Returns whether the acknowledgement's lease still holds every event in its range. */
    public boolean leaseHoldsAll(Ack ack) {
      return !isStale(ack)
          && leased.within(ack.first(), ack.end()).stream().mapToLong(DeliveryRange::count).sum()
              == ack.end() - ack.first();
    }

    /**
     * Returns whether every event in the acknowledgement's range has been finished, by any worker.
     */
    public boolean isFinished(Ack ack) {
      return ack.end() <= nextOffset
          && rangeSets.stream().noneMatch(ranges -> ranges.overlaps(ack.first(), ack.end()));
    }

    /**
     * Returns whether the acknowledgement would end the lease on its first event, which means that
     * it is not a duplicate. Always false for a renewal.
     */
    public boolean isAwaitingAck(Ack ack) {
      DeliveryRange range = ack.type() == AckType.RENEW ? null : leased.ceiling(ack.first());
      return range != null && range.first() <= ack.first() && range.lease() == ack.lease();
    }

    /** Returns the time until a take can make progress, which is zero or negative if it can now. */
    public long timeUntilDueMs() {
      DeliveryRange range = nextCandidate();
      long dueMs = canAdvance() ? 0 : range == null ? NEVER : range.dueMs();
      return Math.max(dueMs, rules.ordered() ? leased.lastDueMs() : 0) - nowMs;
    }

    /** Estimates how many workers could each receive an event now, up to {@code limit}. */
    public long estimateDueEvents(long limit) {
      if (timeUntilDueMs() > 0) {
        return 0;
      }
      long due =
          Math.max(
              0,
              Math.min(
                  remainingCapacity(),
                  endOffset - nextOffset + undelivered.countDue(nowMs, limit)));
      due += leased.countDue(nowMs, limit - due) + waiting.countDue(nowMs, limit - due);
      return rules.ordered() ? 1 : Math.clamp(due, 1, limit);
    }

    /** Returns the offset below which all events are finished or dead-lettered. */
    public long firstUnfinished() {
      return firstOffsetOf(lowestRange(undelivered.ceiling(0)));
    }

    /**
     * Estimates the first unfinished offset, ignoring events whose producer delay has not elapsed.
     */
    public long firstOverdue() {
      return firstOffsetOf(
          lowestRange(undelivered.countDue(nowMs, 1) > 0 ? undelivered.firstDue() : null));
    }

    private long firstOffsetOf(@Nullable DeliveryRange range) {
      return range == null ? nextOffset : range.first();
    }

    /** Returns the dead letters at or after an offset, in offset order. */
    public List<DeliveryRange> deadLettersFrom(long offset) {
      return dead.within(offset, NEVER);
    }

    public QueueCounts counts() {
      long delayed = undelivered.eventCount() - undelivered.countDue(nowMs, NEVER);
      for (DeliveryRange range : delays.within(nextOffset, endOffset)) {
        delayed += range.dueMs() > nowMs ? range.count() : 0;
      }
      long ready = Math.max(0, endOffset - nextOffset) + undelivered.eventCount() - delayed;
      long inFlight = leased.eventCount() - leased.countDue(nowMs, NEVER);
      long waitingCount = waiting.eventCount() + leased.eventCount() - inFlight + delayed;
      return new QueueCounts(
          ready, inFlight, waitingCount, dead.eventCount(), accepted, failed, expired, isFailing());
    }
  }

  private static @Nullable DeliveryRange min(
      Comparator<DeliveryRange> order, @Nullable DeliveryRange... ranges) {
    DeliveryRange min = null;
    for (DeliveryRange range : ranges) {
      min = range != null && (min == null || order.compare(range, min) < 0) ? range : min;
    }
    return min;
  }

  void writeTo(DataOutput out) throws IOException {
    for (long value : new long[] {nextOffset, consecutiveFailures, accepted, failed, expired}) {
      out.writeLong(value);
    }
    for (DeliveryRangeSet ranges : rangeSets) {
      ranges.writeTo(out);
    }
  }

  static QueueState readFrom(DataInput in) throws IOException {
    QueueState state = new QueueState(in.readLong());
    state.consecutiveFailures = in.readLong();
    state.accepted = in.readLong();
    state.failed = in.readLong();
    state.expired = in.readLong();
    for (DeliveryRangeSet ranges : state.rangeSets) {
      ranges.readFrom(in);
    }
    return state;
  }
}
