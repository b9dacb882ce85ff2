package io.ottla.service.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.service.fetch.reader.EventUids;
import io.ottla.service.queue.QueueEvent;
import io.ottla.service.queue.QueuePartition;
import io.ottla.service.webhook.WebhookClient.Exchange;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import java.util.List;

/**
 * An event that a sender has taken. It omits the record, which would keep the whole batch in memory
 * during the request. If an acknowledgement fails, the event is redelivered after its lease has
 * expired. Immutable.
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
    partition.tryAck(List.of(new Ack(AckType.RETURN, range.lease(), offset, offset + 1)));
  }

  /** Makes the event a dead letter without an attempt. Blocks. */
  void reject(String reason) {
    partition.tryAck(
        List.of(new Ack(AckType.REJECT, range.lease(), offset, offset + 1, 0, reason)));
  }

  /**
   * Acknowledges the event and logs the attempt, in one journal entry. Blocks.
   *
   * @param mayDefer whether to wait briefly for a proposal to share
   */
  void acknowledge(AckType type, Exchange exchange, boolean mayDefer) {
    long delayMs = type == AckType.RELEASE ? Ack.BACK_OFF : 0;
    var ack =
        new Ack(type, range.lease(), offset, offset + 1, delayMs, exchange.attempt().detail());
    AttemptLogs.append(
        partition,
        AttemptLogs.entryOf(exchange, offset, range.deliveries(), checksum, eventId),
        List.of(ack),
        mayDefer);
  }
}
