package io.ottla.state.queue;

import static io.ottla.state.queue.QueueState.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests what a queue's state contributes to its age. The log's part is not included. */
class WaitingJobsTest {
  private static final long HOUR_MS = 3_600_000;

  private final JobFixture queue = new JobFixture(1 << 20);

  @Test
  void jobOfAnExpiredLeaseWaitsSinceTheExpiry() {
    takeJobs(1);
    assertThat(waitMs()).isEmpty();

    queue.advance(queue.rules.leaseMs() + 500);

    assertThat(waitMs()).hasValue(500);
  }

  @Test
  void returnedRetryDoesNotCountItsDelay() {
    takeJobs(1);
    queue.ack(new Ack(AckType.RELEASE, 1, 0, 1, HOUR_MS, ""));
    queue.advance(HOUR_MS);
    queue.take(1);

    queue.ack(new Ack(AckType.RETURN, 2, 0, 1));
    queue.advance(5);

    assertThat(waitMs()).hasValue(5);
  }

  @Test
  void scheduledJobThatIsRunNowWaitsWhateverItsRecordSays() {
    queue.open(ScanRules.NONE);
    queue.publish(queue.nowMs + 10 * HOUR_MS);
    queue.advance(HOUR_MS);

    queue.change(0, queue.nowMs);
    queue.advance(5);

    assertThat(waitMs()).hasValue(5);
    assertThat(queue.query(QueueView::longestWaiting)).noneMatch(WaitingJobs::needsRecord);
  }

  @Test
  void unscannedJobThatWasPostponedDoesNotWait() {
    queue.open(new ScanRules("", true));
    queue.publish(0);

    queue.change(0, queue.nowMs + HOUR_MS);

    assertThat(waitMs()).isEmpty();
  }

  @Test
  void laterRedrivesDoNotHideAnEarlierOne() {
    takeJobs(100);
    queue.ack(new Ack(AckType.REJECT, 1, 0, 100));
    queue.advance(HOUR_MS);
    queue.ack(new Ack(AckType.REDRIVE, 0, 99, 100));
    queue.advance(HOUR_MS);

    for (int offset = 0; offset < 99; offset++) {
      queue.advance(1);
      queue.ack(new Ack(AckType.REDRIVE, 0, offset, offset + 1));
    }
    queue.restartReplica();

    assertThat(waitMs()).hasValue(HOUR_MS + 99);
    queue.change(99, NEVER);
    assertThat(waitMs().orElseThrow()).isBetween(1L, 98L);
  }

  @Test
  void timesOfRedrivesCountAsQueueState() {
    takeJobs(1);
    queue.ack(new Ack(AckType.REJECT, 1, 0, 1));
    long deadBytes = queue.usedBytes();

    queue.ack(new Ack(AckType.REDRIVE, 0, 0, 1));

    assertThat(queue.usedBytes()).isGreaterThan(deadBytes + PackedRangeSet.PAGE_BYTES - 10);
  }

  @Test
  void stepOfTheClockDoesNotAgeARedrivenJob() {
    takeJobs(1);
    queue.ack(new Ack(AckType.REJECT, 1, 0, 1));
    queue.advance(100);
    queue.ack(new Ack(AckType.REDRIVE, 0, 0, 1));

    queue.stepClock(HOUR_MS);
    queue.advance(5);

    assertThat(waitMs()).hasValue(5);
  }

  private void takeJobs(int count) {
    queue.open(ScanRules.NONE);
    for (int i = 0; i < count; i++) {
      queue.publish(0);
    }
    queue.take(count);
  }

  private OptionalLong waitMs() {
    return queue.query(QueueView::longestWaiting).stream()
        .mapToLong(jobs -> queue.nowMs - jobs.notBeforeMs())
        .max();
  }
}
