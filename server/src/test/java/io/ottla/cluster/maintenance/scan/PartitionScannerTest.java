package io.ottla.cluster.maintenance.scan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.TestSchemas;
import io.ottla.state.queue.AbortedRange;
import io.ottla.state.queue.Backfill;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueState;
import io.ottla.state.queue.Resend;
import io.ottla.state.queue.Scan;
import io.ottla.state.queue.ScanRules;
import io.ottla.state.queue.ScanView.BlockedKey;
import io.ottla.state.queue.ScanView.ScanCounts;
import java.io.IOException;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PartitionScannerTest {
  private static final long LIMIT_BYTES = 20_000;

  private final ScannedPartition partition = new ScannedPartition(LIMIT_BYTES);

  @Test
  void eventInvolvesOnlyTheQueuesThatItMatches() throws IOException {
    for (int queue = 1; queue <= 1500; queue++) {
      partition.open(queue, queue == 7 ? "key == 'a'" : "key == 'b'", false);
    }
    partition.scan();
    partition.signalled.clear();

    partition.publish("nobody");
    assertThat(partition.planScans(false)).isEmpty();
    partition.publish("a");
    List<Scan> scans = partition.planScans(false);

    assertThat(scans).singleElement().satisfies(scan -> assertThat(scan.queues()).hasSize(1));
    partition.apply(0, scans.getFirst());
    assertThat(partition.signalled).containsExactly(7L);
    assertThat(partition.counts(8).scanOrNone().filtered()).isEqualTo(2);
  }

  @Test
  void unavailableObjectDelaysOnlyTheQueuesThatNeedIt() throws IOException {
    partition.open(1, "key == 'new'", false);
    partition.publish("old", "old", "old");
    partition.scan();
    partition.unavailableOffsets.add(1L);

    partition.open(2, "key == 'old'", false);
    partition.scan();
    partition.open(3, "key == 'old'", false);
    partition.publish("new");

    assertThat(partition.drain(1)).containsExactly(3L);
    assertThat(partition.drain(2)).containsExactly(0L);
    assertThat(partition.drain(3)).containsExactly(0L);
    partition.unavailableOffsets.clear();
    assertThat(partition.drain(2)).containsExactly(1L, 2L);
  }

  @Test
  void onlyAFilterOnTheValueWaitsForSchemas() throws IOException {
    partition.schemas.isPartitioned = true;
    partition.value = "\0\0\0\0\1";
    partition.open(1, "key == 'a'", true);
    partition.publish("a");

    partition.scan();
    assertThat(partition.take(1, 1)).containsExactly(0L);

    partition.open(2, "value.a == 1", false);
    partition.publish("a");
    assertThatThrownBy(partition::scan).isInstanceOf(LeaderCallException.class);
  }

  @Test
  void undecodableEventIsNotSkippedBecauseOfItsValue() throws IOException {
    partition.schemas.committed = TestSchemas.with(partition.schemas.committed, 1, "'int'");
    partition.value = "\0\0\0\0\2\10paid";
    partition.open(1, "value == 'paid' && key == 'a'", false);
    partition.publish("a", "b");

    partition.scan();

    assertThat(partition.counts(1).dead()).isEqualTo(1);
    assertThat(partition.counts(1).scanOrNone().filtered()).isEqualTo(1);
  }

  @Test
  void backfillHasNoEffectIfItIsRepeatedOrTheFilterHasChanged() throws IOException {
    partition.open(1, "key == 'x'", false);
    partition.publish("a", "b", "a");
    partition.scan();
    partition.open(1, "key == 'a'", false);
    partition.failOver(false);
    var backfill = new Backfill("key == 'a'", 3, new Resend(List.of(0L, 2L)));

    partition.apply(1, new Backfill("key != 'x'", 3, new Resend(List.of(0L))));
    assertThat(partition.drain(1)).isEmpty();
    partition.apply(1, backfill);
    assertThat(partition.drain(1)).containsExactly(0L, 2L);
    partition.apply(1, backfill);
    assertThat(partition.drain(1)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "key == 'a'"})
  void backfillOmitsAJobThatWasCancelledBeforeAFilterSkippedIt(String firstFilter)
      throws IOException {
    partition.open(1, firstFilter, false);
    partition.publish("a", "a", "a");
    partition.apply(1, new QueueCommand.ChangeJob(1, QueueState.NEVER, -1));

    assertThat(backfillAfterWrongFilters(3)).containsExactly(0L, 2L);
  }

  @Test
  void backfillOmitsAJobThatWasRescheduledAndAcceptedBeforeAFilterSkippedIt() throws IOException {
    partition.open(1, "", false);
    partition.publish("a", "a", "a");
    partition.apply(1, new QueueCommand.ChangeJob(1, 0, -1));
    partition.open(1, "key == 'typo'", false);
    assertThat(partition.drain(1)).containsExactly(1L);

    assertThat(backfillAfterWrongFilters(3)).containsExactly(0L, 2L);
  }

  @Test
  void backfillOmitsASkippedEventThatWasResentAndCancelled() throws IOException {
    partition.open(1, "key == 'typo'", false);
    partition.publish("a", "a", "a");
    partition.scan();
    partition.open(1, "key == 'a'", false);
    partition.apply(1, new Resend(List.of(1L)));
    partition.apply(1, new QueueCommand.ChangeJob(1, QueueState.NEVER, -1));

    assertThat(backfillAfterWrongFilters(3)).containsExactly(0L, 2L);
  }

  @ParameterizedTest
  @CsvSource({"'', false", "'', true", "key != 'b', false", "key != 'b', true"})
  void backfillKeepsTheNewDueTimeOfAJobThatAFilterSkipped(String lastFilter, boolean orderedByKey)
      throws IOException {
    partition.open(1, "key != 'c'", orderedByKey);
    partition.publish("x", "y", "z");
    partition.apply(1, new QueueCommand.ChangeJob(1, partition.nowMs + 60_000, -1));
    partition.open(1, "key == 'typo'", orderedByKey);
    assertThat(partition.drain(1)).isEmpty();
    // This backfill returns the job, and its filter skips it again.
    partition.open(1, "key == 'other typo'", orderedByKey);
    partition.apply(1, new Backfill("key == 'other typo'", 3, new Resend(List.of())));
    assertThat(partition.drain(1)).isEmpty();
    partition.open(1, lastFilter, orderedByKey);
    partition.failOver(false);

    partition.apply(1, new Backfill(lastFilter, 3, new Resend(List.of(0L, 1L, 2L))));

    assertThat(partition.drain(1)).containsExactly(0L, 2L);
    partition.nowMs += 60_000;
    assertThat(partition.drain(1)).containsExactly(1L);
  }

  @Test
  void backfillDoesNotRepeatARescheduledJobThatAnEarlierBackfillReturned() throws IOException {
    partition.open(1, "key != 'c'", false);
    partition.publish("x");
    partition.apply(1, new QueueCommand.ChangeJob(0, partition.nowMs + 1, -1));
    partition.open(1, "key == 'typo'", false);
    assertThat(partition.drain(1)).isEmpty();
    partition.open(1, "key == 'other typo'", false);
    partition.apply(1, new Backfill("key == 'other typo'", 1, new Resend(List.of())));
    partition.open(1, "key == 'x'", false);
    partition.nowMs += 60_000;
    partition.scan();
    assertThat(partition.take(1, 1)).containsExactly(0L);
    partition.ack(1, AckType.REJECT, 0);

    partition.apply(1, new Backfill("key == 'x'", 1, new Resend(List.of(0L))));

    assertThat(partition.drain(1)).isEmpty();
    assertThat(partition.counts(1).dead()).isOne();
  }

  /** Lets a filter skip all events of queue 1, and returns those that a backfill delivers. */
  private List<Long> backfillAfterWrongFilters(long endOffset) throws IOException {
    partition.open(1, "key == 'b'", false);
    partition.open(1, "key == 'c'", false);
    assertThat(partition.drain(1)).isEmpty();
    partition.open(1, "key != 'b'", false);
    partition.failOver(false);
    var events = new Resend(LongStream.range(0, endOffset).boxed().toList());
    partition.apply(1, new Backfill("key != 'b'", endOffset, events));
    return partition.drain(1);
  }

  @Test
  void filterErrorsAreCountedOnceByOverlappingScansAndSurviveAFailover() throws IOException {
    partition.open(1, "int(key) > 0", false);
    partition.scan();
    partition.publish("x", "1", "x");
    Scan earlier = partition.planScans(true).getFirst();
    partition.publish("x", "0", "x");
    Scan later = partition.planScans(true).getFirst();

    for (Scan scan : List.of(earlier, later, earlier, later)) {
      partition.apply(0, scan);
    }
    partition.failOver(false);

    assertThat(partition.counts(1).scanOrNone()).isEqualTo(new ScanCounts(0, 0, 1, 4));
    assertThat(partition.counts(1).dead()).isEqualTo(4);
  }

  @Test
  void missingFieldInvolvesOnlyTheQueuesThatItMatches() throws IOException {
    for (int queue = 1; queue <= 200; queue++) {
      partition.open(queue, "value.id == " + queue, false);
    }
    partition.strictQueues.add(202L);
    partition.open(201, "value.id != 1", false);
    partition.open(202, "value.id != 1", false);
    partition.scan();
    partition.value = "{}";
    partition.publish("a");

    Scan scan = partition.planScans(false).getFirst();

    assertThat(scan.queues())
        .containsExactly(
            new Scan.QueueMatches(201, 1, List.of(new Scan.Match(0, Scan.NO_KEY, 0)), List.of()));
  }

  @Test
  void filterErrorHasOnlyAReasonThatTheFeatureLevelKnows() throws IOException {
    partition.open(1, "int(key) > 0", false);
    partition.open(2, "key.contains('" + "a".repeat(1000) + "')", false);
    partition.scan();
    partition.publish("x".repeat(300_000));

    assertThat(plannedDueTimes()).containsExactlyInAnyOrder(Scan.FILTER_ERROR, Scan.TOO_LARGE);
    partition.featureLevel = FeatureLevel.V1_0;
    assertThat(plannedDueTimes()).containsExactly(Scan.UNDECODABLE, Scan.UNDECODABLE);
  }

  private List<Long> plannedDueTimes() throws IOException {
    return partition.planScans(true).getFirst().queues().stream()
        .flatMap(queue -> queue.matches().stream())
        .map(Scan.Match::dueMs)
        .toList();
  }

  @Test
  void jobThatARescanSkippedIsBackfilledOnce() throws IOException {
    partition.open(1, "key == 'a'", false);
    partition.publish("a", "a");
    partition.scan();
    for (long offset : partition.take(1, 2)) {
      partition.ack(1, AckType.REJECT, offset);
    }
    partition.open(1, "key == 'typo'", false);
    partition.ack(1, AckType.REDRIVE, 0);
    partition.ack(1, AckType.REDRIVE, 1);
    assertThat(partition.drain(1)).isEmpty();
    partition.open(1, "key != 'b'", false);
    partition.failOver(false);
    partition.apply(1, new Resend(List.of(0L)));
    assertThat(partition.drain(1)).containsExactly(0L);
    var backfill = new Backfill("key != 'b'", 2, new Resend(List.of()));

    partition.apply(1, backfill);
    assertThat(partition.drain(1)).containsExactly(1L);
    partition.apply(1, backfill);
    assertThat(partition.drain(1)).isEmpty();
  }

  @Test
  void redrivenEventOnWhichTheFilterFailsIsCountedAndStaysADeadLetter() throws IOException {
    partition.open(1, "key == 'x'", false);
    partition.publish("x");
    partition.scan();
    partition.ack(1, AckType.REJECT, partition.take(1, 1).getFirst());
    partition.open(1, "int(key) > 0", false);

    partition.ack(1, AckType.REDRIVE, 0);
    partition.scan();

    assertThat(partition.counts(1).scanOrNone()).isEqualTo(new ScanCounts(0, 0, 0, 1));
    assertThat(partition.counts(1).dead()).isOne();
  }

  @Test
  void lateScanDoesNotAdvanceAQueueThatAttachedAfterIt() throws IOException {
    partition.open(1, "key == 'a'", false);
    partition.scan();
    partition.open(2, "key == 'b'", false);
    Scan attach = partition.planScans(true).getFirst();
    partition.publish("b");

    partition.apply(0, attach);
    partition.apply(0, new Scan(attach.revision(), Scan.Scope.SHARED, 0, 1, List.of()));

    assertThat(partition.drain(2)).containsExactly(0L);
  }

  @Test
  void slowFiltersDelayOnlyTheQueuesOfTheirOwner() throws IOException {
    ScannedPartition shared = new ScannedPartition(1 << 24);
    shared.open(1, "key == 'a'", false);
    shared.owner = 2;
    for (int queue = 2; queue <= 300; queue++) {
      shared.open(queue, "key != 'a'", false);
    }
    shared.scan();
    shared.tickNanos = 200_000;
    shared.publish("b", "a", "a", "a", "b", "a");

    shared.apply(0, shared.planScans(false).getFirst());

    assertThat(shared.take(1, 10)).containsExactly(1L, 2L, 3L, 5L);
    for (int queue = 2; queue <= 300; queue++) {
      assertThat(shared.drain(queue)).containsExactly(0L, 4L);
    }
  }

  @Test
  void slowFiltersOfOneOwnerReleaseTheDecodingMemoryInBetween() throws IOException {
    for (int queue = 1; queue <= 5; queue++) {
      partition.open(queue, "value != 'a'", false);
    }
    partition.scan();
    partition.tickNanos = 100_000_000;
    partition.value = "b".repeat(70_000);
    partition.publish("k");

    Scan first = partition.planScans(false).getFirst();
    partition.apply(0, first);

    assertThat(first.queues()).filteredOn(queue -> !queue.matches().isEmpty()).hasSize(1);
    for (int queue = 1; queue <= 5; queue++) {
      assertThat(partition.drain(queue)).containsExactly(0L);
    }
  }

  @Test
  void backlogIsScannedOnlyAsFarAsBusyWorkersNeed() throws IOException {
    ScannedPartition busy = new ScannedPartition(1 << 24);
    for (int i = 0; i < 2000; i++) {
      busy.publish("k" + i);
    }
    busy.open(1, "", true);
    busy.tickNanos = 100_000_000;
    busy.apply(0, busy.planScans(true).getFirst());
    busy.tickNanos = 0;
    assertThat(busy.take(1, 1)).containsExactly(0L);

    busy.scan();

    assertThat(busy.counts(1).ready()).isBetween(100L, 1000L);
    assertThat(busy.counts(1).stalledPartitions()).isZero();
    assertThat(busy.drain(1)).hasSize(1999);
  }

  @Test
  void passSkipsTheEventsBetweenAFullQueueAndTheNext() throws IOException {
    for (int i = 0; i < 2000; i++) {
      partition.publish("a");
    }
    partition.open(1, "", true);
    partition.apply(
        2, new QueueCommand.Open(1999, false, QueueState.NEVER, 1, new ScanRules("", true)));

    assertThat(partition.drain(2)).containsExactly(1999L);

    assertThat(partition.readCount).isLessThan(1000);
  }

  @Test
  void hotKeyIsReportedStallsOnlyItsQueueAndCanBeCleared() throws IOException {
    partition.open(1, "", true);
    partition.open(2, "key == 'other'", true);
    partition.schedule("hot", partition.nowMs + 60_000);
    for (int i = 1; i < 2000; i++) {
      partition.publish("hot");
    }
    partition.publish("other");

    assertThat(partition.drain(1)).isEmpty();
    assertThat(partition.drain(2)).containsExactly(2000L);
    var counts = partition.counts(1).scanOrNone();
    List<BlockedKey> keys = partition.query(1, view -> view.scan().orElseThrow().blockedKeys());
    assertThat(partition.counts(1).stalledPartitions()).isOne();
    assertThat(keys).containsExactly(new BlockedKey(0, counts.blocked()));

    partition.apply(1, new QueueCommand.ClearKey(Scan.hashKey(UTF_8.encode("hot"))));
    partition.failOver(false);
    partition.publish("hot");

    assertThat(partition.drain(1)).containsExactly(2000L, 2001L);
    assertThat(partition.counts(1).dead()).isEqualTo(2000);
  }

  @Test
  void clearedKeysStayWithinTheLimit() throws IOException {
    partition.publish("unscanned");

    for (int queue = 1; queue <= 10; queue++) {
      partition.open(queue, "", true);
      for (long keyHash = 1; keyHash <= 100; keyHash++) {
        partition.apply(queue, new QueueCommand.ClearKey(keyHash));
      }
    }

    assertThat(partition.heapBytes()).isLessThan(LIMIT_BYTES);
  }

  @Test
  void queuesWithoutWorkersLeaveSpaceForOthersAndLoseNothing() throws IOException {
    for (int queue = 1; queue <= 4; queue++) {
      partition.open(queue, "key == 'idle'", false);
    }
    partition.open(5, "key != 'idle'", true);
    for (int i = 0; i < 600; i++) {
      partition.publish("idle");
    }
    partition.schedule("late", partition.nowMs + 60_000);
    partition.publish("late", "late", "now");

    assertThat(partition.drain(5)).containsExactly(603L);
    assertThat(partition.counts(1).scanOrNone().unscanned()).isPositive();
    assertThat(partition.counts(1).stalledPartitions()).isZero();
    assertThat(partition.drain(1)).hasSize(600).isSorted();
  }

  @Test
  void everyQueueGetsItsEventEvenIfTogetherTheyExceedTheLimit() throws IOException {
    for (int queue = 1; queue <= 200; queue++) {
      partition.open(queue, "key == 'a'", false);
    }
    partition.publish("a", "a");

    for (int queue = 1; queue <= 200; queue++) {
      assertThat(partition.drain(queue)).containsExactly(0L, 1L);
    }
  }

  @Test
  void oversizedBatchIsDeadLetteredAndTheScanContinues() throws IOException {
    partition.open(1, "key == 'a'", false);
    partition.publish("a", "a", "a");
    partition.oversizedOffsets.add(1L);

    assertThat(partition.drain(1)).containsExactly(0L, 2L);
    assertThat(partition.ack(1, AckType.REDRIVE, 1)).isTrue();
  }

  @Test
  void repairedEventIsRedrivenOnlyToTheQueuesThatItMatches() throws IOException {
    partition.open(1, "key == 'a'", false);
    partition.open(2, "key == 'b'", false);
    partition.publish("a", "b");
    partition.corruptOffsets.add(0L);
    assertThat(partition.drain(2)).containsExactly(1L);

    partition.corruptOffsets.clear();
    assertThat(partition.ack(1, AckType.REDRIVE, 0)).isTrue();
    assertThat(partition.ack(2, AckType.REDRIVE, 0)).isTrue();

    assertThat(partition.drain(1)).containsExactly(0L);
    assertThat(partition.drain(2)).isEmpty();
  }

  @Test
  void scheduledEventsSurviveAddingAndRemovingAFilter() throws IOException {
    partition.open(1, "", false);
    partition.schedule("a", partition.nowMs + 60_000);
    partition.schedule("b", partition.nowMs + 60_000);
    assertThat(partition.drain(1)).isEmpty();

    partition.open(1, "key == 'a'", false);
    partition.publish("b");
    assertThat(partition.drain(1)).isEmpty();
    partition.open(1, "", false);
    partition.publish("b");
    assertThat(partition.drain(1)).containsExactly(3L);

    partition.nowMs += 60_000;
    assertThat(partition.drain(1)).containsExactly(0L);
  }

  @Test
  void dueEventIsNotStarvedByNewerEvents() throws IOException {
    partition.open(1, "", true);
    partition.schedule("a", partition.nowMs + 1000);
    partition.scan();

    partition.nowMs += 60_000;
    partition.publish("b");
    partition.scan();

    assertThat(partition.take(1, 1)).containsExactly(0L);
  }

  @Test
  void higherLimitEndsAStallWithoutAFurtherEntry() throws IOException {
    partition.open(1, "", true);
    for (int i = 0; i < 500; i++) {
      partition.schedule("k" + i, partition.nowMs + 60_000);
    }
    partition.publish("now");
    assertThat(partition.drain(1)).isEmpty();

    partition.setLimit(100 * LIMIT_BYTES);
    partition.scan();

    assertThat(partition.counts(1).ready()).isOne();
  }

  @Test
  void abortedRangesAreAppliedOnlyToQueuesThatHaveNotPassedThem() throws IOException {
    partition.open(1, "key == 'a'", false);
    partition.publish("a", "aborted");
    partition.scan();
    partition.ack(1, AckType.REJECT, partition.take(1, 1).getFirst());
    partition.open(2, "key == 'a'", false);

    partition.trimAborted(new AbortedRange(1, 2));
    assertThat(partition.counts(1).dead()).isOne();
    partition.trim(2);

    assertThat(partition.counts(1).expired()).isOne();
    assertThat(partition.counts(2).expired()).isOne();
    assertThat(partition.counts(2).aborted()).isOne();
  }

  @Test
  void newDueTimeIsForgottenWhenItsJobIsFilteredOut() throws IOException {
    partition.open(1, "key == 'a'", false);
    partition.publish("a");
    assertThat(partition.drain(1)).containsExactly(0L);
    partition.apply(1, new Resend(List.of(0L)));
    partition.apply(1, new QueueCommand.ChangeJob(0, partition.nowMs + 60_000, 0));
    partition.open(1, "key == 'b'", false);
    partition.scan();

    partition.open(1, "key == 'a'", false);
    partition.apply(1, new Resend(List.of(0L)));

    assertThat(partition.drain(1)).containsExactly(0L);
  }
}
