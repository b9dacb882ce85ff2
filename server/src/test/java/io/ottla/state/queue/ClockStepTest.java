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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that a step of the wall clock neither ends nor prolongs a lease, and makes no job run
 * early.
 */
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
  void aJumpOfTheGuardedClockEndsNoLease() {
    queue.publish(0);
    queue.take(1);

    queue.jumpGuardedClock(8 * HOUR_MS);

    assertThat(queue.query(QueueView::timeUntilDueMs)).isEqualTo(1000);
  }

  @Test
  void aJumpAndItsCorrectionMoveNoDueTime() {
    LongStream.range(0, 3).forEach(_ -> queue.publish(0));
    long lease = queue.take(2).delivered().getFirst().lease();
    queue.ack(new Ack(AckType.RELEASE, lease, 0, 1, HOUR_MS, ""));
    queue.ack(new Ack(AckType.POSTPONE, lease, 1, 2, HOUR_MS, ""));
    assertThat(queue.change(2, queue.nowMs + HOUR_MS)).isTrue();

    step(96 * HOUR_MS);
    step(-96 * HOUR_MS);

    queue.advance(HOUR_MS - 1);
    assertThat(finish()).isEmpty();
    queue.advance(1);
    assertThat(finish()).containsExactlyInAnyOrder(0L, 1L, 2L);
  }

  @Test
  void jobsWithoutADelayStayDue() {
    queue.publish(0);
    queue.publish(queue.nowMs + HOUR_MS);
    long lease = queue.take(1).delivered().getFirst().lease();
    queue.ack(new Ack(AckType.RELEASE, lease, 0, 1, 0, ""));
    assertThat(queue.change(1, queue.nowMs)).isTrue();

    step(-HOUR_MS);

    assertThat(finish()).containsExactlyInAnyOrder(0L, 1L);
  }

  @Test
  void aJobStaysExpeditedUntilItHasFinished() {
    queue.publish(queue.nowMs + 72 * HOUR_MS);
    assertThat(queue.change(0, queue.nowMs)).isTrue();
    step(96 * HOUR_MS);
    queue.take(0);
    step(-96 * HOUR_MS);

    var taken = queue.take(1);

    assertThat(taken.expedited()).hasSize(1);
    queue.ack(new Ack(AckType.ACCEPT, taken.delivered().getFirst().lease(), 0, 1, 0, ""));
    queue.advance(97 * HOUR_MS);
    queue.take(0);
    long expedited = queue.query(view -> view.state.expedited.eventCount());
    assertThat(expedited).isZero();
  }

  @ParameterizedTest
  @ValueSource(longs = {-HOUR_MS, HOUR_MS})
  void theTimeLimitOfAnExpiredLeaseKeepsItsLength(long stepMs) {
    queue.rules = new QueueRules(1000, new RetryPolicy(10, 0, 0), false, 1500);
    queue.publish(0);
    long lease = queue.take(1).delivered().getFirst().lease();
    queue.ack(new Ack(AckType.ABANDON, lease, 0, 1, 5000, ""));

    step(stepMs);

    long deadlineMs =
        queue.query(view -> view.deadlineMs(view.state.retrying.within(0, 1, 1).getFirst()));
    assertThat(deadlineMs).isEqualTo(queue.nowMs + 1500);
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
  @Tag("merge")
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
