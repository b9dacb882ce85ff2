package io.ottla.torture.combined;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.torture.combined.Observation.Position;
import io.ottla.torture.combined.RestoredState.Rollback;
import io.ottla.torture.combined.Write.Outcome;
import io.ottla.torture.history.Anomaly;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that each invariant of a restore is reported if it is violated, and only then. */
class RestoredStateTest {
  private final List<TimedWrite> history = new ArrayList<>();
  private final List<Rollback> rollbacks = new ArrayList<>();
  private long committedOffset;
  private long acceptedJobs;

  @Test
  void writeMayBeMissingOnlyIfItWasConfirmedAfterTheRestorePoint() {
    publish(10, 20, "a");

    assertThat(anomalies(20)).isEmpty();
    assertThat(anomalies(21)).containsExactly(Anomaly.LOST_WRITE);
    assertThat(anomalies(21, "a")).isEmpty();
  }

  @Test
  void storedWriteRequiresEarlierWritesButNotConcurrentOnes() {
    publish(10, 20, "first");
    publish(15, 25, "concurrent");
    publish(21, 30, "later");

    assertThat(anomalies(0, "concurrent")).isEmpty();
    assertThat(anomalies(0, "later")).containsExactly(Anomaly.CAUSAL_GAP);
  }

  @Test
  void reportsPartialRepeatedAbortedAndUnknownWrites() {
    publish(10, 20, "a", "b");
    history.add(
        new TimedWrite(
            Write.of(List.of(event("aborted"))),
            Outcome.NOT_COMMITTED,
            TimedWrite.NEVER,
            TimedWrite.NEVER));

    assertThat(anomalies(0, "a")).containsExactly(Anomaly.PARTIAL_TRANSACTION);
    assertThat(anomalies(0, "a", "b", "b")).containsExactly(Anomaly.DUPLICATE);
    assertThat(anomalies(0, "aborted")).containsExactly(Anomaly.ABORTED_READ);
    assertThat(anomalies(0, "unknown")).containsExactly(Anomaly.PHANTOM);
  }

  @Test
  void rollbackExcusesOnlyTheWritesThatItDiscarded() {
    publish(1, 2, "before");
    publish(11, 12, "discarded");
    publish(31, 32, "after");
    rollbacks.add(new Rollback(10, 20, 30));

    assertThat(anomalies(40, "before", "after")).isEmpty();
    assertThat(anomalies(40, "before")).containsExactly(Anomaly.LOST_WRITE);
    assertThat(anomalies(40, "after")).containsExactly(Anomaly.LOST_WRITE);
    assertThat(anomalies(15, "before")).containsExactly(Anomaly.LOST_WRITE);
  }

  @Test
  void offsetsAreRestoredTogetherWithTheirResults() {
    publish(10, 20, "job");
    process(Subscriber.HTTP_GROUP, "result");
    process(Subscriber.HTTP_GROUP, "second result");

    assertThat(anomalies(0, "job", "result")).containsExactly(Anomaly.NOT_EXACTLY_ONCE);
    committedOffset = 1;
    assertThat(anomalies(0, "job", "result")).isEmpty();
    assertThat(anomalies(0, "job")).containsExactly(Anomaly.NOT_EXACTLY_ONCE);
    assertThat(anomalies(0, "job", "result", "second result"))
        .containsExactly(Anomaly.NOT_EXACTLY_ONCE);
  }

  @Test
  void acceptedJobsAreRestoredTogetherWithTheirResults() {
    publish(10, 20, "job");
    process(Subscriber.UNORDERED_QUEUE, "result");
    acceptedJobs = 1;

    assertThat(anomalies(0, "job", "result")).isEmpty();
    assertThat(anomalies(0, "job")).containsExactly(Anomaly.WRONG_QUEUE_STATE);
    assertThat(anomalies(0, "result")).containsExactly(Anomaly.CAUSAL_GAP);
  }

  private void publish(long sentAtMs, long confirmedAtMs, String... names) {
    Write write = Write.of(Stream.of(names).map(RestoredStateTest::event).toList());
    history.add(new TimedWrite(write, Outcome.COMMITTED, sentAtMs, confirmedAtMs));
  }

  private void process(Subscriber processor, String result) {
    Write write = new Write(List.of(event(result)), processor, List.of("job"));
    history.add(new TimedWrite(write, Outcome.UNKNOWN, 20, TimedWrite.NEVER));
  }

  private static Event event(String name) {
    return new Event(name, Event.JOBS, 0, 0, false);
  }

  private List<Anomaly> anomalies(long restorePointMs, String... stored) {
    List<Observation> log = new ArrayList<>();
    for (String name : stored) {
      log.add(new Observation(name, new Position(Event.JOBS, 0, log.size()), null, 0));
    }
    var state =
        new RestoredState(
            log, Map.of(Subscriber.HTTP_GROUP, Map.of(0, committedOffset)), acceptedJobs);
    return state.verify(history, restorePointMs, rollbacks).stream()
        .map(Violation::anomaly)
        .toList();
  }
}
