package io.ottla.service.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.service.fetch.reader.EventUids;
import io.ottla.service.queue.QueueEvent;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.webhook.AckBatcher.Outcome;
import io.ottla.service.webhook.WebhookClient.Exchange;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import java.util.List;
import java.util.Optional;

/**
 * An event that a sender has taken. It omits the record, which would keep the whole batch in memory
 * during the request. Immutable.
 *
 * @param checksum the last part of the event's uid
 * @param eventId the id with which the event was published, or an empty string
 */
record LeasedEvent(
    QueuePartition partition, DeliveryRange range, long offset, int checksum, String eventId) {
  static LeasedEvent of(QueueEvent event) {
    QueuePartition partition = event.partition();
    return new LeasedEvent(
        partition,
        event.range(),
        event.offset(),
        new EventUids(partition.topic(), partition.key().partition()).checksum(event.record()),
        WebhookMessage.eventIdOf(event.record()).map(id -> new String(id, UTF_8)).orElse(""));
  }

  /** Makes the event available again, without using an attempt. Blocks. */
  void returnToQueue() {
    partition.tryAck(List.of(returned().ack()));
  }

  /** Returns the outcome that makes the event available again, without using an attempt. */
  Outcome returned() {
    var ack = new Ack(AckType.RETURN, range.lease(), offset, offset + 1);
    return new Outcome(partition, ack, Optional.empty());
  }

  /** Returns the outcome that makes the event a dead letter without an attempt. */
  Outcome rejected(String reason) {
    var ack = new Ack(AckType.REJECT, range.lease(), offset, offset + 1, 0, reason);
    return new Outcome(partition, ack, Optional.empty());
  }

  /** Returns the outcome of a request. */
  Outcome attempted(AckType type, Exchange exchange) {
    long delayMs = type == AckType.RELEASE ? Ack.BACK_OFF : 0;
    return new Outcome(
        partition,
        new Ack(type, range.lease(), offset, offset + 1, delayMs, exchange.attempt().detail()),
        Optional.of(AttemptLogs.entryOf(exchange, offset, range.deliveries(), checksum, eventId)));
  }
}
