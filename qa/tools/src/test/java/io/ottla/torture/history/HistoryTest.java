package io.ottla.torture.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.node.ObjectNode;

class HistoryTest {
  private static final PartitionRef PARTITION = new PartitionRef("orders", 0);
  private static final PartitionRef OTHER_PARTITION = new PartitionRef("orders", 1);

  private final Findings findings = new Findings();
  private final History history = new History(7, findings);
  private final int process = history.newProcess();
  private final List<Long> sent = List.of(newEvent(), newEvent(), newEvent());

  @Test
  void acceptsValidHistory() {
    long rejected = newEvent();
    ack(0, 1, 2);
    history.recordFailure(rejected);
    newEvent();

    readAllAndVerify(0, 1, 2);

    assertThat(findings.lines()).isEmpty();
    assertThat(history.ackedCount()).isEqualTo(3);
    assertThat(history.failedCount()).isEqualTo(1);
    assertThat(history.unknownCount()).isEqualTo(1);
  }

  @Test
  void acceptsEveryKindOfGeneratedContent() {
    for (int i = 0; i < 2_000; i++) {
      read(PARTITION, i, newEvent(), true);
    }

    assertThat(findings.lines()).isEmpty();
  }

  @Test
  void acceptsStoredEventWithUnknownOutcome() {
    ack(0);

    readAllAndVerify(0, 1);

    assertThat(findings.lines()).isEmpty();
  }

  @Test
  void detectsDifferentEventAtAckedOffset() {
    ack(0, 1);

    read(PARTITION, 1, sent.get(2), false);

    assertThat(findings.counts()).containsKey(Anomaly.INCONSISTENT_OFFSET);
  }

  @Test
  void detectsEventOutsideItsAckedPartition() {
    ack(0);

    read(OTHER_PARTITION, 0, sent.getFirst(), false);

    assertThat(findings.counts()).containsOnlyKeys(Anomaly.INCONSISTENT_OFFSET);
  }

  @Test
  void detectsTwoAcksForOneOffset() {
    history.recordAck(sent.get(0), PARTITION, 5);
    history.recordAck(sent.get(1), PARTITION, 5);

    assertThat(findings.counts()).containsOnlyKeys(Anomaly.INCONSISTENT_OFFSET);
  }

  @Test
  void detectsReadOfFailedEvent() {
    ack(0);
    history.recordFailure(sent.get(1));

    readAllAndVerify(0, 1);

    assertThat(findings.counts()).containsOnlyKeys(Anomaly.ABORTED_READ);
  }

  @Test
  void acceptsReadOfFailedEventThatWasRetried() {
    history.recordFailure(sent.getFirst());
    history.recordRetry(sent.getFirst());

    readAllAndVerify(0);

    assertThat(findings.lines()).isEmpty();
  }

  @Test
  void detectsAckedEventMissingBelowEndOffset() {
    ack(0, 1, 2);

    read(PARTITION, 0, sent.get(0), true);
    read(PARTITION, 2, sent.get(2), true);
    history.recordFinalEndOffset(PARTITION, 3);
    history.verify();

    assertThat(findings.counts()).containsOnlyKeys(Anomaly.LOST_WRITE);
  }

  @Test
  void detectsLossOfPreviouslyReadEvent() {
    read(PARTITION, 0, sent.get(0), false);

    history.recordFinalEndOffset(PARTITION, 1);
    history.verify();

    assertThat(findings.counts()).containsOnlyKeys(Anomaly.LOST_WRITE);
  }

  @Test
  void detectsAckedEventPastEndOffset() {
    ack(0, 1, 2);

    readAllAndVerify(0, 1);

    assertThat(findings.counts()).containsOnlyKeys(Anomaly.UNSEEN);
  }

  @Test
  void detectsMissingEventAckedWithoutOffset() {
    history.recordAck(sent.get(0), PARTITION, -1);

    history.verify();

    assertThat(findings.counts()).containsOnlyKeys(Anomaly.UNSEEN);
  }

  @Test
  void detectsEventStoredAtTwoOffsets() {
    ack(0);

    readAllAndVerify(0, 0);

    assertThat(findings.counts()).containsOnlyKeys(Anomaly.DUPLICATE);
  }

  @Test
  void detectsEventThatWasNeverSent() {
    ObjectNode phantom = history.event(EventId.of(process, 99)).put("offset", 0);

    history.recordRead(PARTITION, phantom, false);

    assertThat(findings.counts()).containsOnlyKeys(Anomaly.PHANTOM);
  }

  @Test
  void detectsChangedContent() {
    List<String> fields = List.of("key", "timestamp", "headers", "value");
    for (int i = 0; i < fields.size(); i++) {
      ObjectNode event = history.event(newEvent()).put("offset", i);
      if (fields.get(i).equals("value")) {
        ((ObjectNode) event.get("value")).put("filling", "something else");
      } else if (fields.get(i).equals("headers")) {
        event.set("headers", Api.object().put("h0", "other"));
      } else if (fields.get(i).equals("key")) {
        event.put("key", "other");
      } else {
        event = newEventWithTimestamp(i).put("timestamp", 1);
      }
      history.recordRead(PARTITION, event, false);
    }

    assertThat(findings.counts()).containsEntry(Anomaly.CORRUPT, 4);
  }

  private ObjectNode newEventWithTimestamp(int offset) {
    ObjectNode event = history.event(newEvent());
    while (!event.has("timestamp")) {
      event = history.event(newEvent());
    }
    return event.put("offset", offset);
  }

  @Test
  void detectsValueNotGeneratedByWorkload() {
    history.recordRead(PARTITION, Api.object().put("offset", 0).put("value", "x"), false);

    assertThat(findings.counts()).containsOnlyKeys(Anomaly.CORRUPT);
  }

  @Test
  void detectsChangedStartOffset() {
    history.recordStartOffset(PARTITION, 0);
    assertThat(findings.isEmpty()).isTrue();

    history.recordStartOffset(PARTITION, 10);
    history.recordStartOffset(PARTITION, 9);

    assertThat(findings.counts()).containsEntry(Anomaly.EARLY_RETENTION, 2);
  }

  private long newEvent() {
    return history.newEvent(process);
  }

  /** Acknowledges the sent events with the given indexes, each at the offset equal to its index. */
  private void ack(int... indexes) {
    for (int index : indexes) {
      history.recordAck(sent.get(index), PARTITION, index);
    }
  }

  /**
   * Records a final read of the given sent events at consecutive offsets, then verifies the
   * history.
   */
  private void readAllAndVerify(int... indexes) {
    for (int i = 0; i < indexes.length; i++) {
      read(PARTITION, i, sent.get(indexes[i]), true);
    }
    history.recordFinalEndOffset(PARTITION, indexes.length);
    history.verify();
  }

  private void read(PartitionRef partition, long offset, long id, boolean isFinalRead) {
    ObjectNode event = history.event(id).put("offset", offset);
    if (!event.has("headers")) {
      event.set("headers", Api.object());
    }
    if (!event.has("timestamp")) {
      event.put("timestamp", 1_800_000_000_000L);
    }
    history.recordRead(partition, event, isFinalRead);
  }
}
