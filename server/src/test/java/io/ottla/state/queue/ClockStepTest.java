package io.ottla.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClockStepTest {
  private static final long HOUR_MS = 3_600_000;
  private static final long NO_LIMIT = 1L << 30;

  private JobFixture queue;

  @BeforeEach
  void open() {
    queue = new JobFixture(NO_LIMIT);
    queue.advance(10_000 * HOUR_MS);
    queue.open(ScanRules.NONE);
  }

  @ParameterizedTest
  @ValueSource(longs = {-HOUR_MS, HOUR_MS})
  void aLeaseAndItsTimeLimitKeepTheirLength(long stepMs) {
    queue.rules = new QueueRules(1000, new RetryPolicy(10, 0, 0), false, 1500);
    queue.publish(0);
    long lease = queue.take(1).delivered().getFirst().lease();
    queue.advance(900);

    step(stepMs);

    assertThat(queue.query(QueueView::timeUntilDueMs)).isEqualTo(100);
    queue.ack(new Ack(AckType.RENEW, lease, 0, 1, 0, ""));
    assertThat(queue.query(QueueView::timeUntilDueMs)).isEqualTo(600);
  }

  @Test
  void aRetryKeepsItsDelayButARescheduledOneKeepsItsTime() {
    queue.publish(0);
    queue.publish(0);
    long lease = queue.take(2).delivered().getFirst().lease();
    queue.ack(new Ack(AckType.RELEASE, lease, 0, 2, 5000, ""));
    assertThat(queue.change(1, queue.nowMs + 6000)).isTrue();

    step(-HOUR_MS);

    assertThat(queue.query(QueueView::timeUntilDueMs)).isEqualTo(5000);
    queue.advance(HOUR_MS + 5999);
    assertThat(finish()).containsExactly(0L);
    queue.advance(1);
    assertThat(finish()).containsExactly(1L);
  }

  @Test
  void aRetryIsDueAfterASuspension() {
    queue.publish(0);
    long lease = queue.take(1).delivered().getFirst().lease();
    queue.ack(new Ack(AckType.RELEASE, lease, 0, 1, HOUR_MS, ""));

    step(HOUR_MS);

    assertThat(finish()).containsExactly(0L);
  }

  @Test
  void aJobThatAScanHasAdmittedStaysDue() {
    queue.open(new ScanRules("true", false));
    queue.publish(0);
    queue.scan(1);

    step(-HOUR_MS);

    assertThat(finish()).containsExactly(0L);
  }

  @Test
  void aWaitingWorkerTakesUntilAnEntryHasAppliedTheStep() {
    queue.publish(0);
    queue.take(1);

    queue.stepClock(-HOUR_MS);

    assertThat(queue.query(QueueView::timeUntilDueMs)).isZero();
    queue.advance(0);
    assertThat(queue.query(QueueView::timeUntilDueMs)).isEqualTo(1000);
  }

  /** A worker takes after every change of the time, so each job has one right moment. */
  @Test
  void eachJobIsDeliveredOnceAtItsTimeUnderRandomSteps() {
    for (int run = 0; run < TestScale.of(50, 1000); run++) {
      long seed = Seeds.current() + run;
      Random random = new Random(seed);
      open();
      Map<Long, Long> dueTimesByOffset = new HashMap<>();
      for (int round = 0; round < 100; round++) {
        for (int count = random.nextInt(4); count > 0; count--) {
          long dueMs = queue.nowMs + random.nextLong(-1000, 20_000);
          dueTimesByOffset.put(queue.publish(dueMs), dueMs);
        }
        long offset = random.nextLong(queue.endOffset() + 1);
        long newDueMs = queue.nowMs + random.nextLong(1, 20_000);
        if (dueTimesByOffset.containsKey(offset) && queue.change(offset, newDueMs)) {
          dueTimesByOffset.put(offset, newDueMs);
        }
        assertDeliversDueJobs(dueTimesByOffset, seed);
        if (random.nextInt(3) == 0) {
          step((random.nextBoolean() ? 1 : -1) * random.nextLong(1000, 30_000));
        } else {
          queue.advance(random.nextLong(3000));
        }
        assertDeliversDueJobs(dueTimesByOffset, seed);
      }
    }
  }

  private void assertDeliversDueJobs(Map<Long, Long> dueTimesByOffset, long seed) {
    List<Long> due =
        dueTimesByOffset.keySet().stream()
            .filter(offset -> dueTimesByOffset.get(offset) <= queue.nowMs)
            .toList();
    assertThat(queue.query(QueueView::counts).ready()).as("seed=%d", seed).isEqualTo(due.size());
    assertThat(finish()).as("seed=%d", seed).containsExactlyInAnyOrderElementsOf(due);
    due.forEach(dueTimesByOffset::remove);
    assertThat(queue.query(QueueView::counts).scheduled())
        .as("seed=%d", seed)
        .isEqualTo(dueTimesByOffset.size());
  }

  private void step(long stepMs) {
    queue.stepClock(stepMs);
    queue.advance(0);
    queue.restartReplica();
  }

  /** Takes and accepts the jobs that are due, and returns their offsets. */
  private List<Long> finish() {
    List<Long> offsets = new ArrayList<>();
    for (DeliveryRange range : queue.take(1000).delivered()) {
      queue.ack(new Ack(AckType.ACCEPT, range.lease(), range.first(), range.end(), 0, ""));
      LongStream.range(range.first(), range.end()).forEach(offsets::add);
    }
    return offsets;
  }
}
