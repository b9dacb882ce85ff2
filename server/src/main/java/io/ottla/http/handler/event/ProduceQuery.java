package io.ottla.http.handler.event;

import io.ottla.http.codec.Fields;
import io.ottla.http.codec.ProducerNumbers;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.KnownFields;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.service.produce.ProducerSequence;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/**
 * The fields that every produce request may have beside its body, in the query and in headers.
 * Immutable.
 *
 * @param timeoutMs the time-out; empty for the default
 * @param numbers the producer's id and sequence, from query and headers
 * @param trace the headers of the request that its events are to have, too
 * @param id the header that gives the events their ids
 */
public record ProduceQuery(
    Optional<String> topic,
    Optional<String> cluster,
    OptionalInt timeoutMs,
    ProducerNumbers numbers,
    TraceHeaders trace,
    IdempotencyKey id) {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
  private static final int MAX_TIMEOUT_MS = 60_000;
  private static final String PRODUCER_ID = "Producer-Id";
  private static final String SEQUENCE = "Producer-Sequence";
  private static final String IN_AN_EVENT =
      "stands in each event; in the query it needs a body of application/octet-stream";

  /**
   * The fields that every body may have beside it, and the kind of body that each other parameter
   * needs.
   */
  private static final KnownFields KNOWN =
      KnownFields.of(Set.of("topic", "cluster", "timeout_ms", "producer_id", "sequence", "trace"))
          .elsewhere("lines", "needs a body of lines: send Content-Type: application/x-ndjson")
          .elsewhere(
              "results", "needs a JSON body with \"events\"; lines are answered by partition")
          .elsewhere("key", IN_AN_EVENT + ", lines=value or items=value")
          .elsewhere("partition", IN_AN_EVENT + ", lines=value or items=value")
          .elsewhere("id", "stands in each event, or in the header Idempotency-Key")
          .elsewhere("key_base64", IN_AN_EVENT)
          .elsewhere("timestamp", IN_AN_EVENT)
          .elsewhere("delay_ms", IN_AN_EVENT)
          .elsewhere("value", "stands in the body")
          .elsewhere("value_base64", "stands in a JSON body")
          .elsewhere("value_text", "stands in a JSON body")
          .elsewhere("items", "needs a JSON body: send Content-Type: application/json")
          .elsewhere("key_missing", "goes with lines=value or items=value, and \"key\"")
          .elsewhere("events", "stands in a JSON body")
          .elsewhere("headers", "stands in each event; bytes have Ottla-Header-<Name> headers")
          .elsewhere("header_list", "stands in each event");

  /** Returns the names of the parameters of every produce request, and {@code more}. */
  public static KnownFields knownWith(Set<String> more) {
    return KNOWN.and(more);
  }

  /** Reads the fields from a query and from headers. */
  public static ProduceQuery read(Fields fields, RequestHeaders headers)
      throws InvalidJsonException {
    return new ProduceQuery(
        fields.text("topic"),
        fields.text("cluster"),
        fields.integer("timeout_ms", 1, MAX_TIMEOUT_MS),
        ProducerNumbers.of(fields, "producer_id", "sequence").and(ofHeaders(headers)),
        fields.bool("trace").orElse(false) ? TraceHeaders.of(headers) : TraceHeaders.NONE,
        IdempotencyKey.of(headers));
  }

  /** Returns whether the headers name a producer, a sequence or an id. */
  static boolean isIn(RequestHeaders headers) {
    return headers.first(PRODUCER_ID).isPresent()
        || headers.first(SEQUENCE).isPresent()
        || headers.first(IdempotencyKey.HEADER).isPresent();
  }

  private static ProducerNumbers ofHeaders(RequestHeaders headers) throws InvalidJsonException {
    Optional<String> id = headers.first(PRODUCER_ID);
    Optional<String> sequence = headers.first(SEQUENCE);
    if (id.isEmpty() && sequence.isEmpty()) {
      return ProducerNumbers.NONE;
    }
    for (String name : new String[] {PRODUCER_ID, SEQUENCE}) {
      if (headers.isRepeated(name)) {
        throw InvalidJsonException.field(name, "\"" + name + "\" is given twice.");
      }
    }
    Map<String, String> values = new LinkedHashMap<>();
    id.ifPresent(value -> values.put(PRODUCER_ID, value));
    sequence.ifPresent(value -> values.put(SEQUENCE, value));
    Fields fields = Fields.read(values, new byte[0], 0, KnownFields.of(values.keySet()));
    return ProducerNumbers.of(fields, PRODUCER_ID, SEQUENCE);
  }

  /** The longest time to wait for the commit. */
  public Duration timeout() {
    return timeoutMs.isPresent() ? Duration.ofMillis(timeoutMs.getAsInt()) : DEFAULT_TIMEOUT;
  }

  /** The producer's id and sequence, which make the request safe to send again. */
  public Optional<ProducerSequence> producer() throws InvalidJsonException {
    return numbers.toSequence();
  }
}
