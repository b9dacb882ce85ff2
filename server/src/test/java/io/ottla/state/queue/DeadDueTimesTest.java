package io.ottla.state.queue;

import static io.ottla.state.queue.QueueState.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.state.queue.Scan.Match;
import io.ottla.state.queue.Scan.QueueMatches;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a rescheduled job keeps its due time while it is a dead letter. */
class DeadDueTimesTest {
  private static final long HOUR_MS = 3_600_000;

  private final JobFixture queue = new JobFixture(1 << 20);

  @BeforeEach
  void checkInvariants() {
    queue.checksInvariants = true;
  }

  @ParameterizedTest
  @CsvSource({
    "false, 0, corrected, false",
    "false, 2, '', false",
    "true, 0, '', true",
    "true, 2, corrected, true",
    "true, 0, corrected, false"
  })
  void filterErrorKeepsTheNewDueTime(
      boolean isScanned, int publishedHours, String lastFilter, boolean isResent) {
    publishAndReschedule(new ScanRules("first", false), publishedHours, isScanned);
    queue.open(new ScanRules("failing", false));
    failFilter(isScanned ? Scan.Scope.RESCAN : Scan.Scope.SHARED);
    queue.open(new ScanRules(lastFilter, false));
    queue.restartReplica();
    assertThat(queue.list(JobState.DEAD)).containsExactly(0L);

    if (isResent) {
      queue.resend(0);
    } else {
      queue.ack(new Ack(AckType.REDRIVE, 0, 0, NEVER));
    }

    assertDueInAnHour();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clearedKeyKeepsTheNewDueTime(boolean isScanned) {
    publishAndReschedule(new ScanRules("", true), 0, isScanned);
    queue.apply(queue.key, new QueueCommand.ClearKey(JobFixture.keyOf(0)));
    queue.scan(1);
    assertThat(queue.list(JobState.DEAD)).containsExactly(0L);

    queue.ack(new Ack(AckType.REDRIVE, 0, 0, NEVER));

    assertDueInAnHour();
  }

  @Test
  void discardedDeadLetterIsResentWithItsPublishedDueTime() {
    publishAndReschedule(new ScanRules("failing", false), 0, false);
    failFilter(Scan.Scope.SHARED);
    queue.ack(new Ack(AckType.DISCARD, 0, 0, NEVER));

    queue.resend(0);
    queue.scan(1);

    assertThat(queue.take(1).delivered()).hasSize(1);
  }

  private void publishAndReschedule(ScanRules rules, int publishedHours, boolean isScanned) {
    queue.open(rules);
    queue.apply(queue.key, new QueueCommand.Upgrade());
    queue.publish(publishedHours == 0 ? 0 : queue.nowMs + publishedHours * HOUR_MS);
    if (isScanned) {
      queue.scan(1);
    }
    assertThat(queue.change(0, queue.nowMs + HOUR_MS)).isTrue();
  }

  private void failFilter(Scan.Scope scope) {
    var partition = queue.key.withSource(0);
    long revision = queue.table.scans().plan(partition, 0, 1).orElseThrow().revision();
    var failure = List.of(new Match(0, Scan.NO_KEY, Scan.FILTER_ERROR));
    var found = new QueueMatches(queue.key.sourceId(), 1, failure, List.of());
    queue.apply(partition, new Scan(revision, scope, 0, 1, List.of(found)));
  }

  private void assertDueInAnHour() {
    queue.scan(1);
    queue.advance(HOUR_MS - 1);
    assertThat(queue.take(1).delivered()).as("before its time").isEmpty();
    queue.advance(1);
    assertThat(queue.take(1).delivered()).as("at its time").hasSize(1);
  }
}
