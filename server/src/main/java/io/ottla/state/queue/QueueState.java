package io.ottla.state.queue;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueCommand.Verdict;
import io.ottla.state.queue.QueueCommand.Work;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of one queue in one partition. One owner.
 *
 * <pre>{@code
 * next ──▶ unseen ── take ──▶ leased ── accept ──▶ finished, and not stored
 *            ▲                ▲ │  └── reject, or the last delivery failed ──▶ dead
 *            │           take │ ▼ release                                       │
 *            │               waiting                                            │
 *            └─────────────────────────── redrive ──────────────────────────────┘
 * }</pre>
 *
 * There are no timers: a leased event is simply due again when its lease is over.
 *
 * <h2>Always true</h2>
 *
 * Each offset below {@code next} is finished, or in exactly one run. Nobody is given an event while
 * another lease for it lasts. A finished event is never given again. No event dies of a delivery
 * that began or ended while the queue was failing.
 */
public final class QueueState {
  public static final long NEVER = Long.MAX_VALUE;

  /** The most runs that one take gives, as each may need a read of its own. */
  public static final int MOST_RUNS = 100;

  /** The number of failures in a row from which the workers are to blame, and not the events. */
  private static final int FAILING = 50;

  /** From this delivery on, an event comes alone. A poison event then takes no others with it. */
  private static final int ALONE_FROM = 3;

  /**
   * The most delayed runs that one take copies. The leader sees full memory only between entries.
   */
  private static final int MOST_COPIED_RUNS = 256;

  private static final int DELAYED_RUNS_PER_ROOM = 10;
  private static final long LONGEST_BACK_OFF_MS = 3_600_000;

  /** Events without a delivery: delayed on publish, redriven, or about to be given. */
  private final DeliveryRangeSet unseen = new DeliveryRangeSet();

  private final DeliveryRangeSet leased = new DeliveryRangeSet();
  private final DeliveryRangeSet waiting = new DeliveryRangeSet();
  private final DeliveryRangeSet dead = new DeliveryRangeSet();
  private final List<DeliveryRangeSet> all = List.of(unseen, leased, waiting, dead);
  private long next;
  private long failuresInARow;
  private long accepted;
  private long failed;
  private long expired;

  /**
   * The result of a {@link Work}.
   *
   * @param settled for each ack, the number of events that it has changed
   * @param lost the acks that name unfinished events which their lease did not have
   */
  public record WorkResult(List<Long> settled, List<Ack> lost, List<DeliveryRange> given) {}

  /**
   * The numbers of events in each state, and of all that were ever accepted, failed or expired.
   *
   * @param fresh the events that are due for their first delivery
   */
  public record QueueCounts(
      long fresh,
      long inWork,
      long waiting,
      long dead,
      long accepted,
      long failed,
      long expired,
      boolean failing) {
    public static final QueueCounts NONE = new QueueCounts(0, 0, 0, 0, 0, 0, 0, false);

    public QueueCounts plus(QueueCounts other) {
      return new QueueCounts(
          fresh + other.fresh,
          inWork + other.inWork,
          waiting + other.waiting,
          dead + other.dead,
          accepted + other.accepted,
          failed + other.failed,
          expired + other.expired,
          failing || other.failing);
    }
  }

  QueueState(long next) {
    this.next = next;
  }

  /** Forgets the events that retention has removed. */
  void trim(long startOffset) {
    all.forEach(runs -> expired += runs.removeBelow(startOffset));
    expired += Math.max(0, startOffset - next);
    next = Math.max(next, startOffset);
  }

  long heapBytes() {
    return unseen.heapBytes() + leased.heapBytes() + waiting.heapBytes() + dead.heapBytes();
  }

  /** The state at one time, under one set of rules. Its public methods change nothing. */
  public final class Moment {
    private final QueueRules rules;
    private final long nowMs;
    private final long endOffset;
    private final DeliveryRangeSet delays;

    /** The runs of the current take. They are in no tree until it ends. */
    private final List<DeliveryRange> given = new ArrayList<>();

    private long givenEvents;

    Moment(QueueRules rules, long nowMs, long endOffset, DeliveryRangeSet delays) {
      this.rules = rules;
      this.nowMs = nowMs;
      this.endOffset = endOffset;
      this.delays = delays;
    }

    WorkResult apply(Work work) {
      List<Ack> lost = work.acks().stream().filter(this::isLost).toList();
      List<Long> settled = new ArrayList<>();
      work.acks().forEach(ack -> settled.add(settle(ack)));
      take(work);
      given.sort(Comparator.comparingLong(DeliveryRange::first));
      given.forEach(leased::add);
      return new WorkResult(settled, lost, given);
    }

    private boolean isLost(Ack ack) {
      return unseen.hasAny(ack.first(), ack.end())
          || waiting.hasAny(ack.first(), ack.end())
          || (ack.verdict() != Verdict.REJECT && dead.hasAny(ack.first(), ack.end()))
          || leased.within(ack.first(), ack.end()).stream().anyMatch(r -> r.lease() != ack.lease());
    }

    private long settle(Ack ack) {
      boolean isOfDead = ack.verdict() == Verdict.REDRIVE || ack.verdict() == Verdict.DISCARD;
      DeliveryRangeSet runs = isOfDead ? dead : leased;
      long settled = 0;
      for (DeliveryRange run : runs.within(ack.first(), ack.end())) {
        if (run.lease() == ack.lease()) {
          runs.remove(run);
          settle(ack, run);
          settled += run.count();
        }
      }
      return settled;
    }

    private void settle(Ack ack, DeliveryRange run) {
      switch (ack.verdict()) {
        case ACCEPT -> {
          accepted += run.count();
          failuresInARow = 0;
        }
        case RELEASE -> {
          if (!diesOfFailure(run, ack.reason())) {
            rest(run, run.deliveries(), nowMs + delayMs(ack, run.deliveries()));
          }
        }
        case REJECT -> {
          failed += run.count();
          bury(run, ack.reason());
        }
        case RENEW -> leased.add(lease(run, run.deliveries(), run.lease(), run.isLast()));
        case UNDO -> rest(run, run.deliveries() - 1, 0);
        case SKIP -> expired += run.count();
        case REDRIVE -> rest(run, 0, nowMs);
        case DISCARD -> {}
      }
    }

    /** Events that only live because the queue is failing back off, whatever the worker wants. */
    private long delayMs(Ack ack, int deliveries) {
      long backOffMs = Math.min(1000L << Math.min(deliveries - 1, 20), LONGEST_BACK_OFF_MS);
      boolean backsOff = ack.delayMs() == Ack.BACK_OFF || deliveries >= rules.maxDeliveries();
      return Math.max(ack.delayMs(), backsOff ? backOffMs : 0);
    }

    private void rest(DeliveryRange run, int deliveries, long dueMs) {
      (deliveries == 0 ? unseen : waiting)
          .add(DeliveryRange.idle(run.first(), run.end(), deliveries, dueMs));
    }

    private DeliveryRange lease(DeliveryRange run, int deliveries, long lease, boolean isLast) {
      return new DeliveryRange(
          run.first(), run.end(), deliveries, nowMs + rules.leaseMs(), lease, isLast, "");
    }

    /** Counts a failed delivery, and buries the run if it was its last. */
    private boolean diesOfFailure(DeliveryRange run, String reason) {
      failed += run.count();
      if (!rules.ordered()) {
        failuresInARow += run.count();
      } else if (given.isEmpty() && run.first() < firstUnfinished()) {
        // Only the first event counts. No accept could end a failing that a poison event has begun.
        failuresInARow++;
      }
      boolean dies = run.isLast() && !isFailing();
      if (dies) {
        bury(run, reason);
      }
      return dies;
    }

    private boolean isFailing() {
      return failuresInARow >= FAILING && failuresInARow > rules.maxDeliveries();
    }

    private void bury(DeliveryRange run, String reason) {
      if (dead.events() + run.count() <= rules.room()) {
        dead.add(
            new DeliveryRange(run.first(), run.end(), run.deliveries(), NEVER, 0, false, reason));
      } else {
        rest(run, run.deliveries(), nowMs + LONGEST_BACK_OFF_MS);
      }
    }

    private void take(Work work) {
      if (work.again() && holds(work.lease())) {
        for (DeliveryRange run : leased.within(0, next)) {
          if (run.lease() == work.lease() && !give(run, work)) {
            break;
          }
        }
      }
      boolean goesOn = given.isEmpty() && !(rules.ordered() && leased.lastDueMs() > nowMs);
      int mostUnseen = unseen.size() + MOST_COPIED_RUNS;
      while (goesOn && givenEvents < work.maxEvents()) {
        DeliveryRange run = candidate();
        if (run != null && run.dueMs() <= nowMs) {
          goesOn = give(run, work);
        } else if (mayAdvance() && unseen.size() < mostUnseen) {
          advance(Math.min(work.maxEvents() - givenEvents, room()));
        } else {
          goesOn = false;
        }
      }
    }

    /** Gives a run or its beginning, unless that dies instead. Returns whether more may follow. */
    private boolean give(DeliveryRange run, Work work) {
      int delivery = run.deliveries() + 1;
      boolean alone = delivery > 1 && delivery >= Math.min(ALONE_FROM, rules.maxDeliveries());
      long most = Math.min(work.maxEvents() - givenEvents, delivery == 1 ? room() : NEVER);
      if (most <= 0 || given.size() >= (alone ? 1 : MOST_RUNS)) {
        return false;
      }
      DeliveryRange part = run.part(0, run.first() + (alone ? 1 : most));
      (run.lease() != 0 ? leased : delivery == 1 ? unseen : waiting).remove(part);
      if (run.lease() != 0 && diesOfFailure(part, "no worker finished it")) {
        return true;
      }
      boolean isLast = delivery >= rules.maxDeliveries() && !isFailing();
      given.add(lease(part, delivery, work.lease(), isLast));
      givenEvents += part.count();
      return !alone;
    }

    /** Returns the run that is given next, whether it is due or not. */
    private @Nullable DeliveryRange candidate() {
      return rules.ordered()
          ? lowest(unseen.from(0))
          : least(
              DeliveryRangeSet.BY_DUE,
              leased.firstDue(),
              waiting.firstDue(),
              room() > 0 ? unseen.firstDue() : null);
    }

    private @Nullable DeliveryRange lowest(@Nullable DeliveryRange ofUnseen) {
      return least(
          Comparator.comparingLong(DeliveryRange::first),
          leased.from(0),
          waiting.from(0),
          ofUnseen);
    }

    /**
     * Returns how many events may get a first delivery. An ordered queue has its order as a bound.
     */
    private long room() {
      return rules.room()
          - givenEvents
          - (rules.ordered() ? 0 : leased.events() + waiting.events());
    }

    private boolean mayAdvance() {
      boolean hasRoom =
          room() > 0
              && (unseen.size() < DELAYED_RUNS_PER_ROOM * rules.room()
                  || !delays.hasAny(next, next + 1));
      return next < endOffset && hasRoom && !(rules.ordered() && candidate() != null);
    }

    /** Moves {@code next} over one delayed run, or over events without a delay. */
    private void advance(long most) {
      DeliveryRange delayed = delays.from(next);
      long plainEnd = Math.min(next + most, delayed == null ? endOffset : delayed.first());
      DeliveryRange run =
          delayed != null && plainEnd <= next
              ? delayed.part(next, NEVER)
              : DeliveryRange.idle(next, plainEnd, 0, nowMs);
      unseen.add(run);
      next = run.end();
    }

    /** Returns whether the lease has any event. */
    public boolean holds(long lease) {
      return leased.hasLease(lease);
    }

    /** Returns whether the ack's lease still holds each of its events. */
    public boolean awaitsAll(Ack ack) {
      return !isLost(ack)
          && leased.within(ack.first(), ack.end()).stream().mapToLong(DeliveryRange::count).sum()
              == ack.end() - ack.first();
    }

    /** Returns whether each event of the ack was given and finished, by any worker. */
    public boolean isFinished(Ack ack) {
      return ack.end() <= next
          && all.stream().noneMatch(runs -> runs.hasAny(ack.first(), ack.end()));
    }

    /**
     * Returns whether an ack would still end its lease of its first event, so that it is no
     * repetition.
     */
    public boolean awaits(Ack ack) {
      DeliveryRange run = ack.verdict() == Verdict.RENEW ? null : leased.from(ack.first());
      return run != null && run.first() <= ack.first() && run.lease() == ack.lease();
    }

    /** Returns the time until a take has something to do; not positive if it has now. */
    public long untilDueMs() {
      DeliveryRange run = candidate();
      long dueMs = mayAdvance() ? 0 : run == null ? NEVER : run.dueMs();
      return Math.max(dueMs, rules.ordered() ? leased.lastDueMs() : 0) - nowMs;
    }

    /** Returns about how many workers could each get an event now, up to {@code enough}. */
    public long dueEvents(long enough) {
      if (untilDueMs() > 0) {
        return 0;
      }
      long due = Math.max(0, Math.min(room(), endOffset - next + unseen.dueEvents(nowMs, enough)));
      due += leased.dueEvents(nowMs, enough - due) + waiting.dueEvents(nowMs, enough - due);
      return rules.ordered() ? 1 : Math.clamp(due, 1, enough);
    }

    /** Returns the offset below which all events are finished or dead. */
    public long firstUnfinished() {
      return firstOf(lowest(unseen.from(0)));
    }

    /** Returns about the first unfinished offset, without events that their publisher delays. */
    public long firstOverdue() {
      return firstOf(lowest(unseen.dueEvents(nowMs, 1) > 0 ? unseen.firstDue() : null));
    }

    private long firstOf(@Nullable DeliveryRange run) {
      return run == null ? next : run.first();
    }

    public List<DeliveryRange> deadFrom(long offset) {
      return dead.within(offset, NEVER);
    }

    public QueueCounts counts() {
      long delayed = unseen.events() - unseen.dueEvents(nowMs, NEVER);
      for (DeliveryRange run : delays.within(next, endOffset)) {
        delayed += run.dueMs() > nowMs ? run.count() : 0;
      }
      long fresh = Math.max(0, endOffset - next) + unseen.events() - delayed;
      long inWork = leased.events() - leased.dueEvents(nowMs, NEVER);
      long resting = waiting.events() + leased.events() - inWork + delayed;
      return new QueueCounts(
          fresh, inWork, resting, dead.events(), accepted, failed, expired, isFailing());
    }
  }

  private static @Nullable DeliveryRange least(
      Comparator<DeliveryRange> order, @Nullable DeliveryRange... runs) {
    DeliveryRange least = null;
    for (DeliveryRange run : runs) {
      least = run != null && (least == null || order.compare(run, least) < 0) ? run : least;
    }
    return least;
  }

  void writeTo(DataOutput out) throws IOException {
    for (long number : new long[] {next, failuresInARow, accepted, failed, expired}) {
      out.writeLong(number);
    }
    for (DeliveryRangeSet runs : all) {
      runs.writeTo(out);
    }
  }

  static QueueState readFrom(DataInput in) throws IOException {
    QueueState state = new QueueState(in.readLong());
    state.failuresInARow = in.readLong();
    state.accepted = in.readLong();
    state.failed = in.readLong();
    state.expired = in.readLong();
    for (DeliveryRangeSet runs : state.all) {
      runs.readFrom(in);
    }
    return state;
  }
}
