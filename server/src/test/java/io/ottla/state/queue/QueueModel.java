package io.ottla.state.queue;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueCommand.Verdict;
import io.ottla.state.queue.QueueCommand.Work;
import io.ottla.state.queue.QueueState.QueueCounts;
import io.ottla.state.queue.QueueState.WorkResult;
import io.ottla.state.queue.QueueTable.Delay;
import io.ottla.state.queue.QueueTable.QueueKey;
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
 * One random life of a queue, beside a plain record of what each offset has seen. A breach throws
 * an error that begins with the name of the invariant. Workers are late, repeat their requests and
 * use old leases. A second replica keeps restarting from its checkpoint.
 */
public final class QueueModel implements Runnable {
  private static final int STEPS = 2000;
  private static final QueueKey KEY = new QueueKey(new UUID(1, 2), 0, 7);
  private static final Verdict[] VERDICTS = Verdict.values();

  private final long seed;
  private final SplittableRandom random;
  private final QueueRules rules;
  private final QueueTable table = new QueueTable();
  private final List<Seen> events = new ArrayList<>();
  private final List<DeliveryRange> answers = new ArrayList<>();
  private QueueTable replica;
  private long nowMs = 1_000_000;
  private int start;

  /** No event below this offset is unfinished. */
  private int low;

  private static final class Seen {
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
        new QueueRules(1000, random.nextInt(1, 7), random.nextInt(4) == 0, random.nextInt(1, 24));
    replica = seed % 16 == 0 ? new QueueTable() : null;
  }

  /** Takes the first seed, and the number of steps. */
  public static void main(String[] arguments) {
    for (int life = 0; life < Long.parseLong(arguments[1]) / STEPS; life++) {
      new QueueModel(Long.parseLong(arguments[0]) + life).run();
    }
  }

  @Override
  public void run() {
    onBoth(one -> one.advanceTo(nowMs));
    onBoth(one -> one.apply(KEY, new QueueCommand.Open(0, false), 0, 0));
    for (int step = 0; step < STEPS; step++) {
      int kind = random.nextInt(200);
      if (kind < 30) {
        publish();
      } else if (kind < 60) {
        pass(random.nextInt(kind == 30 ? 4_000_000 : 700));
      } else if (kind < 120) {
        take(random.nextLong() | 1, false);
      } else if (kind < 126 && !answers.isEmpty()) {
        take(recent().lease(), true);
      } else if (kind < 198 && !answers.isEmpty()) {
        ack(recent(), VERDICTS[random.nextInt(kind % 2 == 0 ? 2 : VERDICTS.length)]);
      } else if (kind == 198) {
        trim();
      } else {
        audit();
      }
    }
    drain();
  }

  private DeliveryRange recent() {
    return answers.get(Math.max(0, answers.size() - 1 - random.nextInt(1 << random.nextInt(5))));
  }

  private void publish() {
    int count = random.nextInt(1, 4);
    long delayMs = random.nextInt(6) == 0 ? random.nextInt(1, 4) * 1500L : 0;
    if (delayMs > 0) {
      onBoth(one -> one.delay(KEY.topicId(), 0, events.size(), new Delay(0, count, delayMs)));
    }
    for (int i = 0; i < count; i++) {
      events.add(new Seen());
      events.getLast().dueMs = nowMs + delayMs;
    }
  }

  private void pass(long ms) {
    nowMs += ms;
    onBoth(one -> one.advanceTo(nowMs));
  }

  private void trim() {
    int next = random.nextInt(start, events.size() + 1);
    events.subList(start, next).forEach(seen -> seen.isFinished = true);
    start = next;
    onBoth(one -> one.trim(KEY.topicId(), 0, start));
  }

  private List<DeliveryRange> take(long lease, boolean again) {
    int max = random.nextInt(1, 6);
    boolean mustRepeat =
        again
            && living()
                .anyMatch(one -> one.lease == lease && one.deliveries < rules.maxDeliveries());
    boolean wasDue = look(state -> state.dueEvents(1)) > 0;
    List<DeliveryRange> given = work(new Work(rules, lease, max, again, List.of())).given();
    check(!mustRepeat || !given.isEmpty(), "repetition: it got nothing");
    check(again || wasDue || given.isEmpty(), "progress: a waiting worker would have slept on");
    check(
        !given.isEmpty() || look(state -> state.dueEvents(1)) == 0,
        "progress: a worker would spin");
    for (DeliveryRange run : given) {
      for (Seen seen : of(run)) {
        boolean isRepeated = again && seen.lease == lease;
        check(!seen.isFinished && !seen.isDead, "finality: a finished event is given");
        check(isRepeated || seen.dueMs <= nowMs, "exclusion: an event is given before its time");
        check(isRepeated || !mustRepeat, "repetition: it got other events");
        check(++seen.deliveries == run.deliveries(), "deliveries: the count is wrong");
        check(--max >= 0, "bounds: too many events are given");
        seen.lease = lease;
        seen.dueMs = nowMs + rules.leaseMs();
      }
    }
    if (rules.ordered() && !again && !given.isEmpty()) {
      for (Seen seen : events.subList(low, (int) given.getLast().end())) {
        check(
            seen.isFinished || seen.isDead || seen.lease == lease, "order: an event is overtaken");
      }
    }
    answers.addAll(given);
    return given;
  }

  private void ack(DeliveryRange answer, Verdict verdict) {
    DeliveryRange run =
        random.nextBoolean()
            ? answer
            : answer.part(random.nextLong(answer.first(), answer.end()), answer.end());
    boolean isOfDead = verdict == Verdict.REDRIVE || verdict == Verdict.DISCARD;
    long lease = isOfDead ? 0 : run.lease();
    long delayMs = random.nextInt(3) * 500L;
    long expected = 0;
    for (int offset = (int) run.first(); offset < run.end(); offset++) {
      Seen seen = events.get(offset);
      if (!seen.isFinished
          && (isOfDead ? seen.isDead : seen.lease == lease && isStillHeld(offset))) {
        expected++;
        seen.isFinished =
            verdict == Verdict.ACCEPT || verdict == Verdict.SKIP || verdict == Verdict.DISCARD;
        seen.isDead = false;
        seen.isRejected = verdict == Verdict.REJECT;
        seen.lease = verdict == Verdict.RENEW ? lease : 0;
        seen.dueMs =
            nowMs
                + (verdict == Verdict.RENEW
                    ? rules.leaseMs()
                    : verdict == Verdict.RELEASE ? delayMs : 0);
        seen.deliveries = isOfDead ? 0 : seen.deliveries - (verdict == Verdict.UNDO ? 1 : 0);
      }
    }
    long settled =
        work(acking(new Ack(verdict, lease, run.first(), run.end(), delayMs, "why")))
            .settled()
            .getFirst();
    check(settled == expected, "ownership: an ack has changed other events than its own");
  }

  /**
   * After its last delivery, an event may lose its lease unseen, if there is no room for the dead.
   */
  private boolean isStillHeld(int offset) {
    Seen seen = events.get(offset);
    return seen.deliveries < rules.maxDeliveries()
        || table
            .apply(
                KEY,
                acking(new Ack(Verdict.DISCARD, seen.lease, offset, offset + 1L)),
                start,
                events.size())
            .orElseThrow()
            .lost()
            .isEmpty();
  }

  private Work acking(Ack ack) {
    return new Work(rules, 0, 0, false, List.of(ack));
  }

  private WorkResult work(Work work) {
    WorkResult result = table.apply(KEY, work, start, events.size()).orElseThrow();
    if (replica != null) {
      try {
        QueueCommand read = QueueCommand.read(ByteBuffer.wrap(work.toBytes()));
        check(
            replica.apply(KEY, read, start, events.size()).orElseThrow().equals(result),
            "replicas: results differ");
        if (random.nextInt(50) == 0) {
          byte[] checkpoint = replica.toBytes();
          replica = new QueueTable();
          replica.load(checkpoint);
          pass(0);
          check(Arrays.equals(replica.toBytes(), table.toBytes()), "replicas: bytes differ");
          check(replica.heapBytes() == table.heapBytes(), "replicas: memory differs");
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    for (DeliveryRange run : look(state -> state.deadFrom(0))) {
      for (Seen seen : of(run)) {
        check(
            seen.isRejected || seen.deliveries >= rules.maxDeliveries(),
            "deliveries: an event died early");
        seen.isDead = true;
        seen.lease = 0;
      }
    }
    return result;
  }

  private void audit() {
    QueueCounts counts = look(QueueState.Moment::counts);
    check(
        living().count() == counts.fresh() + counts.inWork() + counts.waiting(),
        "completeness: counts differ");
    check(counts.dead() <= rules.room(), "bounds: too many events are dead");
    check(
        rules.ordered() || living().filter(one -> one.deliveries > 0).count() <= rules.room(),
        "bounds: too many events are unfinished");
  }

  /** All workers accept from now on, and then all dead letters are discarded. */
  private void drain() {
    audit();
    for (int idle = 0; idle < 4; idle++) {
      pass(4_000_000);
      for (DeliveryRange run : take(random.nextLong() | 1, false)) {
        work(acking(new Ack(Verdict.ACCEPT, run.lease(), run.first(), run.end())));
        of(run).forEach(seen -> seen.isFinished = true);
        idle = 0;
      }
    }
    check(living().findAny().isEmpty(), "progress: an event is never given");
    work(acking(new Ack(Verdict.DISCARD, 0, 0, Long.MAX_VALUE)));
    check(table.heapBytes() == 0, "progress: runs are left");
  }

  private Stream<Seen> living() {
    while (low < events.size() && events.get(low).isFinished) {
      low++;
    }
    return events.subList(low, events.size()).stream()
        .filter(one -> !one.isFinished && !one.isDead);
  }

  private List<Seen> of(DeliveryRange run) {
    return events.subList((int) run.first(), (int) run.end());
  }

  private <T> T look(Function<QueueState.Moment, T> question) {
    return table.look(KEY, rules, nowMs, events.size(), question).orElseThrow();
  }

  private void onBoth(Consumer<QueueTable> change) {
    change.accept(table);
    if (replica != null) {
      change.accept(replica);
    }
  }

  private void check(boolean holds, String breach) {
    if (!holds) {
      throw new AssertionError(breach + "; seed " + seed + ", " + rules);
    }
  }
}
