package io.ottla.state.queue;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueState.AckAndTakeResult;
import io.ottla.state.queue.QueueState.QueueCounts;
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
 * second replica repeatedly restarts from its checkpoint.
 *
 * <p>A violation throws an {@link AssertionError} whose message starts with the name of the
 * invariant.
 */
public final class QueueModel implements Runnable {
  private static final int STEPS = 2000;
  private static final QueueKey KEY = new QueueKey(new UUID(1, 2), 0, 7);
  private static final AckType[] ACK_TYPES = AckType.values();

  private final long seed;
  private final SplittableRandom random;
  private final QueueRules rules;
  private final QueueTable table = new QueueTable();
  private final List<EventState> events = new ArrayList<>();
  private final List<DeliveryRange> deliveredRanges = new ArrayList<>();
  private QueueTable replica;
  private long nowMs = 1_000_000;
  private int startOffset;

  /** All events below this offset are finished. */
  private int firstUnfinished;

  private static final class EventState {
    int deliveries;
    long lease;
    long dueMs;
    boolean isFinished;
    boolean isDead;
    boolean isRejected;
  }

  public QueueModel(long seed) {
    this.seed = seed;
    random = new SplittableRandom(seed);
    rules =
        new QueueRules(
            1000,
            new RetryPolicy(random.nextInt(1, 7), 1000, 3_600_000),
            random.nextInt(4) == 0,
            random.nextInt(1, 24));
    replica = seed % 16 == 0 ? new QueueTable() : null;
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
    forEachReplica(queues -> queues.advanceTo(nowMs));
    forEachReplica(queues -> queues.apply(KEY, new QueueCommand.Open(0, false), 0, 0));
    for (int step = 0; step < STEPS; step++) {
      int action = random.nextInt(200);
      if (action < 30) {
        publish();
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
      }
    }
    drain();
  }

  private DeliveryRange pickRecentDelivery() {
    return deliveredRanges.get(
        Math.max(0, deliveredRanges.size() - 1 - random.nextInt(1 << random.nextInt(5))));
  }

  private void publish() {
    int count = random.nextInt(1, 4);
    long delayMs = random.nextInt(6) == 0 ? random.nextInt(1, 4) * 1500L : 0;
    if (delayMs > 0) {
      forEachReplica(
          queues ->
              queues.addDelay(
                  KEY.topicId(), 0, events.size(), new Delay(0, count, nowMs + delayMs)));
    }
    for (int i = 0; i < count; i++) {
      events.add(new EventState());
      events.getLast().dueMs = nowMs + delayMs;
    }
  }

  private void advanceClock(long ms) {
    nowMs += ms;
    forEachReplica(queues -> queues.advanceTo(nowMs));
  }

  private void trim() {
    int newStartOffset = random.nextInt(startOffset, events.size() + 1);
    events.subList(startOffset, newStartOffset).forEach(event -> event.isFinished = true);
    startOffset = newStartOffset;
    forEachReplica(queues -> queues.trim(KEY.topicId(), 0, startOffset));
  }

  private List<DeliveryRange> take(long lease, boolean isRetry) {
    int remaining = random.nextInt(1, 6);
    boolean mustRepeat =
        isRetry
            && liveEvents()
                .anyMatch(
                    event ->
                        event.lease == lease && event.deliveries < rules.retry().maxDeliveries());
    boolean wasDue = inspect(state -> state.estimateDueEvents(1)) > 0;
    List<DeliveryRange> delivered =
        apply(new AckAndTake(rules, lease, remaining, isRetry, List.of())).delivered();
    check(!mustRepeat || !delivered.isEmpty(), "repetition: a retried take returned no events");
    check(
        isRetry || wasDue || delivered.isEmpty(),
        "progress: events were available but not reported as due");
    check(
        !delivered.isEmpty() || inspect(state -> state.estimateDueEvents(1)) == 0,
        "progress: events are reported as due but a take returned none");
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
        check(++event.deliveries == range.deliveries(), "deliveries: wrong delivery count");
        check(--remaining >= 0, "bounds: a take returned more events than requested");
        event.lease = lease;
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

  private void ack(DeliveryRange delivery, AckType ackType) {
    DeliveryRange range =
        random.nextBoolean()
            ? delivery
            : delivery.slice(random.nextLong(delivery.first(), delivery.end()), delivery.end());
    boolean targetsDeadLetters = ackType == AckType.REDRIVE || ackType == AckType.DISCARD;
    long lease = targetsDeadLetters ? 0 : range.lease();
    long delayMs = random.nextInt(3) * 500L;
    long expected = 0;
    for (int offset = (int) range.first(); offset < range.end(); offset++) {
      EventState event = events.get(offset);
      if (!event.isFinished
          && (targetsDeadLetters ? event.isDead : event.lease == lease && isStillLeased(offset))) {
        expected++;
        event.isFinished =
            ackType == AckType.ACCEPT || ackType == AckType.SKIP || ackType == AckType.DISCARD;
        event.isDead = false;
        event.isRejected = ackType == AckType.REJECT;
        event.lease = ackType == AckType.RENEW ? lease : 0;
        event.dueMs =
            nowMs
                + (ackType == AckType.RENEW
                    ? rules.leaseMs()
                    : ackType == AckType.RELEASE ? delayMs : 0);
        event.deliveries =
            targetsDeadLetters ? 0 : event.deliveries - (ackType == AckType.RETURN ? 1 : 0);
      }
    }
    long settled =
        apply(ackCommand(new Ack(ackType, lease, range.first(), range.end(), delayMs, "why")))
            .settledCounts()
            .getFirst();
    check(settled == expected, "ownership: an ack did not settle exactly the events of its lease");
  }

  /**
   * Returns whether the event is still leased. After its last delivery, an event can lose its lease
   * without becoming a dead letter if the dead-letter capacity is exhausted, so the model has to
   * probe the queue.
   */
  private boolean isStillLeased(int offset) {
    EventState event = events.get(offset);
    return event.deliveries < rules.retry().maxDeliveries()
        || table
            .apply(
                KEY,
                ackCommand(new Ack(AckType.DISCARD, event.lease, offset, offset + 1L)),
                startOffset,
                events.size())
            .orElseThrow()
            .staleAcks()
            .isEmpty();
  }

  private AckAndTake ackCommand(Ack ack) {
    return new AckAndTake(rules, 0, 0, false, List.of(ack));
  }

  private AckAndTakeResult apply(AckAndTake command) {
    AckAndTakeResult result = table.apply(KEY, command, startOffset, events.size()).orElseThrow();
    if (replica != null) {
      try {
        QueueCommand decoded = QueueCommand.read(ByteBuffer.wrap(command.toBytes()));
        check(
            replica.apply(KEY, decoded, startOffset, events.size()).orElseThrow().equals(result),
            "replicas: results differ");
        if (random.nextInt(50) == 0) {
          byte[] checkpoint = replica.toBytes();
          replica = new QueueTable();
          replica.load(checkpoint);
          advanceClock(0);
          check(Arrays.equals(replica.toBytes(), table.toBytes()), "replicas: checkpoints differ");
          check(replica.heapBytes() == table.heapBytes(), "replicas: memory usage differs");
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    for (DeliveryRange range : inspect(state -> state.deadLettersFrom(0))) {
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
    QueueCounts counts = inspect(QueueState.View::counts);
    check(
        liveEvents().count() == counts.ready() + counts.inFlight() + counts.waiting(),
        "completeness: event counts differ from the model");
    check(counts.dead() <= rules.capacity(), "bounds: too many dead letters");
    check(
        rules.ordered()
            || liveEvents().filter(event -> event.deliveries > 0).count() <= rules.capacity(),
        "bounds: too many unfinished events");
  }

  /** Accepts all remaining events, discards all dead letters, and checks that no state is left. */
  private void drain() {
    checkCounts();
    for (int emptyTakes = 0; emptyTakes < 4; emptyTakes++) {
      advanceClock(4_000_000);
      for (DeliveryRange range : take(random.nextLong() | 1, false)) {
        apply(ackCommand(new Ack(AckType.ACCEPT, range.lease(), range.first(), range.end())));
        eventsIn(range).forEach(event -> event.isFinished = true);
        emptyTakes = 0;
      }
    }
    check(liveEvents().findAny().isEmpty(), "progress: an event was never delivered");
    apply(ackCommand(new Ack(AckType.DISCARD, 0, 0, Long.MAX_VALUE)));
    check(table.heapBytes() == 0, "progress: delivery ranges remain after draining");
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

  private <T> T inspect(Function<QueueState.View, T> query) {
    return table.query(KEY, rules, nowMs, events.size(), query).orElseThrow();
  }

  private void forEachReplica(Consumer<QueueTable> update) {
    update.accept(table);
    if (replica != null) {
      update.accept(replica);
    }
  }

  private void check(boolean condition, String violation) {
    if (!condition) {
      throw new AssertionError(violation + "; seed " + seed + ", " + rules);
    }
  }
}
