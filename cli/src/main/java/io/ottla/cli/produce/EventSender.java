package io.ottla.cli.produce;

import io.ottla.cli.consume.LineEnd;
import io.ottla.client.Header;
import io.ottla.client.OttlaException;
import io.ottla.client.producer.OttlaProducer;
import io.ottla.client.producer.ProducerRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts parsed events to producer records and sends them. Not thread-safe.
 *
 * @param template the fields common to all records; its headers are appended to the event's
 * @param partitioner supplies the partition of events with neither key nor partition, and the
 *     timestamp of events without one
 * @param partitionCount the topic's partition count
 */
record EventSender(
    OttlaProducer producer,
    DeliveryTracker tracker,
    ProducerRecord template,
    RoundRobinPartitioner partitioner,
    int partitionCount) {

  /**
   * Sends an event asynchronously and reports the result to the tracker.
   *
   * @param lineNumber the number of the event's input line, from 1
   * @param lineEnd the terminator of the event's input line
   */
  @SuppressWarnings("FutureReturnValueIgnored") // the callback gets the result
  void send(Event event, long lineNumber, LineEnd lineEnd) {
    partitioner.advance();
    tracker.onSend();
    try {
      producer.send(
          new ProducerRecord(
                  template.topic(),
                  partition(event),
                  timestamp(event),
                  event.key(),
                  event.value(),
                  headers(event, lineEnd.header()),
                  id(lineNumber))
              .withSchemaId(event.schemaId())
              .withKeySchemaId(event.keySchemaId())
              .withDelay(Duration.ofMillis(template.delayMs())),
          (metadata, failure) -> tracker.onCompletion(lineNumber, metadata, failure));
    } catch (OttlaException e) {
      tracker.onCompletion(lineNumber, null, e);
    }
  }

  private @Nullable String id(long lineNumber) {
    return template.id() == null || lineNumber == 1
        ? template.id()
        : template.id() + "#" + lineNumber;
  }

  /**
   * Returns the event's partition, or null to partition by key or id. The template's partition
   * takes precedence. Otherwise a keyless event keeps its own partition, modulo the partition
   * count, or is assigned one round-robin.
   */
  private @Nullable Integer partition(Event event) {
    if (template.partition() != null || template.id() != null || event.key() != null) {
      return template.partition();
    }
    return event.partition() == null
        ? (Integer) partitioner.partition()
        : (Integer) Math.floorMod(event.partition(), partitionCount);
  }

  private Long timestamp(Event event) {
    if (template.timestamp() != null) {
      return template.timestamp();
    }
    return event.timestamp() == null ? (Long) partitioner.timestampMs() : event.timestamp();
  }

  private List<Header> headers(Event event, @Nullable Header lineEndHeader) {
    if (event.headers().isEmpty() && lineEndHeader == null) {
      return template.headers();
    }
    List<Header> headers = new ArrayList<>(event.headers());
    headers.removeIf(this::isReplacedByTemplate);
    headers.addAll(template.headers());
    if (lineEndHeader != null) {
      headers.add(lineEndHeader);
    }
    return headers;
  }

  /** Returns whether the header holds an id or a due time, and the template has another. */
  private boolean isReplacedByTemplate(Header header) {
    return switch (header.name()) {
      case "ottla-id" -> template.id() != null;
      case "ottla-due" ->
          template.delayMs() > 0
              || template.headers().stream().map(Header::name).anyMatch(header.name()::equals);
      default -> false;
    };
  }
}
