package io.ottla.state.queue;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.BinaryWriter;
import io.ottla.platform.codec.RecordCodecs;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Limits when one partition of a queue may deliver: by a hold, by its {@link Turn}, and during that
 * by the queue's rate and its jobs in flight. Not thread-safe.
 *
 * <p>The rate is enforced by the generic cell rate algorithm (ITU-T I.371), whose whole state is
 * the time of the next delivery. It passes to the next holder as a duration, so that the clocks of
 * their leaders need not agree.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>No period has more deliveries than the rate limit allows.
 *   <li>Only the holder gains leases, so a count of the others remains an upper bound throughout
 *       its turn. The exception is a worker that renews an expired lease.
 * </ul>
 *
 * <h2>Checkpoint format</h2>
 *
 * <pre>{@code
 * boolean isPresent | DeliveryRules | Turn | boolean isTurnOver | long holdEndMs
 * | long heldUntilMs, heldTurn, turnEndMs, deliveries, nextDeliveryNanos, inFlightElsewhere
 * }</pre>
 */
final class Throttle {
  /** Shared by the states that have never been limited. Never modified. */
  static final Throttle NONE = new Throttle();

  /** A turn is over with its first delivery after this time. */
  private static final long TURN_MS = 400;

  /** No signal tells of a worker that waits for another's turn, so it is looked for this often. */
  private static final long TURN_CHECK_MS = 1000;

  /** Assumed in other partitions until they have been counted. */
  private static final long UNCOUNTED = Integer.MAX_VALUE;

  private static final long NANOS_PER_MS = 1_000_000;
  private static final BinaryCodec<DeliveryRules> RULES = RecordCodecs.of(DeliveryRules.class);
  private static final BinaryCodec<Turn> TURN = RecordCodecs.of(Turn.class);

  DeliveryRules rules = DeliveryRules.NONE;

  /** When a worker last asked in vain. Only this replica knows that, and apply never uses it. */
  long turnedAwayMs;

  /** The {@link ThrottleCommand.Hold#endMs} of the latest hold. */
  long holdEndMs;

  private long heldUntilMs;
  private Turn turn = Turn.NONE;
  private long heldTurn;
  private long turnEndMs;
  private boolean isTurnOver;
  private long deliveries;
  private long nextDeliveryNanos;
  private long inFlightElsewhere;

  void configure(DeliveryRules newRules, long nowMs) {
    if (rules.maxInFlight() == 0) {
      inFlightElsewhere = UNCOUNTED;
    }
    rules = newRules;
    setUntilDelivery(nextDeliveryNanos - nowMs * NANOS_PER_MS, nowMs);
  }

  /** The wait for one rate does not outlast a change to a higher one. */
  private void setUntilDelivery(long nanos, long nowMs) {
    nextDeliveryNanos = nowMs * NANOS_PER_MS + Math.min(nanos, rules.intervalNanos());
  }

  void apply(ThrottleCommand command, long nowMs) {
    switch (command) {
      case ThrottleCommand.Hold(long endMs, long delayMs) -> {
        holdEndMs = endMs;
        heldUntilMs = delayMs == 0 ? 0 : nowMs + delayMs;
      }
      case ThrottleCommand.EndTurn(Turn next) -> {
        if (isHolder() && next.number() > turn.number()) {
          turn = next;
        }
      }
      case ThrottleCommand.BeginTurn begin -> begin(begin, nowMs);
    }
  }

  private void begin(ThrottleCommand.BeginTurn command, long nowMs) {
    long number = command.turn().number();
    if (number < turn.number()) {
      return;
    }
    inFlightElsewhere = command.inFlightElsewhere();
    if (number > heldTurn) {
      turn = command.turn();
      heldTurn = number;
      turnEndMs = nowMs + TURN_MS;
      isTurnOver = false;
      deliveries = 0;
      setUntilDelivery(command.untilDeliveryNanos(), nowMs);
    }
  }

  private boolean isHolder() {
    return heldTurn > 0 && heldTurn == turn.number();
  }

  /** Returns how many deliveries may be made now. May be negative. */
  long allowance(LeasedRangeSet leased, long nowMs) {
    return Math.min(allowanceByTime(nowMs), freeSlots(leased, nowMs));
  }

  /**
   * Like {@link #allowance}, for a worker that has all leases here and obeys the maximum itself.
   */
  long allowanceOfOnlyWorker(LeasedRangeSet leased, long nowMs) {
    return inFlightElsewhere == 0 ? allowanceByTime(nowMs) : allowance(leased, nowMs);
  }

  private long allowanceByTime(long nowMs) {
    if (nowMs < heldUntilMs || (rules.takesTurns() && !isHolder())) {
      return 0;
    }
    return rules.rateJobs() == 0
        ? QueueState.NEVER
        : Math.floorDiv(-untilDeliveryNanos(nowMs), rules.intervalNanos()) + 1;
  }

  private long untilDeliveryNanos(long nowMs) {
    return Math.max(nextDeliveryNanos - nowMs * NANOS_PER_MS, -rules.toleranceNanos());
  }

  private long freeSlots(LeasedRangeSet leased, long nowMs) {
    return rules.maxInFlight() == 0
        ? QueueState.NEVER
        : rules.maxInFlight() - inFlightElsewhere - countInFlight(leased, nowMs);
  }

  private static long countInFlight(LeasedRangeSet leased, long nowMs) {
    return leased.eventCount() - leased.countDue(nowMs, QueueState.NEVER);
  }

  /** Returns how long to wait before a delivery may be allowed, or 0 if one is. */
  long waitMs(LeasedRangeSet leased, long nowMs) {
    if (allowance(leased, nowMs) > 0) {
      return 0;
    }
    if (nowMs < heldUntilMs) {
      return heldUntilMs - nowMs;
    }
    return isHolder() && freeSlots(leased, nowMs) > 0
        ? Math.ceilDiv(untilDeliveryNanos(nowMs), NANOS_PER_MS)
        : TURN_CHECK_MS;
  }

  void onDelivered(long count, long nowMs) {
    if (rules.takesTurns()) {
      nextDeliveryNanos =
          nowMs * NANOS_PER_MS + untilDeliveryNanos(nowMs) + count * rules.intervalNanos();
      deliveries += count;
      isTurnOver |= nowMs >= turnEndMs;
    }
  }

  /** Takes back deliveries that no worker has seen, such as those of aborted records. */
  void onWithdrawn(long count) {
    if (isHolder()) {
      nextDeliveryNanos -= Math.min(count, deliveries) * rules.intervalNanos();
    }
  }

  /** Keeps the remaining lengths of the hold, the turn and the wait for the next delivery. */
  void apply(ClockStep step) {
    heldUntilMs = step.shift(heldUntilMs);
    turnEndMs = step.shift(turnEndMs);
    nextDeliveryNanos += step.stepMs() * NANOS_PER_MS;
  }

  /** Forgets the turns of the queue from whose backup this state comes. */
  void onRestored() {
    turn = Turn.NONE;
    heldTurn = 0;
  }

  /**
   * Describes the partition.
   *
   * @param view if its clock has stepped, no time is taken to have passed for the limits
   */
  ThrottleStatus status(QueueView view) {
    LeasedRangeSet leased = view.state.leased;
    long untilDueMs = view.timeUntilJobDueMs();
    return new ThrottleStatus(
        rules,
        turn,
        heldTurn,
        isTurnOver,
        deliveries,
        view.hasClockStepped ? rules.intervalNanos() : untilDeliveryNanos(view.nowMs),
        view.hasClockStepped ? leased.eventCount() : countInFlight(leased, view.nowMs),
        inFlightElsewhere,
        untilDueMs,
        untilDueMs <= 0 && allowance(leased, view.nowMs) > 0,
        untilDueMs <= 0 && Math.abs(view.nowMs - turnedAwayMs) <= 2 * TURN_CHECK_MS,
        holdEndMs,
        Math.max(0, heldUntilMs - view.nowMs));
  }

  boolean isNone() {
    return equals(NONE);
  }

  void writeTo(BinaryWriter out) {
    out.putBoolean(!isNone());
    if (!isNone()) {
      RULES.write(rules, out);
      TURN.write(turn, out);
      out.putBoolean(isTurnOver).putLong(holdEndMs);
      out.putLong(heldUntilMs).putLong(heldTurn).putLong(turnEndMs);
      out.putLong(deliveries).putLong(nextDeliveryNanos).putLong(inFlightElsewhere);
    }
  }

  static Throttle readFrom(ByteBuffer in) throws IOException {
    if (in.get() == 0) {
      return NONE;
    }
    Throttle throttle = new Throttle();
    throttle.rules = RULES.read(in);
    throttle.turn = TURN.read(in);
    throttle.isTurnOver = in.get() != 0;
    throttle.holdEndMs = in.getLong();
    throttle.heldUntilMs = in.getLong();
    throttle.heldTurn = in.getLong();
    throttle.turnEndMs = in.getLong();
    throttle.deliveries = in.getLong();
    throttle.nextDeliveryNanos = in.getLong();
    throttle.inFlightElsewhere = in.getLong();
    return throttle;
  }
}
