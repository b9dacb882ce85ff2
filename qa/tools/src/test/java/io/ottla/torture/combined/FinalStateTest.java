package io.ottla.torture.combined;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.torture.combined.FinalState.QueueState;
import io.ottla.torture.combined.Observation.Position;
import io.ottla.torture.combined.Write.Outcome;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.Findings;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Starts from a valid run with one good job and one poison event, and makes each check fail. */
class FinalStateTest {
  private static final Subscriber QUEUE = Subscriber.ORDERED_QUEUE;
  private static final List<Observation> DEAD_LETTERS =
      List.of(event("poison", Subscriber.MAX_DELIVERIES));

  private final Findings findings = new Findings();
  private final Ledger ledger = new Ledger(findings, new Coverage());
  private final List<Observation> log = new ArrayList<>();
  private final Map<Subscriber, QueueState> queues = new EnumMap<>(Subscriber.class);

  FinalStateTest() {
    store(Write.of(List.of(job("good", false), job("poison", true))));
    List<Observation> batch =
        List.of(
            new Observation("good", new Position(Event.JOBS, 0, 0), null, 1),
            new Observation("poison", new Position(Event.JOBS, 0, 1), null, 1));
    for (Subscriber subscriber : Subscriber.values()) {
      ledger.recordDelivery(subscriber, batch, ledger.tick(), 0);
      if (subscriber.isQueue()) {
        queues.put(subscriber, new QueueState(1, 0, 0, DEAD_LETTERS));
      } else {
        process(subscriber, "good", "poison");
      }
    }
    process(Subscriber.UNORDERED_QUEUE, "good");
    queues.put(Subscriber.DEAD_WEBHOOK, new QueueState(0, 2, 0, List.of()));
  }

  @Test
  void writeWithUnknownOutcomeMayBeAbsent() {
    ledger.recordWrite(Write.of(List.of(job("absent", false))), Outcome.UNKNOWN);

    assertThat(anomalies()).isEmpty();
    assertThat(findings.lines()).isEmpty();
  }

  @Test
  void acknowledgedWriteMustBeStored() {
    ledger.recordWrite(Write.of(List.of(result("absent"))), Outcome.COMMITTED);

    assertThat(anomalies()).containsExactly(Anomaly.LOST_WRITE);
  }

  @Test
  void transactionMustBeStoredCompletely() {
    store(Write.of(List.of(result("first"), result("second"))));
    log.removeLast();

    assertThat(anomalies()).containsExactly(Anomaly.PARTIAL_TRANSACTION);
  }

  @Test
  void jobCannotBeProcessedTwice() {
    process(Subscriber.KAFKA_GROUP, "good");

    assertThat(anomalies()).isEmpty();
    assertThat(findings.counts()).containsOnlyKeys(Anomaly.NOT_EXACTLY_ONCE);
  }

  @Test
  void deadLetterCannotBeProcessed() {
    process(Subscriber.UNORDERED_QUEUE, "poison");

    assertThat(anomalies()).containsExactly(Anomaly.NOT_EXACTLY_ONCE);
  }

  @Test
  void storedJobMustBeDeliveredProcessedAndCounted() {
    store(Write.of(List.of(job("skipped", false))));

    assertThat(anomalies())
        .containsOnly(Anomaly.STALL, Anomaly.NOT_EXACTLY_ONCE, Anomaly.WRONG_QUEUE_STATE);
  }

  @Test
  void unfinishedJobIsAStall() {
    queues.put(QUEUE, new QueueState(1, 1, 0, List.of()));

    assertThat(anomalies()).containsExactly(Anomaly.STALL);
  }

  @Test
  void deadLetterMustHaveUsedAllDeliveries() {
    queues.put(
        QUEUE, new QueueState(1, 0, 0, List.of(event("poison", Subscriber.MAX_DELIVERIES - 1))));

    assertThat(anomalies()).containsExactly(Anomaly.WRONG_DELIVERY_COUNT);
  }

  @Test
  void poisonEventMustBeDead() {
    assertWrongState(QUEUE, new QueueState(2, 0, 0, List.of()));
  }

  @Test
  void acceptedJobCannotBeDead() {
    ledger.recordAccepted(QUEUE, "poison");

    assertThat(anomalies()).containsExactly(Anomaly.WRONG_QUEUE_STATE);
  }

  @Test
  void countersMustAddUp() {
    assertWrongState(QUEUE, new QueueState(2, 0, 0, DEAD_LETTERS));
    assertWrongState(QUEUE, new QueueState(1, 0, 1, DEAD_LETTERS));
  }

  @Test
  void deadWebhookMustKeepAllJobs() {
    assertWrongState(Subscriber.DEAD_WEBHOOK, new QueueState(0, 1, 0, List.of()));
    assertWrongState(Subscriber.DEAD_WEBHOOK, new QueueState(1, 2, 0, List.of()));
  }

  private void assertWrongState(Subscriber queue, QueueState state) {
    queues.put(queue, state);
    assertThat(anomalies()).containsExactly(Anomaly.WRONG_QUEUE_STATE);
  }

  private List<Anomaly> anomalies() {
    return new FinalState(log, queues).verify(ledger).stream().map(Violation::anomaly).toList();
  }

  private void process(Subscriber processor, String... jobs) {
    store(new Write(List.of(result("result-" + log.size())), processor, List.of(jobs)));
  }

  private void store(Write write) {
    ledger.recordWrite(write, Outcome.UNKNOWN);
    write.events().forEach(event -> log.add(event(event.name(), 0)));
  }

  private static Event job(String name, boolean isPoison) {
    return new Event(name, Event.JOBS, 0, 0, isPoison);
  }

  private static Event result(String name) {
    return new Event(name, Event.RESULTS, 0, 0, false);
  }

  private static Observation event(String name, int delivery) {
    return new Observation(name, null, null, delivery);
  }
}
