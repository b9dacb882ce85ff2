package io.ottla.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.time.ClockReading;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueResult.ResendInScopeResult;
import io.ottla.state.queue.QueueResult.ResendResult;
import io.ottla.state.queue.QueueState.Eviction;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.Resend.Plan;
import io.ottla.state.queue.Resend.Scope;
import io.ottla.storage.record.Delay;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that a resend never doubles an unfinished job, and that a range leaves out cancelled ones.
 */
class ResendTest {
  private static final QueueKey KEY = new QueueKey(new UUID(1, 2), 0, 3);
  private static final QueueRules RULES = new QueueRules(1000, RetryPolicy.DEFAULT, false, 0);
  private static final long END_OFFSET = 1_000_000;
  private static final long LEASE = 7;

  private final QueueTable table =
      new QueueTable(() -> StateLimits.UNLIMITED.with(StateKind.QUEUE_STATE, 100_000), () -> 1);

  @Test
  void returnsOnlyAcceptedAndDeadEvents() {
    open(0);
    table.schedules().schedule(KEY.topicId(), 0, 0, List.of(new Delay(0, 1, 60_000)));
    apply(Takes.of(RULES, LEASE, 5, List.of()));
    long offset = 1;
    for (AckType type : List.of(AckType.ACCEPT, AckType.REJECT, AckType.RELEASE, AckType.RETURN)) {
      apply(AckAndTake.ofAcks(RULES, List.of(new Ack(type, LEASE, offset, offset + 1))));
      offset++;
    }
    // Offset 0 is scheduled, 5 is leased, and 6 is ahead of the cursor.
    Resend resend = new Resend(LongStream.rangeClosed(0, 6).boxed().toList());

    assertThat(apply(resend)).isEqualTo(new ResendResult(2, 5));
    assertThat(apply(resend)).isEqualTo(new ResendResult(0, 7));

    assertThat(counts().unfinished()).isEqualTo(END_OFFSET);
    assertThat(counts().dead()).isZero();
  }

  @Test
  void isRejectedBeforeItCausesAnEviction() {
    open(END_OFFSET);
    long returned = 0;

    while (apply(everyOtherOffsetFrom(2 * returned)) instanceof ResendResult) {
      returned += Resend.MAX_OFFSETS;
      assertThat(counts().unfinished()).isEqualTo(returned);
    }

    assertThat(counts().unfinished()).isPositive().isEqualTo(returned);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void planLeavesOutWhatMayHaveBeenCancelledOnceACancellationIsForgotten(boolean isUpgraded) {
    var jobs = new JobFixture(1 << 20);
    jobs.open(ScanRules.NONE);
    if (isUpgraded) {
      jobs.apply(jobs.key, new QueueCommand.Upgrade());
    }
    List<Long> offsets = Stream.generate(() -> jobs.publish(0)).limit(5).toList();
    jobs.take(1);
    jobs.ack(new Ack(AckType.REJECT, 1, 0, 1));
    jobs.change(1, QueueState.NEVER);
    jobs.query(view -> view.state.evict(Eviction.JOB_OUTCOMES, 0, 0));
    jobs.change(2, QueueState.NEVER);
    jobs.take(1);
    jobs.ack(new Ack(AckType.ACCEPT, 2, 3, 4));
    Function<Scope, Plan> plan = scope -> jobs.query(view -> Plan.of(view, offsets, scope));

    assertThat(plan.apply(Scope.NOT_CANCELLED)).isEqualTo(new Plan(List.of(0L, 3L), 1, 1, 1, 0));
    assertThat(plan.apply(Scope.UNLESS_CANCELLED))
        .isEqualTo(new Plan(List.of(0L, 1L, 3L), 1, 1, 0, 0));
    assertThat(plan.apply(Scope.ALL)).isEqualTo(new Plan(List.of(0L, 1L, 2L, 3L), 1, 0, 0, 0));
  }

  @Test
  void deadLetterThatIsCancelledAfterThePlanIsLeftOut() {
    var jobs = new JobFixture(1 << 20);
    jobs.open(ScanRules.NONE);
    jobs.apply(jobs.key, new QueueCommand.Upgrade());
    List<Long> offsets = Stream.generate(() -> jobs.publish(0)).limit(2).toList();
    jobs.take(2);
    jobs.ack(new Ack(AckType.REJECT, 1, 0, 2));
    Plan plan = jobs.query(view -> Plan.of(view, offsets, Scope.NOT_CANCELLED));
    jobs.change(0, QueueState.NEVER);

    var result = jobs.apply(jobs.key, new Resend.InScope(plan.offsets(), Scope.NOT_CANCELLED));

    assertThat(result).contains(new ResendInScopeResult(new Plan(List.of(1L), 0, 1, 0, 0)));
    assertThat(jobs.take(2).delivered()).extracting(DeliveryRange::first).containsExactly(1L);
  }

  private static Resend everyOtherOffsetFrom(long first) {
    return new Resend(
        LongStream.range(0, Resend.MAX_OFFSETS).mapToObj(i -> first + 2 * i).toList());
  }

  private void open(long offset) {
    table.advanceTo(ClockReading.of(1));
    table.apply(KEY, Opens.of(offset, false, 1), 0, END_OFFSET);
  }

  private QueueResult apply(QueueCommand command) {
    return table.apply(KEY, command, 0, END_OFFSET).orElseThrow();
  }

  private QueueCounts counts() {
    return table.query(KEY, RULES, ClockReading.of(1), END_OFFSET, QueueView::counts).orElseThrow();
  }
}
