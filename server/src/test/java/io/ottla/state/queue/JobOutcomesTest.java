package io.ottla.state.queue;

import static io.ottla.state.queue.JobOutcome.CANCELLED;
import static io.ottla.state.queue.JobOutcome.DISCARDED;
import static io.ottla.state.queue.JobOutcome.FILTERED;
import static io.ottla.state.queue.JobOutcome.SUCCEEDED;
import static io.ottla.state.queue.JobOutcome.UNKNOWN;
import static io.ottla.state.queue.QueueState.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.Open;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The ways out of a queue that {@link QueueModel} and {@link JobModelTest} do not take. */
class JobOutcomesTest {
  private final JobFixture queue = new JobFixture(1 << 20);

  @Test
  void aSuccessUsesNoMemory() {
    queue.open(ScanRules.NONE);
    publish(100);

    settle(100, AckType.ACCEPT);

    assertThat(outcomes()).hasSize(100).containsOnly(SUCCEEDED);
    assertThat(queue.usedBytes()).isZero();
  }

  @Test
  void beforeItsStartAQueueHasOnlyTheScheduledJobs() {
    publish(1);
    queue.publish(queue.nowMs + 1000);
    publish(1);
    queue.apply(queue.key, new Open(3, false, queue.nowMs, 7, ScanRules.NONE));
    queue.advance(1000);

    settle(10, AckType.ACCEPT);

    assertThat(outcomes()).containsExactly(null, SUCCEEDED, null);
  }

  @Test
  void aResetMakesTheJobsBelowItUnknown() {
    publish(5);
    queue.apply(queue.key, new Open(1, false, NEVER, 7, ScanRules.NONE));
    settle(1, AckType.ACCEPT);
    queue.change(4, NEVER);

    queue.apply(queue.key, new Open(3, true, NEVER, 7, ScanRules.NONE));
    settle(10, AckType.ACCEPT);

    assertThat(outcomes()).containsExactly(null, UNKNOWN, UNKNOWN, SUCCEEDED, SUCCEEDED);
  }

  @Test
  void theJobThatBlocksAnOrderedQueueCanBeDiscarded() {
    queue.rules = new QueueRules(1000, queue.rules.retry(), true, 0);
    queue.open(ScanRules.NONE);
    publish(1);
    settle(1, AckType.RELEASE);

    queue.ack(new Ack(AckType.DISCARD, 0, 0, 1));

    assertThat(outcomes()).containsExactly(DISCARDED);
  }

  @Test
  void aRedrivenJobThatNoLongerMatchesIsFiltered() {
    queue.open(ScanRules.NONE);
    publish(1);
    settle(1, AckType.REJECT);
    queue.open(new ScanRules("false", false));
    queue.ack(new Ack(AckType.REDRIVE, 0, 0, 1));

    var noMatches = List.of(new Scan.QueueMatches(7, 1, List.of(), List.of()));
    queue.apply(queue.key.withSource(0), new Scan(NEVER, Scan.Scope.RESCAN, 0, 1, noMatches));

    assertThat(outcomes()).containsExactly(FILTERED);
  }

  @Test
  void droppedDeadLettersAreUnknown() {
    queue.setLimit(4000);
    queue.open(ScanRules.NONE);
    publish(4000);

    for (int i = 0; i < 2000; i++) {
      settle(1, AckType.REJECT);
      settle(1, AckType.ACCEPT);
    }

    assertThat(queue.query(QueueView::counts).dropped()).isPositive();
    List<JobOutcome> outcomes = outcomes();
    for (int offset = 0; offset < outcomes.size(); offset += 2) {
      assertThat(outcomes.get(offset)).isIn(UNKNOWN, null);
    }
    assertThat(outcomes.getLast()).isEqualTo(SUCCEEDED);
  }

  @Test
  void atTheLimitOnQueueStateAnOutcomeIsRightOrUnknown() {
    var random = new SplittableRandom(Seeds.current());
    queue.setLimit(4000);
    queue.open(ScanRules.NONE);
    List<JobOutcome> actual = new ArrayList<>();

    for (int i = 0; i < 2000; i++) {
      long offset = queue.publish(0);
      actual.add(random.nextBoolean() ? SUCCEEDED : DISCARDED);
      settle(1, actual.getLast() == SUCCEEDED ? AckType.ACCEPT : AckType.REJECT);
      queue.ack(new Ack(AckType.DISCARD, 0, offset, offset + 1));
    }

    List<JobOutcome> reported = outcomes();
    assertThat(reported).contains(UNKNOWN, SUCCEEDED);
    for (int offset = 0; offset < actual.size(); offset++) {
      assertThat(reported.get(offset)).isIn(actual.get(offset), UNKNOWN);
    }
  }

  @Test
  void theLowestOutcomesAreForgottenAtTheLimit() {
    var outcomes = new JobOutcomes(0);

    outcomes.record(
        CANCELLED,
        LongStream.range(0, 20_000)
            .mapToObj(i -> DeliveryRange.unleased(2 * i, 2 * i + 1, 0, 0))
            .toList());

    assertThat(outcomes.heapBytes()).isLessThanOrEqualTo(JobOutcomes.LEGACY_MAX_BYTES);
    assertThat(LongStream.range(0, 20_000).mapToObj(i -> outcomes.at(2 * i).orElseThrow()))
        .containsOnly(UNKNOWN, CANCELLED)
        .startsWith(UNKNOWN)
        .filteredOn(CANCELLED::equals)
        .hasSizeGreaterThan(5000);
    assertThat(outcomes.at(39_999)).contains(SUCCEEDED);
  }

  private void publish(int count) {
    for (int i = 0; i < count; i++) {
      queue.publish(0);
    }
  }

  private void settle(int maxEvents, AckType type) {
    for (DeliveryRange range : queue.take(maxEvents).delivered()) {
      queue.ack(new Ack(type, range.lease(), range.first(), range.end()));
    }
  }

  /** Returns the outcome at each offset, or null where there is none. */
  private List<JobOutcome> outcomes() {
    return LongStream.range(0, queue.endOffset())
        .mapToObj(offset -> queue.outcomeAt(offset).orElse(null))
        .toList();
  }
}
