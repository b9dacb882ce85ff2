package io.ottla.torture.combined;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.torture.combined.Coverage.Feature;
import io.ottla.torture.combined.Observation.Position;
import io.ottla.torture.combined.Write.Outcome;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Shows that each check of the ledger can fail, and that it tolerates concurrent requests. */
class LedgerTest {
  private static final Subscriber QUEUE = Subscriber.ORDERED_QUEUE;
  private static final long DUE_MS = 1000;

  private final Findings findings = new Findings();
  private final Coverage coverage = new Coverage();
  private final Ledger ledger = new Ledger(findings, coverage);

  LedgerTest() {
    write("a", Outcome.COMMITTED);
    write("b", Outcome.UNKNOWN);
  }

  @Test
  void unknownEventIsAPhantom() {
    deliver(event("c", 0, 1));

    assertFound(Anomaly.PHANTOM);
  }

  @Test
  void eventOfAnUncommittedWriteIsAnAbortedRead() {
    write("c", Outcome.NOT_COMMITTED);

    deliver(event("c", 0, 1));

    assertFound(Anomaly.ABORTED_READ);
  }

  @Test
  void rejectionOfAWriteThatWasReadIsAnAbortedRead() {
    Write write = write("c", Outcome.UNKNOWN);
    deliver(event("c", 0, 1));

    ledger.recordWrite(write, Outcome.NOT_COMMITTED);

    assertFound(Anomaly.ABORTED_READ);
  }

  @Test
  void eventAtTwoOffsetsIsADuplicate() {
    ledger.recordStored(event("a", 0, 0));
    ledger.recordStored(event("a", 1, 0));

    assertFound(Anomaly.DUPLICATE);
  }

  @Test
  void twoEventsCannotShareAnOffset() {
    ledger.recordStored(event("a", 0, 0));
    ledger.recordStored(event("b", 0, 0));

    assertFound(Anomaly.INCONSISTENT_OFFSET);
  }

  @Test
  void uidCannotChange() {
    ledger.recordStored(event("a", 0, 0));
    ledger.recordStored(new Observation("a", null, "other", 1));

    assertFound(Anomaly.INCONSISTENT_UID);
  }

  @Test
  void twoEventsCannotShareAUid() {
    ledger.recordStored(event("a", 0, 0));
    ledger.recordStored(new Observation("b", null, "uid-a", 1));

    assertFound(Anomaly.INCONSISTENT_UID);
  }

  @Test
  void onlyQueuesMustWaitForTheDueTime() {
    ledger.recordDelivery(Subscriber.HTTP_GROUP, List.of(event("a", 0, 0)), ledger.tick(), 0);
    ledger.recordDelivery(QUEUE, List.of(event("a", 0, 1)), ledger.tick(), DUE_MS - 1);

    assertFound(Anomaly.EARLY_DELIVERY);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, Subscriber.MAX_DELIVERIES, Subscriber.MAX_DELIVERIES + 1})
  void deliveryCountsMustBeDistinctAndInRange(int count) {
    deliver(event("a", 0, Subscriber.MAX_DELIVERIES));
    deliver(event("a", 0, count));

    assertFound(Anomaly.WRONG_DELIVERY_COUNT);
  }

  @Test
  void deliveryAfterAcceptanceIsADuplicate() {
    ledger.recordAccepted(QUEUE, "a");

    deliver(event("a", 0, 2));

    assertFound(Anomaly.DUPLICATE);
  }

  @Test
  void orderedQueueCannotReturnToALowerOffset() {
    deliver(event("b", 1, 1));
    deliver(event("a", 0, 1));

    assertFound(Anomaly.OUT_OF_ORDER);
  }

  @Test
  void batchOfAnOrderedQueueMustAscend() {
    deliver(event("b", 1, 1), event("a", 0, 1));

    assertFound(Anomaly.OUT_OF_ORDER);
  }

  @Test
  void redeliveriesAndLateResponsesAreValid() {
    long slowRequestTick = ledger.tick();

    deliver(event("a", 0, 2), event("b", 1, 1));
    deliver(event("a", 0, 3));
    ledger.recordAccepted(QUEUE, "a");
    deliver(event("b", 1, 2));
    ledger.recordDelivery(QUEUE, List.of(event("a", 0, 1)), slowRequestTick, DUE_MS);

    assertThat(findings.lines()).isEmpty();
  }

  @Test
  void committedJobsAreOwedToEverySubscriberExceptTheDeadWebhook() {
    deliver(event("a", 0, 1));

    assertThat(ledger.undelivered(ledger.committedJobs()))
        .map(line -> line.substring(0, line.indexOf(' ')))
        .containsExactly(
            "unordered-queue",
            "keyed-queue",
            "quiet-queue",
            "healthy-webhook",
            "http-group",
            "kafka-group");
  }

  @Test
  void featureIsMissingUntilItTakesEffectAgain() {
    List<Feature> features = List.of(Feature.DELAYED_DELIVERY, Feature.ORDERED_RETRIES_EXHAUSTED);

    deliver(event("a", 0, 1));

    assertThat(coverage.missingSince(Map.of(), features))
        .containsExactly(Feature.ORDERED_RETRIES_EXHAUSTED);
    assertThat(coverage.missingSince(coverage.snapshot(), features)).isEqualTo(features);
  }

  private Write write(String name, Outcome outcome) {
    Write write = Write.of(List.of(new Event(name, Event.JOBS, 0, DUE_MS, false)));
    ledger.recordWrite(write, outcome);
    return write;
  }

  private static Observation event(String name, long offset, int delivery) {
    return new Observation(name, new Position(Event.JOBS, 0, offset), "uid-" + name, delivery);
  }

  private void deliver(Observation... batch) {
    ledger.recordDelivery(QUEUE, List.of(batch), ledger.tick(), DUE_MS);
  }

  private void assertFound(Anomaly anomaly) {
    assertThat(findings.counts()).isEqualTo(Map.of(anomaly, 1));
  }
}
