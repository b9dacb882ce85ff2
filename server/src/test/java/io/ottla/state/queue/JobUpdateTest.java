package io.ottla.state.queue;

import static io.ottla.state.queue.QueueState.NEVER;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.time.ClockReading;
import io.ottla.state.datagroup.StateUsages;
import io.ottla.state.queue.QueueActivity.Throughput;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class JobUpdateTest {
  private static final long LIMIT_BYTES = 20_000;
  private static final Ack RENEW = new Ack(AckType.RENEW, 1, 0, 1);

  private final JobFixture queue = new JobFixture(LIMIT_BYTES);

  @BeforeEach
  void open() {
    queue.open(ScanRules.NONE);
  }

  @Test
  void renewalsEndAtTheTimeLimit() {
    queue.rules = new QueueRules(1000, queue.rules.retry(), false, 2500);
    queue.publish(0);
    queue.take(1);

    for (int i = 0; i < 3; i++) {
      queue.advance(833);
      assertThat(queue.ack(RENEW).staleAcks()).isEmpty();
      assertThat(queue.take(1).delivered()).isEmpty();
      queue.restartReplica();
    }
    queue.advance(1);

    assertThat(queue.ack(RENEW).staleAcks()).containsExactly(RENEW);
    DeliveryRange second = queue.take(1).delivered().getFirst();
    assertThat(second.deliveries()).isEqualTo(2);
    assertThat(history())
        .extracting(JobHistory.Entry::reason)
        .containsExactly("it exceeded its time limit");
    assertThat(queue.ack(new Ack(AckType.RENEW, second.lease(), 0, 1)).staleAcks()).isEmpty();
  }

  @Test
  void aReturnAtTheTimeLimitUsesAnAttempt() {
    queue.rules = new QueueRules(1000, queue.rules.retry(), false, 1000);
    queue.publish(0);
    queue.publish(0);
    queue.take(2);

    queue.advance(999);
    queue.ack(new Ack(AckType.RETURN, 1, 0, 1));
    queue.advance(1);
    queue.ack(new Ack(AckType.RETURN, 1, 1, 2));

    assertThat(queue.list(JobState.READY)).containsExactly(0L);
    assertThat(queue.list(JobState.RETRYING)).containsExactly(1L);
  }

  @Test
  void aLongerLeaseDoesNotShortenTheTimeLimitOfAJobInFlight() {
    queue.rules = new QueueRules(1000, queue.rules.retry(), false, 60_000);
    queue.publish(0);
    queue.take(1);

    queue.rules = new QueueRules(60_000, queue.rules.retry(), false, 60_000);
    queue.advance(500);
    queue.ack(RENEW);

    assertThat(queue.query(QueueView::timeUntilDueMs)).isEqualTo(59_500);
  }

  @Test
  void aNewTimeLimitCountsFromTheNextRenewal() {
    queue.rules = new QueueRules(3_600_000, queue.rules.retry(), false, 0);
    queue.publish(0);
    queue.take(1);

    queue.rules = new QueueRules(1000, queue.rules.retry(), false, 1000);
    assertThat(queue.ack(RENEW).staleAcks()).isEmpty();
    queue.advance(1000);

    assertThat(queue.ack(RENEW).staleAcks()).containsExactly(RENEW);
  }

  @Test
  @Tag("merge")
  void postponingABacklogJobByJobDropsNothing() {
    int count = 5000;
    for (long offset = 0; offset < count; offset++) {
      queue.publish(0);
      queue.advance(1);
      queue.take(1);
      queue.ack(new Ack(AckType.POSTPONE, offset + 1, offset, offset + 1, 60_000, ""));
    }

    QueueCounts counts = queue.query(QueueView::counts);
    assertThat(counts.scheduled() + counts.ready()).isEqualTo(count);
    assertThat(counts.stalledPartitions()).isOne();
    assertThat(queue.change(count - 1, queue.nowMs + 1)).as("postponing a further job").isFalse();
    assertThat(queue.change(count - 1, NEVER)).as("cancelling it").isTrue();
  }

  @Test
  void historyEndsWithTheAcceptanceOfARedrivenJob() {
    queue.publish(0);
    queue.take(1);
    queue.ack(new Ack(AckType.REJECT, 1, 0, 1));
    queue.ack(new Ack(AckType.REDRIVE, 0, 0, 1));
    queue.take(1);

    queue.ack(new Ack(AckType.ACCEPT, 2, 0, 1));

    assertThat(history())
        .extracting(entry -> entry.type().publicName())
        .containsExactly("failed", "dead_lettered", "redriven", "accepted");
  }

  @Test
  @Tag("merge")
  void changesAndScansOfOneOwnerLeaveSpaceForTheChangesOfAnother() {
    JobFixture shared = new JobFixture(5 * LIMIT_BYTES);
    QueueKey first = shared.key;
    shared.open(ScanRules.NONE);
    LongStream.range(0, 6000).forEach(i -> shared.publish(shared.nowMs + 1000 * (i + 1)));
    assertThat(LongStream.range(1, 6000).allMatch(offset -> shared.change(offset, NEVER)))
        .isFalse();
    for (int partition = 1; partition < 10; partition++) {
      shared.key = new QueueKey(first.topicId(), partition, first.sourceId());
      shared.open(new ScanRules("true", false));
      shared.scan(6000);
    }

    shared.key = first.withSource(8);
    shared.open(ScanRules.NONE);

    assertThat(shared.change(5, NEVER)).isTrue();
  }

  @Test
  void cancellationsAreRejectedAtTheLimitAndNeverEvicted() {
    LongStream.range(0, 4000).forEach(i -> queue.publish(queue.nowMs + 1000 + i));
    int cancelled = 0;
    while (queue.change(cancelled + 1L, NEVER)) {
      cancelled++;
    }
    assertThat(cancelled).isBetween(300, 2000);

    QueueKey full = queue.key;
    queue.key = full.withSource(8);
    queue.open(ScanRules.NONE);
    assertThat(queue.change(5, NEVER)).as("another owner's change").isTrue();
    queue.key = full;
    for (int i = 0; i < 200; i++) {
      long offset = queue.publish(0);
      long lease = queue.take(1).delivered().getFirst().lease();
      queue.ack(new Ack(AckType.REJECT, lease, offset, offset + 1, 0, "x".repeat(190) + i));
    }
    queue.restartReplica();

    assertThat(StateUsages.heapBytes(queue.table))
        .isLessThanOrEqualTo(LIMIT_BYTES + 4000 * DueIndex.ENTRY_BYTES);
    assertThat(queue.list(JobState.SCHEDULED)).hasSize(4000 - cancelled).isSorted();
    queue.advance(5000);
    assertThat(queue.take(2).delivered())
        .extracting(DeliveryRange::first)
        .containsExactly(0L, cancelled + 1L);
    assertThat(queue.change(3999, NEVER)).isTrue();
  }

  @Test
  void cancelledJobsAreNotReportedAsOverdue() {
    queue.publish(queue.nowMs + 100_000);
    long skipped = queue.publish(queue.nowMs + 1);
    queue.take(1);
    queue.change(skipped, NEVER);
    queue.change(queue.publish(0), NEVER);
    long due = queue.publish(0);

    queue.advance(10);

    assertThat(queue.query(QueueView::longestWaiting)).map(WaitingJobs::first).containsExactly(due);
  }

  @Test
  void lastErrorOutlivesTheHistoryButNotTheEvent() {
    for (long offset = 0; offset < 100; offset++) {
      queue.publish(0);
      queue.take(1);
      queue.ack(new Ack(AckType.RELEASE, offset + 1, offset, offset + 1, 500, "secret"));
    }

    JobPage first = queue.query(view -> view.jobs(Optional.empty(), 0, 1));
    assertThat(first.history()).isEmpty();
    assertThat(first.jobs().getFirst().range().reason()).isEqualTo("secret");
    assertThat(history().getLast().first()).isEqualTo(99);
    queue.trim(100);
    assertThat(new String(queue.table.toBytes(), ISO_8859_1)).doesNotContain("secret");
  }

  @Test
  void throughputCoversTheLastHourAndIsUnknownBeforeARestart() {
    queue.publish(0);
    queue.take(1);
    queue.ack(new Ack(AckType.RELEASE, 1, 0, 1));
    queue.restartReplica();
    queue.advance(QueueActivity.INTERVAL_MS);
    queue.take(1);
    queue.ack(new Ack(AckType.ACCEPT, 2, 0, 1));

    var accepted = Optional.of(new Throughput(1, 0));
    assertThat(throughput(queue.table).subList(58, 60))
        .isEqualTo(List.of(Optional.of(new Throughput(0, 1)), accepted));
    assertThat(throughput(queue.replica).subList(58, 60))
        .isEqualTo(List.of(Optional.empty(), accepted));

    queue.advance(60 * QueueActivity.INTERVAL_MS);
    queue.publish(0);
    queue.take(1);
    queue.ack(new Ack(AckType.ACCEPT, 3, 1, 2));
    assertThat(throughput(queue.table).stream().map(Optional::get).reduce(Throughput::plus))
        .isEqualTo(accepted);
  }

  private List<Optional<Throughput>> throughput(QueueTable table) {
    return table
        .query(queue.key, queue.rules, ClockReading.of(0), 0, view -> view.throughput(queue.nowMs))
        .orElseThrow();
  }

  private List<JobHistory.Entry> history() {
    return queue.query(view -> view.jobs(Optional.empty(), 0, NEVER)).history();
  }
}
