package io.ottla.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.time.ClockReading;
import io.ottla.state.datagroup.StateUsages;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueResult.AckAndTakeResult;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.storage.record.Delay;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class QueueStateTest {
  private static final UUID TOPIC = new UUID(1, 2);
  private static final long HOUR_MS = 3_600_000;
  private static final long DAY_MS = 24 * HOUR_MS;

  private StateLimits limits = StateLimits.UNLIMITED.with(StateKind.QUEUE_STATE, 2 << 20);
  private final QueueTable table = new QueueTable(() -> limits, () -> 10);
  private QueueRules rules = new QueueRules(1000, RetryPolicy.DEFAULT, false, 0);
  private long nowMs = 1_800_000_000_000L;
  private long endOffset;
  private long lastLease;
  private final Worker worker = new Worker(1);

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void consecutivePoisonEventsAreDeadLetteredAfterExactlyMaxDeliveries(boolean ordered) {
    rules = new QueueRules(1000, new RetryPolicy(5, 1000, 60_000), ordered, 0);
    endOffset = 50;

    for (int hour = 0; hour < 100; hour++) {
      advance(HOUR_MS);
      worker.process(1, range -> range.first() < 20 ? AckType.RELEASE : AckType.ACCEPT);
    }

    assertThat(worker.counts())
        .isEqualTo(
            new QueueCounts(0, 0, 0, 0, 20, 30, 100, 0, 0, 0, 0, 0, Optional.empty(), 0, 0, 0));
  }

  @ParameterizedTest
  @CsvSource({"RELEASE, 10100", "REJECT, 33000"})
  void failedEventsDoNotBlockLaterOnes(AckType failure, int failedEvents) {
    endOffset = failedEvents + 30L;

    worker.process(10, range -> range.first() < failedEvents ? failure : AckType.ACCEPT);

    assertThat(worker.counts().accepted()).isEqualTo(30);
    assertThat(worker.counts().dead() + worker.counts().retrying()).isEqualTo(failedEvents);
  }

  /** During the outage, workers either release their events or let the leases expire. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void defaultPolicyOutlastsOutageOfTwentyHours(boolean releases) {
    endOffset = 20;
    for (int minute = 0; minute < 20 * 60; minute++) {
      advance(60_000);
      worker.process(10, _ -> releases ? AckType.RELEASE : AckType.RENEW);
    }

    advance(HOUR_MS);
    worker.process(10, _ -> AckType.ACCEPT);

    assertThat(worker.counts().accepted()).isEqualTo(20);
  }

  @ParameterizedTest
  @CsvSource({"false, 5", "true, 5", "false, 80", "true, 80"})
  void deadLettersOnlyThePoisonEventOfFailingBatch(boolean ordered, int maxDeliveries) {
    rules = new QueueRules(1000, new RetryPolicy(maxDeliveries, 1000, 3_600_000), ordered, 0);
    endOffset = 200;

    for (int day = 0; day < maxDeliveries + 2; day++) {
      advance(DAY_MS);
      worker.process(100, range -> range.first() == 0 ? AckType.RELEASE : AckType.ACCEPT);
    }

    assertThat(worker.counts().accepted()).isEqualTo(199);
    assertThat(worker.counts().dead()).isOne();
  }

  @Test
  void takeThatTheServerProposesTwiceUsesOneAttempt() {
    rules = new QueueRules(1000, new RetryPolicy(1, 0, 0), false, 0);
    endOffset = 10;
    AckAndTake take = Takes.of(rules, 1, 3, List.of());
    List<DeliveryRange> first = worker.apply(take).delivered();

    assertThat(worker.apply(take).delivered()).isEqualTo(first);
    assertThat(worker.counts())
        .isEqualTo(new QueueCounts(7, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, Optional.empty(), 0, 0, 7));
  }

  @Test
  void loweredMaxDeliveriesAppliesToRetryingEvents() {
    endOffset = 1;
    worker.process(1, _ -> AckType.RELEASE);
    advance(HOUR_MS);

    rules = new QueueRules(1000, new RetryPolicy(1, 0, 0), false, 0);

    assertThat(worker.take(1)).isEmpty();
    assertThat(worker.counts().dead()).isOne();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void takeStopsAtLastStableOffsetBeforeScheduledEvent(boolean ordered) {
    rules = new QueueRules(1000, RetryPolicy.DEFAULT, ordered, 0);
    table.schedules().schedule(TOPIC, 0, 5, List.of(new Delay(0, 1, nowMs + 1)));
    endOffset = 2;

    assertThat(worker.take(10)).extracting(DeliveryRange::end).containsExactly(2L);
  }

  @Test
  void fiveQueuesShareOneIndexAndDeliverEachEventAtItsDueTime() {
    int events = 50_000;
    for (long i = 0; i < events; i++) {
      schedule(HOUR_MS + i * 7919 % events);
    }
    endOffset += 3;
    var workers = List.of(worker, new Worker(2), new Worker(3), new Worker(4), new Worker(5));

    workers.forEach(each -> each.process(10, _ -> AckType.ACCEPT));

    assertThat(StateUsages.heapBytes(table)).isEqualTo(10L * events);
    advance(HOUR_MS - 1);
    for (int due = 0; due < 10; due++) {
      for (Worker each : workers) {
        each.process(10, _ -> AckType.ACCEPT);
        assertThat(each.counts().accepted()).isEqualTo(3 + due);
        assertThat(each.counts().scheduled()).isEqualTo(events - due);
      }
      advance(1);
    }
  }

  @Test
  void abandonedQueueFreesTheIndexAndLosesNothing() {
    limits = limits.with(StateKind.SCHEDULED_EVENTS, 1200);
    for (int i = 0; i < 100; i++) {
      schedule(HOUR_MS - i);
    }
    schedule(2 * DAY_MS);
    assertThat(worker.take(1)).isEmpty();
    assertThat(table.schedules().checkSchedule(TOPIC, 100)).isPresent();

    advance(DAY_MS);

    assertThat(table.schedules().checkSchedule(TOPIC, 100)).isEmpty();
    worker.process(10, _ -> AckType.ACCEPT);
    assertThat(worker.counts())
        .isEqualTo(
            new QueueCounts(0, 0, 1, 0, 0, 100, 0, 0, 0, 0, 0, 0, Optional.empty(), 0, 0, 0));
  }

  @Test
  void abandonedQueueWithoutSpaceKeepsOnlyTheEntriesThatItHadSkipped() {
    setLimit(900);
    schedule(HOUR_MS);
    assertThat(worker.take(1)).isEmpty();

    for (int i = 0; i < 100; i++) {
      schedule(HOUR_MS);
      advance(DAY_MS);
    }

    assertThat(StateUsages.heapBytes(table)).isEqualTo(DueIndex.ENTRY_BYTES);
    assertThat(table.schedules().nextFreeableMs(nowMs)).isEmpty();
    worker.process(10, _ -> AckType.ACCEPT);
    assertThat(worker.counts().accepted()).isEqualTo(101);
    assertThat(table.schedules().nextFreeableMs(nowMs)).isPresent();
    assertThat(table.schedules().hasElapsedDelays(nowMs + HOUR_MS)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void queueThatStartsAfterRestoredEventsReceivesTheScheduledOnes(boolean ordered) {
    rules = new QueueRules(1000, RetryPolicy.DEFAULT, ordered, 0);
    var open = new QueueCommand.Open(10, true, nowMs, 1, ScanRules.NONE);
    table
        .schedules()
        .scheduleRestored(
            TOPIC, 0, 0, List.of(new Delay(2, 3, nowMs + 1), new Delay(5, 6, nowMs + DAY_MS)));
    endOffset = 10;
    advance(HOUR_MS);

    table.apply(worker.key, open, 0, endOffset);

    assertThat(worker.take(10)).extracting(DeliveryRange::first).containsExactly(2L);
    assertThat(worker.counts().scheduled()).isOne();
  }

  @Test
  void retentionAndAbortedRecordsAreCountedSeparately() {
    endOffset = 3;
    schedule(HOUR_MS);
    worker.process(3, _ -> AckType.SKIP);
    endOffset++;

    table.trim(TOPIC, 0, endOffset);

    assertThat(worker.counts())
        .isEqualTo(new QueueCounts(0, 0, 0, 0, 0, 0, 0, 2, 3, 0, 0, 0, Optional.empty(), 0, 0, 0));
    assertThat(StateUsages.heapBytes(table)).isZero();
  }

  @Test
  void oldReasonsAreEvictedBeforeAnyDeadLetter() {
    setLimit(64_000);
    endOffset = 2000;

    for (int offset = 0; offset < endOffset; offset++) {
      long lease = worker.take(1).getFirst().lease();
      worker.ack(new Ack(AckType.REJECT, lease, offset, offset + 1L, 0, "x".repeat(196) + offset));
    }

    List<DeliveryRange> dead = worker.inspect(TestQueueViews::deadLetters);
    assertThat(worker.counts().dead()).isEqualTo(2000);
    assertThat(dead.getFirst().reason()).isEmpty();
    assertThat(dead.getLast().reason()).endsWith("1999");
  }

  @Test
  void queueAtItsShareStallsAloneAndResumesWhenItsRetriesSucceed() {
    setLimit(8000);
    Worker other = new Worker(2);
    endOffset = 6000;

    worker.process(1, QueueStateTest::failEveryOther);
    other.process(100, _ -> AckType.ACCEPT);

    QueueCounts counts = worker.counts();
    assertThat(counts.stalledPartitions()).isOne();
    assertThat(counts.unfinished()).isEqualTo(6000 - counts.accepted());
    assertThat(worker.inspect(QueueView::hasUntried)).isFalse();
    assertThat(other.counts().accepted()).isEqualTo(6000);
    assertThat(StateUsages.heapBytes(table)).isLessThanOrEqualTo(8000);
    advance(HOUR_MS);
    worker.process(100, _ -> AckType.ACCEPT);
    assertThat(worker.counts().accepted()).isEqualTo(6000);
  }

  @Test
  void workersOfAStalledQueueNoticeTheSpaceThatAnotherOneFrees() {
    setLimit(8000);
    rules = new QueueRules(1000, new RetryPolicy(5, 3_600_000, 3_600_000), false, 0);
    Worker other = new Worker(2);
    endOffset = 1000;
    other.process(10, _ -> AckType.RELEASE);
    worker.process(10, _ -> AckType.RELEASE);
    assertThat(worker.inspect(QueueView::timeUntilDueMs)).isBetween(1L, 1000L);

    table.apply(other.key, new QueueCommand.Close(), 0, endOffset);

    assertThat(worker.take(10)).isNotEmpty();
  }

  @Test
  void oldestDeadLettersAreDroppedAndStallNothing() {
    setLimit(8000);
    endOffset = 6000;

    worker.process(1, QueueStateTest::rejectEveryOther);

    QueueCounts counts = worker.counts();
    assertThat(counts.accepted()).isEqualTo(3000);
    assertThat(counts.dropped()).isPositive().isEqualTo(3000 - counts.dead());
    assertThat(worker.inspect(TestQueueViews::deadLetters).getFirst().first())
        .isEqualTo(2 * counts.dropped());
  }

  @Test
  void redrivenBacklogMayExceedTheShareAndThenFailJobByJob() {
    setLimit(8000);
    endOffset = 100_000;
    worker.process(1000, _ -> AckType.REJECT);

    worker.ack(new Ack(AckType.REDRIVE, 0, 0, endOffset));
    worker.process(1, QueueStateTest::failEveryOther);

    assertThat(worker.counts().stalledPartitions()).isOne();
    assertThat(StateUsages.heapBytes(table)).isLessThanOrEqualTo(8000);
    advance(HOUR_MS);
    worker.process(1000, _ -> AckType.ACCEPT);
    assertThat(worker.counts().accepted()).isEqualTo(100_000);
  }

  @Test
  void firstFilterWaitsWhileTheSkippedEventsOfAnotherQueueExceedTheLimit() {
    setLimit(1000);
    Worker other = new Worker(2);
    for (int i = 0; i < 500; i++) {
      schedule(HOUR_MS);
      endOffset++;
    }
    List.of(worker, other).forEach(each -> each.process(10, _ -> AckType.ACCEPT));
    var filter = new QueueCommand.Open(0, false, QueueState.NEVER, 1, new ScanRules("true", false));
    assertThat(table.checkOpen(other.key, filter)).isEmpty();

    table.apply(other.key, filter, 0, endOffset);

    assertThat(other.counts().unfinished()).isEqualTo(500);
    assertThat(table.checkOpen(worker.key, filter)).isPresent();
    table.apply(other.key, new QueueCommand.Close(), 0, endOffset);
    assertThat(table.checkOpen(worker.key, filter)).isEmpty();
  }

  @Test
  void reasonsOfAllQueuesAreEvictedBeforeAnyDeadLetterIsDropped() {
    setLimit(20_000);
    endOffset = 3000;
    for (long sourceId = 2; sourceId < 6; sourceId++) {
      Worker other = new Worker(sourceId);
      for (int offset = 0; offset < 10; offset++) {
        long lease = other.take(1).getFirst().lease();
        other.ack(new Ack(AckType.REJECT, lease, offset, offset + 1L, 0, "x".repeat(196) + offset));
      }
    }

    worker.process(1, QueueStateTest::rejectEveryOther);

    assertThat(worker.counts().dead()).isEqualTo(1500);
  }

  @Test
  void grantedLeasesAreKeptWhileDeadLettersFillTheLimit() {
    setLimit(10_000);
    LongStream.range(2, 20).forEach(Worker::new);
    endOffset = 6000;
    worker.process(1, QueueStateTest::rejectEveryOther);
    endOffset += 10;

    worker.processConcurrently(10);

    assertThat(worker.counts().accepted()).isEqualTo(3010);
  }

  @Test
  void moreWorkersThanLeasesFinishEveryEventWithoutRedelivery() {
    setLimit(64_000);
    endOffset = 1000;

    for (int round = 0; round < 20; round++) {
      worker.processConcurrently(300);
    }

    assertThat(worker.counts())
        .isEqualTo(
            new QueueCounts(0, 0, 0, 0, 0, 1000, 0, 0, 0, 0, 0, 0, Optional.empty(), 0, 0, 0));
  }

  @Test
  void loweredLimitDropsNothing() {
    endOffset = 2000;
    worker.process(1, QueueStateTest::failEveryOther);

    setLimit(2000);
    advance(HOUR_MS);
    worker.process(1, _ -> AckType.RELEASE);

    assertThat(worker.counts().retrying()).isEqualTo(1000);
  }

  @Test
  @Tag("merge")
  void manyQueuesOfOneOwnerCostAnotherOwnerNoDeadLetters() {
    setLimit(32_000);
    endOffset = 2000;
    worker.process(1, QueueStateTest::rejectEveryOther);
    List<Worker> others = workersOfAnotherOwner(20);

    others.forEach(other -> other.process(1, QueueStateTest::rejectEveryOther));

    assertThat(others).anyMatch(other -> other.counts().dropped() > 0);
    assertThat(worker.counts().dead()).isEqualTo(1000);
  }

  @Test
  void stalledQueuesOfOneOwnerLeaveAnotherOwnerSpaceForRetries() {
    setLimit(32_000);
    endOffset = 10_000;
    List<Worker> others = workersOfAnotherOwner(20);
    others.forEach(other -> other.process(100, _ -> AckType.RELEASE));

    worker.process(10, range -> range.first() < 150 ? AckType.RELEASE : AckType.ACCEPT);

    assertThat(others).allMatch(other -> other.counts().stalledPartitions() == 1);
    assertThat(worker.counts().accepted()).isEqualTo(9850);
  }

  @Test
  void manyQueuesOfOneOwnerLeaveLeasesForAnotherOwner() {
    setLimit(64_000);
    endOffset = 1000;
    for (Worker other : workersOfAnotherOwner(40)) {
      for (int i = 0; i < 100; i++) {
        other.take(1);
      }
    }

    worker.processConcurrently(40);

    assertThat(worker.counts().accepted()).isEqualTo(40);
  }

  private List<Worker> workersOfAnotherOwner(int queues) {
    List<Worker> workers = LongStream.range(2, 2L + queues).mapToObj(Worker::new).toList();
    workers.forEach(other -> table.apply(other.key, Opens.of(0, false, 2), 0, endOffset));
    return workers;
  }

  @Test
  void scheduledEventsOfAllOtherTopicsLeaveAShareOfTheReserve() {
    limits = limits.with(StateKind.SCHEDULED_EVENTS, 18_000);

    for (int i = 0; i < 9; i++) {
      UUID other = new UUID(9, i);
      for (int offset = 0; table.schedules().checkSchedule(other, 1).isEmpty(); offset++) {
        table.schedules().schedule(other, 0, offset, List.of(new Delay(0, 1, nowMs + HOUR_MS)));
      }
    }

    assertThat(table.schedules().checkSchedule(TOPIC, 10)).isEmpty();
    assertThat(table.schedules().checkSchedule(TOPIC, 11)).isPresent();
  }

  @Test
  void leasesOfOneQueueAreBoundedAndLeaveSpaceForAnother() {
    setLimit(80_000);
    Worker other = new Worker(2);
    endOffset = 10_000;
    long lease = worker.take(2000).getFirst().lease();

    for (int offset = 0; offset < 2000; offset += 2) {
      worker.ack(new Ack(AckType.ACCEPT, lease, offset, offset + 1L));
      worker.take(1);
      assertThat(StateUsages.heapBytes(table)).isLessThanOrEqualTo(80_000);
    }

    assertThat(worker.take(1)).isEmpty();
    assertThat(worker.counts().dropped()).isZero();
    assertThat(other.take(1000)).extracting(DeliveryRange::count).containsExactly(1000L);
  }

  @Tag("soak")
  @Test
  void twoMebibytesHoldOneHundredThousandScatteredFailures() {
    endOffset = 200_000;

    worker.process(1, QueueStateTest::failEveryOther);

    assertThat(worker.counts().retrying()).isEqualTo(100_000);
  }

  /** One delivery fails every millisecond, and half of them are retries. */
  @Tag("soak")
  @Test
  void outageOverBacklogOfOneMillionLosesNothing() {
    endOffset = 1_000_000;

    for (int i = 0; i < 2_000_000; i++) {
      advance(1);
      worker.take(1).forEach(range -> worker.ack(ackOf(AckType.RELEASE, range)));
    }

    assertThat(worker.counts().unfinished()).isEqualTo(1_000_000);
    assertThat(StateUsages.heapBytes(table)).isLessThanOrEqualTo(2 << 20);
  }

  @Test
  void resetCountsWhatItPassesOverAndLossesSurviveItAndARestart() throws IOException {
    endOffset = 10;
    table.trim(TOPIC, 0, 1);
    worker.take(2).forEach(range -> worker.ack(ackOf(AckType.ACCEPT, range)));
    worker.take(1).forEach(range -> worker.ack(ackOf(AckType.REJECT, range)));

    table.apply(worker.key, Opens.of(6, true, 1), 1, endOffset);

    assertThat(worker.counts())
        .isEqualTo(new QueueCounts(4, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 3, Optional.empty(), 0, 0, 4));
    QueueTable restarted = new QueueTable(() -> limits, () -> 10);
    restarted.load(table.toBytes());
    assertThat(restarted.lossesBySource()).containsEntry(1L, new QueueTable.Losses(1, 0, nowMs));
  }

  private static AckType failEveryOther(DeliveryRange range) {
    return range.first() % 2 == 0 ? AckType.RELEASE : AckType.ACCEPT;
  }

  private static AckType rejectEveryOther(DeliveryRange range) {
    return range.first() % 2 == 0 ? AckType.REJECT : AckType.ACCEPT;
  }

  private static Ack ackOf(AckType type, DeliveryRange range) {
    return new Ack(type, range.lease(), range.first(), range.end(), Ack.BACK_OFF, "");
  }

  private void setLimit(long bytes) {
    limits = limits.with(StateKind.QUEUE_STATE, bytes);
    advance(0);
  }

  private void advance(long ms) {
    nowMs += ms;
    table.advanceTo(ClockReading.of(nowMs));
  }

  private void schedule(long delayMs) {
    table.schedules().schedule(TOPIC, 0, endOffset++, List.of(new Delay(0, 1, nowMs + delayMs)));
  }

  /** The only worker of a queue that starts at offset 0. */
  private final class Worker {
    final QueueKey key;

    Worker(long sourceId) {
      key = new QueueKey(TOPIC, 0, sourceId);
      advance(0);
      table.apply(key, Opens.of(0, false, 1), 0, endOffset);
    }

    /** Takes and acknowledges events until none is due. */
    void process(int maxEvents, Function<DeliveryRange, AckType> ackTypeOf) {
      for (var ranges = take(maxEvents); !ranges.isEmpty(); ranges = take(maxEvents)) {
        ranges.forEach(range -> ack(ackOf(ackTypeOf.apply(range), range)));
      }
    }

    /** Takes one event for each of several workers, and then accepts them all. */
    void processConcurrently(int workers) {
      List<DeliveryRange> leased = new ArrayList<>();
      for (int i = 0; i < workers; i++) {
        leased.addAll(take(1));
      }
      leased.forEach(range -> ack(ackOf(AckType.ACCEPT, range)));
    }

    List<DeliveryRange> take(int maxEvents) {
      return apply(Takes.of(rules, ++lastLease, maxEvents, List.of())).delivered();
    }

    void ack(Ack ack) {
      apply(AckAndTake.ofAcks(rules, List.of(ack)));
    }

    AckAndTakeResult apply(AckAndTake command) {
      return (AckAndTakeResult) table.apply(key, command, 0, endOffset).orElseThrow();
    }

    QueueCounts counts() {
      return inspect(QueueView::counts);
    }

    <T> T inspect(Function<QueueView, T> query) {
      return table.query(key, rules, ClockReading.of(nowMs), endOffset, query).orElseThrow();
    }
  }
}
