package io.ottla.http.handler.event;

import io.ottla.http.codec.Fields;
import io.ottla.http.codec.ProducerParams;
import io.ottla.http.json.KnownFields;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.produce.ProducerSequence;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/**
 * The query parameters and headers common to all produce requests. Immutable.
 *
 * @param timeoutMs the commit timeout; empty for the default
 * @param producerParams the producer id and sequence number, merged from the query and headers
 * @param trace the tracing headers to copy to each event
 * @param idempotencyKey the header from which event ids are derived
 */
public record ProduceQuery(
    Optional<String> topic,
    Optional<String> cluster,
    OptionalInt timeoutMs,
    ProducerParams producerParams,
    TraceHeaders trace,
    IdempotencyKey idempotencyKey) {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
  private static final int MAX_TIMEOUT_MS = 60_000;
  private static final String PRODUCER_ID = "Producer-Id";
  private static final String SEQUENCE = "Producer-Sequence";
  private static final String EVENT_FIELD_HINT =
      "must be set on each event; as a query parameter, it requires Content-Type:"
          + " application/octet-stream";

  /** The parameters allowed with every body type, and error hints for those that are not. */
  private static final KnownFields COMMON_FIELDS =
      KnownFields.of(
              Set.of(
                  "topic",
                  "cluster",
                  "timeout_ms",
                  "producer_id",
                  "producer_uuid",
                  "sequence",
                  "trace"))
          .withFieldHint("lines", "requires Content-Type: application/x-ndjson")
          .withFieldHint(
              "results",
              "requires a JSON body with \"events\"; NDJSON results are always per" + " partition")
          .withFieldHint("key", EVENT_FIELD_HINT + ", lines=value or items=value")
          .withFieldHint("partition", EVENT_FIELD_HINT + ", lines=value or items=value")
          .withFieldHint("id", "must be set on each event or in the Idempotency-Key header")
          .withFieldHint("schema_id", "must be set on each event")
          .withFieldHint("key_schema_id", "must be set on each event")
          .withFieldHint("key_base64", EVENT_FIELD_HINT)
          .withFieldHint("timestamp", EVENT_FIELD_HINT)
          .withFieldHint("delay_ms", EVENT_FIELD_HINT)
          .withFieldHint("due_at", EVENT_FIELD_HINT)
          .withFieldHint("value", "must be sent in the body")
          .withFieldHint("value_base64", "must be sent in a JSON body")
          .withFieldHint("value_text", "must be sent in a JSON body")
          .withFieldHint("items", "requires Content-Type: application/json")
          .withFieldHint("key_missing", "requires \"key\" and either lines=value or items=value")
          .withFieldHint("on_error", "requires NDJSON or a JSON array")
          .withFieldHint("events", "must be sent in a JSON body")
          .withFieldHint(
              "headers",
              "must be set on each event; for a binary body, use Ottla-Header-<Name> headers")
          .withFieldHint("header_list", "must be set on each event");

  /** Returns the parameters common to all produce requests, plus {@code extraNames}. */
  public static KnownFields commonFieldsAnd(Set<String> extraNames) {
    return COMMON_FIELDS.and(extraNames);
  }

  /** Parses the common parameters from the query fields and the headers. */
  public static ProduceQuery parse(Fields fields, RequestHeaders headers) {
    return new ProduceQuery(
        fields.text("topic"),
        fields.text("cluster"),
        fields.integer("timeout_ms", 1, MAX_TIMEOUT_MS),
        parseProducer(fields, headers),
        TraceHeaders.of(fields, headers),
        IdempotencyKey.of(headers));
  }

  /**
   * Returns whether the headers contain a producer id, a sequence number, a trace context or an
   * idempotency key.
   */
  static boolean hasProduceHeaders(RequestHeaders headers) {
    return headers.first(PRODUCER_ID).isPresent()
        || headers.first(SEQUENCE).isPresent()
        || headers.first(TraceHeaders.TRACE_PARENT).isPresent()
        || headers.first(IdempotencyKey.HEADER).isPresent();
  }

  /** Parses the producer id and sequence number, each from either the fields or the headers. */
  public static ProducerParams parseProducer(Fields fields, RequestHeaders headers) {
    return ProducerParams.ofFields(fields).merge(parseProducerHeaders(headers));
  }

  private static ProducerParams parseProducerHeaders(RequestHeaders headers) {
    Optional<String> id = headers.first(PRODUCER_ID);
    Optional<String> sequence = headers.first(SEQUENCE);
    if (id.isEmpty() && sequence.isEmpty()) {
      return ProducerParams.NONE;
    }
    for (String name : new String[] {PRODUCER_ID, SEQUENCE}) {
      if (headers.isRepeated(name)) {
        throw ServiceException.invalid(name, "\"" + name + "\" is given twice.");
      }
    }
    Map<String, String> values = new LinkedHashMap<>();
    id.ifPresent(value -> values.put(PRODUCER_ID, value));
    sequence.ifPresent(value -> values.put(SEQUENCE, value));
    Fields fields = Fields.ofUntyped(values, KnownFields.of(values.keySet()));
    return ProducerParams.ofHeaders(fields, PRODUCER_ID, SEQUENCE);
  }

  /** Returns the maximum time to wait for the commit. Default: 10 seconds. */
  public Duration timeout() {
    return timeoutMs.isPresent() ? Duration.ofMillis(timeoutMs.getAsInt()) : DEFAULT_TIMEOUT;
  }

  /**
   * Returns the producer id and sequence number that make retries idempotent, or empty if neither
   * is set.
   *
   * @throws ServiceException if only one of them is set
   */
  public Optional<ProducerSequence> producer() {
    return producerParams.toSequence();
  }
}
