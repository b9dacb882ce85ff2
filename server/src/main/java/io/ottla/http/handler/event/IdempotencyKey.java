package io.ottla.http.handler.event;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.codec.LineParser;
import io.ottla.http.codec.ProduceBody;
import io.ottla.http.json.KnownFields;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.platform.result.ServiceException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The {@code Idempotency-Key} header (draft-ietf-httpapi-idempotency-key-header). For a single
 * event, the key is the event id. In a batch, each event without an id gets {@code key#index}, with
 * a zero-based index. For a transaction, it identifies the entire request. Immutable.
 *
 * @param key null if the header is absent
 */
public record IdempotencyKey(@Nullable String key) {
  static final String HEADER = "Idempotency-Key";

  /**
   * The maximum key length for a batch. Every event gets a copy, which the body size limit does not
   * account for.
   */
  private static final int MAX_BATCH_KEY_BYTES = 64;

  /**
   * Parses the header. Quotes are optional: the draft requires them (RFC 8941, 3.3.3), but clients
   * usually omit them.
   */
  public static IdempotencyKey of(RequestHeaders headers) {
    String key = headers.first(HEADER).orElse(null);
    if (key == null) {
      return new IdempotencyKey(null);
    }
    if (headers.isRepeated(HEADER)) {
      throw KnownFields.duplicateField(HEADER);
    }
    if (key.length() >= 2 && key.startsWith("\"") && key.endsWith("\"")) {
      key = key.substring(1, key.length() - 1).replaceAll("\\\\([\"\\\\])", "$1");
    }
    if (key.isEmpty() || key.length() > Event.MAX_ID_BYTES) {
      throw invalid(
          "must be 1 to %d bytes long, but has %d".formatted(Event.MAX_ID_BYTES, key.length()));
    }
    if (!key.chars().allMatch(c -> c >= ' ' && c < 0x7f)) {
      throw invalid("must be printable ASCII; use the event's \"id\" for other characters");
    }
    return new IdempotencyKey(key);
  }

  /** Sets the key as the id of a request's only event. Rejects an event that has a different id. */
  Event applyTo(Event event) {
    if (key != null && event.id() != null && !key.equals(event.id())) {
      throw invalid("differs from the event's \"id\"; send only one of them");
    }
    return key == null ? event : event.withId(key);
  }

  /** Assigns an id to every event that has none, if the header is present. */
  ProduceBody.Parsed applyTo(ProduceBody.Parsed parsed) {
    if (key == null) {
      return parsed;
    }
    if (parsed.resultFormat() != ProduceBody.ResultFormat.SINGLE) {
      return parsed.mapEvents(idAssigner(key));
    }
    Event event = applyTo(parsed.request().events().getFirst());
    return parsed.mapEvents(_ -> event);
  }

  /**
   * Wraps a parser to assign an id to every event that has none, if the header is present. The
   * result counts events, so use it for only one body.
   */
  public LineParser applyTo(LineParser parser) {
    return key == null ? parser : parser.andThen(idAssigner(key));
  }

  private static UnaryOperator<Event> idAssigner(String key) {
    if (key.length() > MAX_BATCH_KEY_BYTES) {
      throw invalid(
          "must be at most %d bytes long for a batch, but has %d"
              .formatted(MAX_BATCH_KEY_BYTES, key.length()));
    }
    AtomicLong nextIndex = new AtomicLong();
    return event -> {
      long index = nextIndex.getAndIncrement();
      return event.id() == null ? event.withId(key + "#" + index) : event;
    };
  }

  private static ServiceException invalid(String reason) {
    return ServiceException.invalid(HEADER, "\"" + HEADER + "\" " + reason + ".");
  }
}
