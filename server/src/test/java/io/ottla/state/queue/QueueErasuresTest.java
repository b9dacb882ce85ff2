package io.ottla.state.queue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.datagroup.StateUsages;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.QueueResult.CancelErasedResult;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class QueueErasuresTest {
  private static JobFixture queueWith(int events, ScanRules rules, long limitBytes) {
    var queue = new JobFixture(limitBytes);
    queue.open(rules);
    for (int i = 0; i < events; i++) {
      queue.publish(0);
    }
    return queue;
  }

  private static String checkpointOf(JobFixture queue) {
    return new String(queue.table.toBytes(), ISO_8859_1);
  }

  @Test
  void reasonsOfErasedJobsLeaveTheCheckpoint() {
    JobFixture queue = queueWith(3, ScanRules.NONE, 1 << 20);
    queue.take(3);
    queue.ack(new Ack(AckType.REJECT, 1, 0, 1, 0, "secret address"));
    queue.ack(new Ack(AckType.RELEASE, 1, 1, 2, 5000, "secret name"));
    queue.ack(new Ack(AckType.REJECT, 1, 2, 3, 0, "unrelated"));
    assertThat(queue.table.erasures().countJobs(queue.key, new long[] {0, 1}))
        .isEqualTo(Map.of(queue.key.sourceId(), new JobCount(1, 1)));

    queue.erase(0, 1);

    assertThat(checkpointOf(queue)).doesNotContain("secret").contains("unrelated");
    assertThat(queue.query(QueueView::counts).cancelled()).isEqualTo(2);
    assertThat(queue.list(JobState.DEAD)).containsExactly(2L);
  }

  @Test
  void workerOfAnErasedJobLosesItsLeaseAndLeavesNoTrace() {
    JobFixture queue = queueWith(1, ScanRules.NONE, 1 << 20);
    queue.take(1);

    queue.cancelErased(0);

    var renewal = new Ack(AckType.RENEW, 1, 0, 1);
    assertThat(queue.ack(renewal).staleAcks()).containsExactly(renewal);
    assertThat(queue.ack(new Ack(AckType.REJECT, 1, 0, 1, 0, "secret")).settledEvents()).isZero();
    assertThat(checkpointOf(queue)).doesNotContain("secret");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void scanFromBeforeTheRewriteAdmitsNoErasedEvent(boolean isAttached) {
    JobFixture queue = queueWith(0, new ScanRules("", true), 1 << 20);
    if (isAttached) {
      queue.scan(1);
    }
    assertThat(queue.table.scans().isAttached(queue.key)).isEqualTo(isAttached);
    queue.publish(0);
    queue.publish(0);
    long revision = queue.query(view -> view.state.scan.partition.revision);
    var found =
        new Scan.QueueMatches(queue.key.sourceId(), 1, List.of(new Scan.Match(0, 1, 0)), List.of());

    queue.erase(0);
    queue.apply(
        queue.key.withSource(0), new Scan(revision, Scan.Scope.SHARED, 0, 1, List.of(found)));
    queue.scan(10);

    assertThat(queue.list(JobState.READY)).containsExactly(1L);
  }

  @Test
  void erasureBeyondTheLimitOnChangesReportsTheRestAndEvictsNothing() {
    JobFixture queue = queueWith(20_001, ScanRules.NONE, 40_000);
    queue.take(1);
    queue.ack(new Ack(AckType.REJECT, 1, 0, 1, 0, "unrelated"));
    long[] offsets = LongStream.rangeClosed(1, 10_000).map(i -> 2 * i).toArray();

    CancelErasedResult result = CancelErasedResult.NONE;
    for (int from = 0; from < offsets.length; from += CancelErased.MAX_OFFSETS) {
      long[] part = LongStream.of(offsets).skip(from).limit(CancelErased.MAX_OFFSETS).toArray();
      result = result.plus(queue.cancelErased(part));
    }

    QueueCounts counts = queue.query(QueueView::counts);
    assertThat(result.cancelled()).isPositive().isEqualTo(counts.cancelled());
    assertThat(result.remaining()).isPositive().isEqualTo(10_000 - result.cancelled());
    queue.erase(offsets);
    counts = queue.query(QueueView::counts);
    assertThat(counts.cancelled()).isEqualTo(10_000);
    assertThat(counts.ready()).isEqualTo(10_000);
    assertThat(queue.list(JobState.DEAD)).containsExactly(0L);
    assertThat(queue.change(19_999, QueueState.NEVER)).as("cancelling another job").isTrue();
    assertThat(StateUsages.heapBytes(queue.table)).isLessThan(40_000 / 3);
    queue.restartReplica();
    queue.trim(queue.endOffset());
    assertThat(queue.query(QueueView::counts).expired())
        .as("9,999 jobs and a dead letter")
        .isEqualTo(10_000);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void logStartAmongErasedOffsetsHidesNoJob(boolean isLeased) {
    JobFixture queue = queueWith(150, ScanRules.NONE, 1 << 20);
    queue.table.erasures().onStart(queue.key, _ -> 100, 150); // The first 100 offsets are erased.
    if (isLeased) {
      queue.take(100);
    }

    queue.trim(100);

    assertThat(queue.query(QueueView::counts).ready()).isEqualTo(50);
    JobCount jobs = queue.query(view -> view.countJobsBelow(150));
    assertThat(jobs).isEqualTo(new JobCount(50, 0));
  }
}
