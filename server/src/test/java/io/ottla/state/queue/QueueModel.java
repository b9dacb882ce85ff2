package io.ottla.state.queue;

import io.ottla.platform.time.ClockReading;
import io.ottla.state.datagroup.StateUsages;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueCommand.TakeMode;
import io.ottla.state.queue.QueueResult.AckAndTakeResult;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.storage.record.Delay;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Runs a random sequence of operations on a queue and checks it against a per-offset reference
 * model. Workers acknowledge late, retry requests and use stale leases. For one seed in 16, a
 * second replica repeatedly restarts from its checkpoint. For one in 8, another queue on the same
 * partition fills the limit on queue state. For one in 3, ordering is switched on and off.
 *
 * <p>A violation throws an {@link AssertionError} whose message starts with the name of the
 * invariant.
 */
public final class QueueModel implements Runnable {
  private static final int STEPS = 2000;
  private static final QueueKey KEY = new QueueKey(new UUID(1, 2), 0, 7);
  private static final QueueKey NEIGHBOR = new QueueKey(KEY.topicId(), 0, 8);
  private static final long LIMIT_BYTES = 200_000;
  private static final StateLimits LIMITS =
      StateLimits.UNLIMITED.with(StateKind.QUEUE_STATE, LIMIT_BYTES);
  private static final AckType[] ACK_TYPES = AckType.values();

  private final long seed;
  private final SplittableRandom random;
  private QueueRules rules;
  private final QueueTable table = new QueueTable(() -> LIMITS, () -> 10);
  private final List<EventState> events = new ArrayList<>();
  private final List<DeliveryRange> deliveredRanges = new ArrayList<>();
  private QueueTable replica;
  private long nowMs = 1_000_000;
  private int startOffset;

  /** Whether the previous take omitted a due first delivery, or a due retry. */
  private boolean omittedFirstDeliveries;

  private boolean omittedRetries;

  /** All events below this offset are finished. */
  private int firstUnfinished;

  /** The last event that had to be delivered in isolation, and its lease. */
  private EventState isolated;

  private long isolatedLease;
  private long isolatedUntilMs;

  /**
   * The first wrong outcome. It is thrown only at the end, because a lost or revived job has a
   * wrong outcome too, which would hide the invariant that names the cause.
   */
  private AssertionError wrongOutcome;

  private static final class EventState {
    int deliveries;

    /** The number of takes that have returned the latest delivery. */
    int takes;

    long lease;
    long dueMs;
    boolean isFinished;
    boolean isDead;
    boolean isRejected;

    /** Null until an acknowledgement finishes the event. */
    JobOutcome outcome;

    /** The lease that can still accept the event: that of its last delivery, until it has ended. */
    long lastLease;
  }

  public QueueModel(long seed) {
    this.seed = seed;
    random = new SplittableRandom(seed);
    var retry = new RetryPolicy(random.nextInt(1, 7), 1000, 3_600_000);
    rules = new QueueRules(1000, retry, random.nextInt(4) == 0, 0);
    replica = seed % 16 == 0 ? new QueueTable(() -> LIMITS, () -> 10) : null;
  }

  /**
   * Runs simulations with consecutive seeds.
   *
   * @param arguments the first seed and the total number of steps
   */
  public static void main(String[] arguments) {
    for (int iteration = 0; iteration < Long.parseLong(arguments[1]) / STEPS; iteration++) {
      new QueueModel(Long.parseLong(arguments[0]) + iteration).run();
    }
  }

  @Override
  public void run() {
    forEachReplica(queues -> queues.advanceTo(ClockReading.of(nowMs)));
    forEachReplica(queues -> queues.apply(KEY, Opens.of(0, false, 1), 0, 0));
    forEachReplica(queues -> queues.apply(NEIGHBOR, Opens.of(0, false, 1), 0, 0));
    for (int step = 0; step < STEPS; step++) {
      int action = random.nextInt(200);
      if (action < 30) {
        publish();
        if (seed % 8 == 0) {
          runNeighbor();
        }
      } else if (action < 60) {
        advanceClock(random.nextInt(action == 30 ? 4_000_000 : 700));
      } else if (action < 120) {
        take(random.nextLong() | 1, false);
      } else if (action < 126 && !deliveredRanges.isEmpty()) {
        take(pickRecentDelivery().lease(), true);
      } else if (action < 198 && !deliveredRanges.isEmpty()) {
        ack(
            pickRecentDelivery(),
            ACK_TYPES[random.nextInt(action % 2 == 0 ? 2 : ACK_TYPES.length)]);
      } else if (action == 198) {
        trim();
      } else {
        checkCounts();
        rules =
            new QueueRules(rules.leaseMs(), rules.retry(), rules.ordered() ^ (seed % 3 == 0), 0);
      }
    }
    drain();
    if (wrongOutcome != null) {
      throw wrongOutcome;
    }
  }

  /** Takes events for the other queue, and rejects its previous ones with a very long reason. */
  private void runNeighbor() {
    Ack reject = new Ack(AckType.REJECT, 1, 0, Long.MAX_VALUE, 0, "x".repeat(8000) + nowMs);
    var command = Takes.of(rules, 1, 2, List.of(reject));
    forEachReplica(queues -> queues.apply(NEIGHBOR, command, startOffset, events.size()));
  }

  private DeliveryRange pickRecentDelivery() {
    return deliveredRanges.get(
        Math.max(0, deliveredRanges.size() - 1 - random.nextInt(1 << random.nextInt(5))));
  }

  private void publish() {
    int count = random.nextInt(1, 4);
    long delayMs = random.nextInt(4) == 0 ? random.nextInt(1, 8) * 1500L : 0;
    List<Delay> delays = List.of(new Delay(0, count, nowMs + delayMs));
    forEachReplica(queues -> queues.schedules().schedule(KEY.topicId(), 0, events.size(), delays));
    for (int i = 0; i < count; i++) {
      events.add(new EventState());
      events.getLast().dueMs = nowMs + delayMs;
    }
  }

  private void advanceClock(long ms) {
    nowMs += ms;
    forEachReplica(queues -> queues.advanceTo(ClockReading.of(nowMs)));
  }

  private void trim() {
    int newStartOffset = random.nextInt(startOffset, events.size() + 1);
    events.subList(startOffset, newStartOffset).forEach(event -> event.isFinished = true);
    startOffset = newStartOffset;
    forEachReplica(queues -> queues.trim(KEY.topicId(), 0, startOffset));
  }

  private List<DeliveryRange> take(long lease, boolean isRetry) {
    int remaining = random.nextInt(1, 6);
    boolean mustRepeat = isRetry && hasRepeatableEvent(lease);
    boolean wasDue = inspect(state -> state.estimateDueEvents(1)) > 0;
    List<DeliveryRange> delivered =
        apply(
                Takes.of(
                    rules,
                    lease,
                    remaining,
                    isRetry ? TakeMode.WORKER_RETRY : TakeMode.NEW,
                    List.of()))
            .delivered();
    check(!mustRepeat || !delivered.isEmpty(), "repetition: a retried take returned no events");
    check(
        isRetry || wasDue || delivered.isEmpty(),
        "progress: events were available but not reported as due");
    check(
        !delivered.isEmpty() || inspect(state -> state.estimateDueEvents(1)) == 0,
        "progress: events are reported as due but a take returned none");
    checkProgress(delivered, isRetry);
    checkIsolation(delivered, isRetry);
    for (DeliveryRange range : delivered) {
      for (EventState event : eventsIn(range)) {
        boolean isRepeated = isRetry && event.lease == lease;
        check(
            !event.isFinished && !event.isDead,
            "finality: a finished or dead-lettered event was delivered");
        check(
            isRepeated || event.dueMs <= nowMs,
            "exclusion: an event was delivered before it was due");
        check(isRepeated || !mustRepeat, "repetition: a retried take returned different events");
        if (isRepeated && event.dueMs > nowMs) {
          check(++event.takes <= TakeIds.MAX_COUNT, "progress: retries kept a lease indefinitely");
        } else {
          event.deliveries++;
          event.takes = 1;
        }
        check(event.deliveries == range.deliveries(), "deliveries: wrong delivery count");
        check(event.deliveries <= rules.retry().maxDeliveries(), "deliveries: too many");
        check(--remaining >= 0, "bounds: a take returned more events than requested");
        event.lease = lease;
        event.lastLease = lease;
        event.dueMs = nowMs + rules.leaseMs();
      }
    }
    if (rules.ordered() && !isRetry && !delivered.isEmpty()) {
      for (EventState event : events.subList(firstUnfinished, (int) delivered.getLast().end())) {
        check(
            event.isFinished || event.isDead || event.lease == lease,
            "order: an event was delivered out of order");
      }
    }
    deliveredRanges.addAll(delivered);
    return delivered;
  }

  /**
   * Checks that an unordered queue delivers what is due, and starves neither retries nor first
   * deliveries.
   */
  private void checkProgress(List<DeliveryRange> delivered, boolean isRetry) {
    boolean applies = !rules.ordered() && !isRetry;
    boolean omitsFirstDeliveries =
        applies
            && delivered.stream().noneMatch(range -> range.deliveries() == 1)
            && liveEvents().anyMatch(this::isDueFirstDelivery);
    boolean omitsRetries =
        applies
            && delivered.stream().noneMatch(range -> range.deliveries() > 1)
            && liveEvents()
                .anyMatch(event ->
                    event.deliveries > 0
                        && event.lease == 0
                        && event.dueMs <= nowMs
                        && !isSuspect(event));
    check(
        !delivered.isEmpty() || !(omitsFirstDeliveries || omitsRetries),
        "progress: a take returned nothing although an event was due");
    check(!(omitsFirstDeliveries && omittedFirstDeliveries), "fairness: first deliveries starve");
    check(!(omitsRetries && omittedRetries), "fairness: retries starve");
    omittedFirstDeliveries = omitsFirstDeliveries;
    omittedRetries = omitsRetries;
  }

  /** Returns whether an event may have to wait for its isolated delivery. */
  private boolean isSuspect(EventState event) {
    int offset = events.indexOf(event);
    return event.lastLease != 0
        || inspect(view -> view.state.suspects.overlaps(offset, offset + 1L))
        || inspect(view -> view.state.retrying.within(offset, offset + 1L, 1)).stream()
            .anyMatch(range -> range.expiredLease().equals(ExpiredLease.REVOKED));
  }

  /** Checks that the last deliveries of events whose leases have expired do not overlap. */
  private void checkIsolation(List<DeliveryRange> delivered, boolean isRetry) {
    for (DeliveryRange range : isRetry ? List.<DeliveryRange>of() : delivered) {
      for (EventState event : eventsIn(range)) {
        if (event.lastLease != 0 && range.deliveries() == rules.retry().maxDeliveries()) {
          check(
              isolated == null
                  || isolated.lease != isolatedLease
                  || isolated.isFinished
                  || isolatedUntilMs <= nowMs,
              "isolation: two suspects are in flight");
          isolated = event;
          isolatedLease = range.lease();
          isolatedUntilMs = range.dueMs();
        }
      }
    }
  }

  private boolean isDueFirstDelivery(EventState event) {
    return event.deliveries == 0 && event.dueMs <= nowMs;
  }

  private void ack(DeliveryRange delivery, AckType ackType) {
    DeliveryRange range =
        random.nextBoolean()
            ? delivery
            : delivery.slice(random.nextLong(delivery.first(), delivery.end()), delivery.end());
    boolean targetsDeadLetters = ackType == AckType.REDRIVE || ackType == AckType.DISCARD;
    long lease = targetsDeadLetters ? 0 : range.lease();
    long delayMs = random.nextInt(3) * 500L;
    boolean isDelayed =
        ackType == AckType.RELEASE
            || ackType == AckType.ABANDON
            || ackType == AckType.DEFER
            || ackType == AckType.POSTPONE;
    boolean isUncounted =
        ackType == AckType.RETURN || ackType == AckType.DEFER || ackType == AckType.POSTPONE;
    boolean discardsBlocking =
        ackType == AckType.DISCARD
            && range.count() == 1
            && inspect(QueueView::blockingEvent)
                .filter(blocking -> blocking.first() == range.first())
                .isPresent();
    long expected = 0;
    for (int offset = (int) range.first(); offset < range.end(); offset++) {
      EventState event = events.get(offset);
      boolean isHeld =
          event.lastLease == lease && (ackType != AckType.ABANDON || isStillLeased(offset));
      if (event.isFinished || !(targetsDeadLetters ? event.isDead || discardsBlocking : isHeld)) {
        continue;
      }
      if (event.isDead && !targetsDeadLetters) {
        expected += ackDeadLetter(event, ackType) ? 1 : 0;
      } else {
        expected++;
        event.lastLease = ackType == AckType.RENEW || ackType == AckType.ABANDON ? lease : 0;
        event.isFinished =
            ackType == AckType.ACCEPT || ackType == AckType.SKIP || ackType == AckType.DISCARD;
        event.outcome = event.isFinished ? outcomeOf(ackType) : null;
        event.isDead = false;
        event.isRejected = ackType == AckType.REJECT;
        event.lease = ackType == AckType.RENEW ? lease : 0;
        event.dueMs =
            nowMs + (ackType == AckType.RENEW ? rules.leaseMs() : isDelayed ? delayMs : 0);
        event.deliveries = targetsDeadLetters ? 0 : event.deliveries - (isUncounted ? 1 : 0);
        if (targetsDeadLetters && event.equals(isolated)) {
          isolated = null; // A retried take can give the redriven event its earlier lease id.
        }
      }
    }
    long settled =
        apply(ackCommand(new Ack(ackType, lease, range.first(), range.end(), delayMs, "why")))
            .settledEvents();
    check(settled == expected, "ownership: an ack did not settle exactly the events of its lease");
    checkOutcomes(range.first(), range.end());
  }

  private static JobOutcome outcomeOf(AckType ackType) {
    return ackType == AckType.ACCEPT ? JobOutcome.SUCCEEDED : JobOutcome.DISCARDED;
  }

  /** An outcome may be unknown only if the other queue has used up the memory. */
  private void checkOutcomes(long first, long end) {
    for (long offset = first; offset < end && wrongOutcome == null; offset++) {
      long queried = offset;
      JobOutcome reported =
          inspect(view -> view.job(queried)).flatMap(JobStatus::outcome).orElse(null);
      JobOutcome actual = offset < startOffset ? null : events.get((int) offset).outcome;
      boolean mayBeUnknown = actual != null && seed % 8 == 0;
      if (reported != actual && !(reported == JobOutcome.UNKNOWN && mayBeUnknown)) {
        wrongOutcome = violation("outcomes: a job is reported as " + reported + ", not " + actual);
      }
    }
  }

  /** Applies an acknowledgement whose lease has expired, and returns whether it must succeed. */
  private static boolean ackDeadLetter(EventState event, AckType ackType) {
    event.isFinished = ackType == AckType.ACCEPT;
    event.isDead = !event.isFinished;
    event.outcome = event.isFinished ? JobOutcome.SUCCEEDED : null;
    event.lastLease = ackType == AckType.RENEW ? event.lastLease : 0;
    return ackType == AckType.ACCEPT || ackType == AckType.RENEW;
  }

  /**
   * Returns whether a retried take can deliver an event of its lease again. An event that has been
   * repeated too often stays with the earlier takes, and in an ordered queue so do the events after
   * it.
   */
  private boolean hasRepeatableEvent(long lease) {
    for (EventState event : liveEvents().filter(live -> live.lease == lease).toList()) {
      if (event.dueMs > nowMs
          ? event.takes < TakeIds.MAX_COUNT
          : event.deliveries < rules.retry().maxDeliveries()) {
        if (isStillLeased(events.indexOf(event))) {
          return true;
        }
      } else if (rules.ordered() && event.dueMs > nowMs) {
        return false;
      }
    }
    return false;
  }

  /**
   * Returns whether the event is still leased. A take may end an expired lease without delivering
   * the event, so the model has to ask the queue.
   */
  private boolean isStillLeased(int offset) {
    EventState event = events.get(offset);
    Ack probe = new Ack(AckType.ACCEPT, event.lease, offset, offset + 1L);
    return event.lease != 0
        && (event.dueMs > nowMs || inspect(view -> view.countLeased(probe) == 1));
  }

  private AckAndTake ackCommand(Ack ack) {
    return AckAndTake.ofAcks(rules, List.of(ack));
  }

  private AckAndTakeResult apply(AckAndTake command) {
    var result =
        (AckAndTakeResult) table.apply(KEY, command, startOffset, events.size()).orElseThrow();
    table.query(KEY, rules, ClockReading.of(nowMs), events.size(), QueueInvariants::check);
    if (replica != null) {
      try {
        QueueCommand decoded = QueueCommand.read(ByteBuffer.wrap(command.toBytes()));
        check(
            replica.apply(KEY, decoded, startOffset, events.size()).orElseThrow().equals(result),
            "replicas: results differ");
        if (random.nextInt(50) == 0) {
          byte[] checkpoint = replica.toBytes();
          replica = new QueueTable(() -> LIMITS, () -> 10);
          replica.load(checkpoint);
          advanceClock(0);
          check(Arrays.equals(replica.toBytes(), table.toBytes()), "replicas: checkpoints differ");
          check(
              StateUsages.heapBytes(replica) == StateUsages.heapBytes(table),
              "replicas: memory usage differs");
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    for (DeliveryRange range : inspect(TestQueueViews::deadLetters)) {
      for (EventState event : eventsIn(range)) {
        check(
            event.isRejected || event.deliveries >= rules.retry().maxDeliveries(),
            "deliveries: an event was dead-lettered too early");
        event.isDead = true;
        event.lease = 0;
      }
    }
    return result;
  }

  private void checkCounts() {
    checkOutcomes(0, events.size());
    QueueCounts counts = inspect(QueueView::counts);
    check(
        liveEvents().count() == counts.unfinished() && counts.dropped() == 0,
        "completeness: event counts differ from the model");
    check(
        liveEvents().filter(this::isDueFirstDelivery).count() == counts.ready(),
        "completeness: wrong number of events that are due");
    check(
        StateUsages.heapBytes(table) <= LIMIT_BYTES + (long) DueIndex.ENTRY_BYTES * events.size(),
        "bounds: the state exceeds its limit");
  }

  /**
   * Runs a worker that always fails some events. It must receive all others, and the failing ones
   * must become dead letters. No state may be left after the topic is emptied.
   */
  private void drain() {
    checkCounts();
    for (int emptyTakes = 0; emptyTakes < 4; emptyTakes++) {
      advanceClock(8_000_000);
      for (DeliveryRange range : take(random.nextLong() | 1, false)) {
        for (long offset = range.first(); offset < range.end(); offset++) {
          ack(range.slice(offset, offset + 1), offset % 32 < 12 ? AckType.RELEASE : AckType.ACCEPT);
        }
        emptyTakes = 0;
      }
    }
    check(liveEvents().findAny().isEmpty(), "progress: an event was never delivered");
    forEachReplica(queues -> queues.trim(KEY.topicId(), 0, events.size()));
    check(StateUsages.heapBytes(table) == 0, "bounds: state remains after draining");
  }

  private Stream<EventState> liveEvents() {
    while (firstUnfinished < events.size() && events.get(firstUnfinished).isFinished) {
      firstUnfinished++;
    }
    return events.subList(firstUnfinished, events.size()).stream()
        .filter(event -> !event.isFinished && !event.isDead);
  }

  private List<EventState> eventsIn(DeliveryRange range) {
    return events.subList((int) range.first(), (int) range.end());
  }

  private <T> T inspect(Function<QueueView, T> query) {
    return table.query(KEY, rules, ClockReading.of(nowMs), events.size(), query).orElseThrow();
  }

  private void forEachReplica(Consumer<QueueTable> update) {
    update.accept(table);
    if (replica != null) {
      update.accept(replica);
    }
  }

  private void check(boolean condition, String message) {
    if (!condition) {
      throw violation(message);
    }
  }

  private AssertionError violation(String message) {
    return new AssertionError(message + "; seed " + seed + ", " + rules);
  }
}
