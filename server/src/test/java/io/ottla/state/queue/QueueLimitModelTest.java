package io.ottla.state.queue;

import static io.ottla.state.queue.QueueState.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueResult.ResendResult;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Keeps a queue at the limit on queue state, and checks it against the set of jobs that have not
 * finished. Jobs fail in every way, and the queue is redriven, restarted, split, given a filter and
 * given less memory. A healthy queue of another owner reads the same partition.
 */
class QueueLimitModelTest {
  private static final long LIMIT_BYTES = 6000;
  private static final int BACKLOG = 2500;
  private static final int STEPS = 300;
  private static final long DAY_MS = 86_400_000;
  private static final ScanRules FILTERED = new ScanRules("true", false);
  private static final List<AckType> FAILURES =
      List.of(AckType.RELEASE, AckType.ABANDON, AckType.POSTPONE, AckType.DEFER, AckType.RETURN);

  private final JobFixture queue = new JobFixture(LIMIT_BYTES);
  private final QueueKey failing = queue.key;
  private final QueueKey healthy = failing.withSource(8);

  /** The jobs that were neither accepted, rejected nor cancelled, or were returned since. */
  private final BitSet unfinished = new BitSet();

  private final BitSet rejected = new BitSet();
  private SplittableRandom random;
  private int stalledSteps;

  static LongStream seeds() {
    return LongStream.range(1, 16);
  }

  @Test
  void noUnfinishedJobDisappearsAndTheQueueResumes() {
    run(0);
  }

  @Tag("merge")
  @ParameterizedTest
  @MethodSource("seeds")
  void noUnfinishedJobDisappearsAndTheQueueResumes(long seed) {
    run(seed);
  }

  private void run(long seed) {
    random = new SplittableRandom(seed);
    queue.checksInvariants = true;
    setOrdered(false);
    for (QueueKey key : List.of(healthy, failing)) {
      queue.key = key;
      queue.open(ScanRules.NONE);
    }
    publish(BACKLOG);
    for (int step = 0; step < STEPS && stalledSteps == 0; step++) {
      work();
      check();
    }
    for (int step = 0; step < STEPS; step++) {
      act(seed);
      if (step == STEPS / 2 && seed % 2 == 1) {
        queue.setLimit(LIMIT_BYTES / 4);
      }
      check();
    }
    assertThat(stalledSteps).as("steps at the limit").isGreaterThan(STEPS / 4);

    setOrdered(false);
    if (seed % 4 < 2) {
      cancelFailingJobs();
    }
    drain();
  }

  private void act(long seed) {
    switch (random.nextInt(24)) {
      case 0 -> queue.advance(random.nextInt(200_000));
      case 1 -> publish(random.nextInt(20));
      case 2 -> redrive();
      case 3 -> resend();
      case 4 -> change(random.nextInt((int) queue.endOffset()));
      case 5 -> queue.restartReplica();
      case 6 -> queue.splitReplica();
      case 7 -> queue.take(random.nextInt(1, 50)); // The lease expires.
      case 8 -> runHealthyQueue();
      case 9 -> queue.open(seed % 3 == 1 && random.nextBoolean() ? FILTERED : ScanRules.NONE);
      case 10 -> setOrdered(seed % 3 == 2 && random.nextInt(4) == 0);
      default -> work();
    }
  }

  private void setOrdered(boolean ordered) {
    queue.rules = new QueueRules(60_000, new RetryPolicy(1000, 600_000, 3_600_000), ordered, 0);
  }

  private void publish(int count) {
    for (int i = 0; i < count; i++) {
      long dueMs = random.nextInt(20) == 0 ? queue.nowMs + random.nextInt(1_000_000) : 0;
      unfinished.set((int) queue.publish(dueMs));
    }
  }

  /** Takes a batch, and gives each of its jobs an outcome of its own. */
  private void work() {
    queue.scan(200);
    List<Ack> acks = new ArrayList<>();
    for (DeliveryRange range : take(random.nextInt(1, 100))) {
      for (long offset = range.first(); offset < range.end(); offset++) {
        int outcome = random.nextInt(10);
        AckType type =
            outcome < 2
                ? AckType.ACCEPT
                : outcome < 4 ? AckType.REJECT : FAILURES.get(random.nextInt(FAILURES.size()));
        long delayMs = random.nextLong(1, DAY_MS);
        acks.add(new Ack(type, range.lease(), offset, offset + 1, delayMs, "error " + offset));
        unfinished.set((int) offset, outcome >= 4);
        rejected.set((int) offset, type == AckType.REJECT);
      }
    }
    queue.ackAndTake(AckAndTake.ofAcks(queue.rules, acks));
  }

  private List<DeliveryRange> take(int maxEvents) {
    boolean isDue = queue.query(QueueView::timeUntilDueMs) <= 0;
    List<DeliveryRange> delivered = queue.take(maxEvents).delivered();
    assertThat(isDue || delivered.isEmpty()).as("waiting workers are woken").isTrue();
    assertThat(queue.query(QueueView::timeUntilDueMs) > 0 || !delivered.isEmpty())
        .as("waiting workers do not spin")
        .isTrue();
    for (DeliveryRange range : delivered) {
      assertThat((long) unfinished.nextClearBit((int) range.first()))
          .as("only unfinished jobs are delivered")
          .isGreaterThanOrEqualTo(range.end());
    }
    return delivered;
  }

  private void redrive() {
    List<Long> dead = queue.list(JobState.DEAD);
    var redrive = new Ack(AckType.REDRIVE, 0, 0, NEVER);

    QueueResult result =
        queue.apply(failing, AckAndTake.ofAcks(queue.rules, List.of(redrive))).orElseThrow();

    List<Long> remaining = queue.list(JobState.DEAD);
    assertThat(result instanceof QueueResult.NoSpace).isEqualTo(!remaining.isEmpty());
    for (long offset : dead) {
      assertThat(rejected.get((int) offset)).isTrue();
      boolean isReturned = queue.query(view -> isUnfinished(view, offset));
      unfinished.set((int) offset, isReturned);
    }
  }

  private static boolean isUnfinished(QueueView view, long offset) {
    return Resend.isUnfinished(view.state, view.index, offset);
  }

  private void resend() {
    List<Long> offsets = random.longs(10, 0, BACKLOG).sorted().distinct().boxed().toList();
    if (queue.apply(failing, new Resend(offsets)).orElseThrow() instanceof ResendResult) {
      offsets.forEach(offset -> unfinished.set(offset.intValue()));
    }
  }

  private void change(int offset) {
    boolean cancels = random.nextBoolean();
    if (queue.change(offset, cancels ? NEVER : queue.nowMs + random.nextLong(DAY_MS)) && cancels) {
      unfinished.clear(offset);
    }
  }

  private void runHealthyQueue() {
    queue.key = healthy;
    QueueRules rules = queue.rules;
    setOrdered(false);
    long ready = queue.query(QueueView::counts).ready();
    assertThat(acceptAll(queue.take(10).delivered())).isEqualTo(Math.min(10, ready));
    queue.rules = rules;
    queue.key = failing;
  }

  private long acceptAll(List<DeliveryRange> ranges) {
    ranges.forEach(
        range -> queue.ack(new Ack(AckType.ACCEPT, range.lease(), range.first(), range.end())));
    return ranges.stream().mapToLong(DeliveryRange::count).sum();
  }

  private void check() {
    QueueCounts counts = queue.query(QueueView::counts);
    assertThat(counts.unfinished()).as("unfinished jobs").isEqualTo(unfinished.cardinality());
    assertThat(queue.usedBytes()).as("memory").isLessThanOrEqualTo(LIMIT_BYTES);
    stalledSteps += counts.stalledPartitions() > 0 ? 1 : 0;
  }

  /** Afterwards, the queue must deliver new jobs although no time has passed. */
  private void cancelFailingJobs() {
    queue.open(ScanRules.NONE);
    queue.advance(queue.rules.leaseMs());
    List<Long> offsets = new ArrayList<>(queue.list(JobState.RETRYING));
    queue
        .query(view -> view.state.untried.within(0, NEVER, Integer.MAX_VALUE))
        .forEach(range -> LongStream.range(range.first(), range.end()).forEach(offsets::add));
    for (long offset : offsets) {
      assertThat(queue.change(offset, NEVER)).as("cancelled").isTrue();
      unfinished.clear((int) offset);
    }
    assertThat(queue.query(QueueView::counts).stalledPartitions()).isZero();
    assertThat(finish()).isPositive();
  }

  private long finish() {
    queue.scan(200);
    List<DeliveryRange> ranges = take(100);
    ranges.forEach(range -> unfinished.clear((int) range.first(), (int) range.end()));
    return acceptAll(ranges);
  }

  private void drain() {
    for (int emptyTakes = 0; emptyTakes < 20 && !unfinished.isEmpty(); ) {
      if (finish() == 0) {
        queue.advance(DAY_MS);
        emptyTakes++;
      }
      check();
    }
    assertThat(unfinished.cardinality()).as("jobs that were never delivered").isZero();
  }
}
