package io.ottla.state.queue;

import static io.ottla.state.queue.QueueCommand.AckType.ACCEPT;
import static io.ottla.state.queue.QueueCommand.AckType.POSTPONE;
import static io.ottla.state.queue.QueueCommand.AckType.RELEASE;
import static io.ottla.state.queue.QueueCommand.AckType.RENEW;
import static io.ottla.state.queue.QueueCommand.AckType.RETURN;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueCommand.TakeMode;
import io.ottla.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what becomes of events whose worker has crashed or was unreachable. */
class ExpiredLeaseTest {
  private static final int LEASE_MS = 1000;
  private static final int HOUR_MS = 3_600_000;

  private JobFixture queue;

  @ParameterizedTest
  @ValueSource(ints = {1, 5})
  void lateAcceptFinishesAnEventThatWaitsOrIsDeadAlsoAfterARestart(int maxDeliveries) {
    open(new RetryPolicy(maxDeliveries, HOUR_MS, HOUR_MS), 0, 1);
    takeAndExpire(1);
    queue.restartReplica();

    assertThat(queue.ack(new Ack(RENEW, 9, 0, 1)).staleAcks()).hasSize(1);
    assertThat(queue.ack(new Ack(ACCEPT, 9, 0, 1)).staleAcks()).hasSize(1);
    assertThat(queue.ack(new Ack(ACCEPT, 1, 0, 1)).staleAcks()).isEmpty();

    var counts = queue.query(QueueView::counts);
    assertThat(List.of(counts.accepted(), counts.unfinished(), counts.dead()))
        .containsExactly(1L, 0L, 0L);
  }

  @Test
  void lateRenewalContinuesTheAttemptWithinItsTimeLimit() {
    open(new RetryPolicy(5, HOUR_MS, HOUR_MS), 2500, 1);
    takeAndExpire(1);

    assertThat(queue.ack(new Ack(RENEW, 1, 0, 1)).staleAcks()).isEmpty();
    assertThat(queue.list(JobState.IN_FLIGHT)).containsExactly(0L);
    queue.advance(1500);

    assertThat(queue.ack(new Ack(RENEW, 1, 0, 1)).staleAcks()).hasSize(1);
  }

  @Test
  void lateAcceptOfABatchOmitsTheEventThatItsWorkerHasReleased() {
    open(new RetryPolicy(1, 0, 0), 0, 2);
    takeAndExpire(2);

    queue.ack(new Ack(RELEASE, 1, 1, 2));
    queue.ack(new Ack(ACCEPT, 1, 0, 2));

    assertThat(queue.list(JobState.DEAD)).containsExactly(1L);
  }

  @Test
  void workerGetsItsOwnExpiredEventOnlyAfterItHadTimeToAcknowledge() {
    open(new RetryPolicy(5, 0, 0), 0, 1);
    assertThat(takeAsWorker(0x1_0007)).hasSize(1);
    queue.advance(HOUR_MS);

    assertThat(takeAsWorker(0x2_0007)).isEmpty();
    queue.advance(Take.LATE_ACK_WAIT_MS);
    assertThat(takeAsWorker(0x3_0007)).hasSize(1);
    queue.advance(LEASE_MS);

    assertThat(takeAsWorker(0x4_0008)).as("another worker").hasSize(1);
  }

  @Test
  void allEventsOfOneCrashAreRedeliveredAtOnce() {
    open(new RetryPolicy(3, 0, 0), 0, 500);
    assertThat(takeAll(500)).hasSize(500);
    queue.advance(LEASE_MS);

    assertThat(takeAll(500)).hasSize(500);
  }

  @Test
  void repeatedCrashesHoldBackFewEventsAndNoNewOne() {
    open(new RetryPolicy(40, 0, 0), 0, 500);
    for (int crash = 0; crash < 2; crash++) {
      takeAll(500);
      queue.advance(LEASE_MS);
    }
    long fresh = queue.publish(0);

    assertThat(takeAll(501))
        .hasSize(501 - Take.MAX_SUSPECTS)
        .anyMatch(range -> range.first() == fresh);
  }

  @Test
  void waitingSuspectsAreAmongTheJobsThatADeletionWouldLose() {
    open(new RetryPolicy(2, 0, 0), 0, 3);
    queue.take(3);
    queue.advance(LEASE_MS);

    assertThat(takeAll(3)).hasSize(1);

    assertThat(queue.query(view -> view.countJobsBelow(3)).unfinished()).isEqualTo(3);
  }

  /** Before a take, the jobs are still leased. After one, they are retries or suspects. */
  @ParameterizedTest
  @CsvSource({"0, false", "0, true", "3600000, true"})
  void rescheduledJobsAreStillIsolated(int backoffMs, boolean isFoundByATake) {
    open(new RetryPolicy(2, backoffMs, backoffMs), 0, 6);
    queue.take(6);
    queue.advance(LEASE_MS);
    if (isFoundByATake) {
      takeAll(6).forEach(job -> queue.ack(new Ack(RETURN, job.lease(), job.first(), job.end())));
    }

    LongStream.range(0, 6)
        .forEach(offset -> assertThat(queue.change(offset, queue.nowMs)).isTrue());
    queue.restartReplica();

    assertThat(queue.ack(new Ack(RELEASE, 1, 0, 6)).staleAcks()).hasSize(1);
    assertThat(takeAll(6)).hasSize(1);
  }

  @Test
  void postponedSuspectsDelayNoOtherAndAreStillIsolated() {
    open(new RetryPolicy(2, 0, 0), 0, 3);
    queue.take(3);
    queue.advance(LEASE_MS);
    for (long offset = 0; offset < 3; offset++) {
      List<DeliveryRange> taken = takeAll(3);
      assertThat(taken).extracting(DeliveryRange::first).containsExactly(offset);
      queue.ack(new Ack(POSTPONE, taken.getFirst().lease(), offset, offset + 1, HOUR_MS, ""));
    }
    assertThat(takeAll(3)).isEmpty();

    queue.advance(HOUR_MS);

    assertThat(takeAll(3)).hasSize(1);
  }

  /** Several workers run jobs of random lengths, and each is restarted after a crash. */
  @Test
  void onlyTheEventThatCrashesItsWorkersBecomesADeadLetter() {
    for (long seed = Seeds.current(); seed < Seeds.current() + 30; seed++) {
      var random = new SplittableRandom(seed);
      int jobs = random.nextInt(2, 40);
      long poison = random.nextInt(jobs);
      open(new RetryPolicy(random.nextInt(2, 6), random.nextInt(2000), 2000), 0, jobs);
      List<List<DeliveryRange>> workers =
          IntStream.range(0, random.nextInt(1, 4))
              .<List<DeliveryRange>>mapToObj(_ -> new ArrayList<>())
              .toList();

      for (int step = 0; step < 10_000 && queue.query(QueueView::counts).unfinished() > 0; step++) {
        queue.advance(LEASE_MS / 4);
        workers.forEach(running -> work(running, poison, random));
      }

      assertThat(queue.list(JobState.DEAD)).as("seed %d", seed).containsExactly(poison);
      assertThat(queue.query(QueueView::counts).accepted()).as("seed %d", seed).isEqualTo(jobs - 1);
    }
  }

  /** Runs a worker with eight handlers for one step, in which each job may end. */
  private void work(List<DeliveryRange> running, long poison, SplittableRandom random) {
    running.addAll(takeAll(8 - running.size()));
    for (DeliveryRange job : List.copyOf(running)) {
      boolean ends = random.nextInt(job.first() == poison ? 2 : 6) == 0;
      if (ends && job.first() == poison) {
        running.clear();
        return;
      }
      queue.ack(new Ack(ends ? ACCEPT : RENEW, job.lease(), job.first(), job.end()));
      if (ends) {
        running.remove(job);
      }
    }
  }

  private void open(RetryPolicy retry, int timeLimitMs, int events) {
    queue = new JobFixture(100_000_000);
    queue.rules = new QueueRules(LEASE_MS, retry, false, timeLimitMs);
    queue.open(ScanRules.NONE);
    LongStream.range(0, events).forEach(_ -> queue.publish(0));
  }

  /** Takes events under lease 1, which another take then finds expired. */
  private void takeAndExpire(int events) {
    queue.take(events);
    queue.advance(LEASE_MS);
    assertThat(queue.take(1).delivered()).isEmpty();
  }

  private List<DeliveryRange> takeAsWorker(long lease) {
    return queue
        .ackAndTake(new AckAndTake(queue.rules, lease, 1, TakeMode.NEW, false, List.of(), 1, true))
        .delivered();
  }

  /** Takes one event at a time, until none is available. */
  private List<DeliveryRange> takeAll(int maxEvents) {
    List<DeliveryRange> taken = new ArrayList<>();
    boolean hasMore = true;
    while (hasMore && taken.size() < maxEvents) {
      hasMore = taken.addAll(queue.take(1).delivered());
    }
    return taken;
  }
}
