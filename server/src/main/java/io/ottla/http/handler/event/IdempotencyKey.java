package io.ottla.http.handler.event;

import io.helidon.http.HeaderName;
import io.helidon.http.HeaderNames;
import io.ottla.cluster.append.Event;
import io.ottla.http.codec.LineParser;
import io.ottla.http.codec.ProduceBody;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.wire.head.RequestHeaders;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The header {@code Idempotency-Key} (draft-ietf-httpapi-idempotency-key-header). It is the id of a
 * single event. Among several events, each one without an id gets the key, {@code #} and its number
 * from 0. Immutable.
 *
 * @param key null if the request has no such header
 */
public record IdempotencyKey(@Nullable String key) {
  private static final String NAME = "Idempotency-Key";
  static final HeaderName HEADER = HeaderNames.create(NAME);

  /** The longest key for several events. Each gets a copy, which no bound of the body counts. */
  private static final int MAX_SHARED_BYTES = 64;

  /**
   * Reads the header. The draft puts the key in quotes (RFC 8941, 3.3.3), but most clients do not.
   */
  static IdempotencyKey of(RequestHeaders headers) throws InvalidJsonException {
    String key = headers.first(HEADER).orElse(null);
    if (key == null) {
      return new IdempotencyKey(null);
    }
    if (headers.isRepeated(NAME)) {
      throw InvalidJsonException.twice(NAME);
    }
    if (key.length() >= 2 && key.startsWith("\"") && key.endsWith("\"")) {
      key = key.substring(1, key.length() - 1).replaceAll("\\\\([\"\\\\])", "$1");
    }
    if (key.isEmpty() || key.length() > Event.MAX_ID_BYTES) {
      throw invalid("must have 1 to %d bytes, not %d".formatted(Event.MAX_ID_BYTES, key.length()));
    }
    if (!key.chars().allMatch(c -> c >= ' ' && c < 0x7f)) {
      throw invalid("must be ASCII; other ids go into the event's \"id\"");
    }
    return new IdempotencyKey(key);
  }

  /** Returns the only event of a request with this id. */
  Event in(Event event) throws InvalidJsonException {
    if (key != null && event.id() != null && !key.equals(event.id())) {
      throw invalid("differs from the event's \"id\"; send only one of them");
    }
    return key == null ? event : event.withId(key);
  }

  /** Returns the request with an id in each event. */
  ProduceBody.Parsed in(ProduceBody.Parsed parsed) throws InvalidJsonException {
    if (key == null) {
      return parsed;
    }
    if (parsed.results() != ProduceBody.Results.SINGLE) {
      return parsed.with(numbering(key));
    }
    Event single = in(parsed.request().events().getFirst());
    return parsed.with(_ -> single);
  }

  /** Returns a parser for one body that gives each event an id. */
  public LineParser in(LineParser parser) throws InvalidJsonException {
    return key == null ? parser : parser.then(numbering(key));
  }

  private static UnaryOperator<Event> numbering(String key) throws InvalidJsonException {
    if (key.length() > MAX_SHARED_BYTES) {
      throw invalid(
          "may have %d bytes for several events, not %d".formatted(MAX_SHARED_BYTES, key.length()));
    }
    AtomicLong next = new AtomicLong();
    return event -> {
      long number = next.getAndIncrement();
      return event.id() == null ? event.withId(key + "#" + number) : event;
    };
  }

  private static InvalidJsonException invalid(String fault) {
    return InvalidJsonException.field(NAME, "\"" + NAME + "\" " + fault + ".");
  }
}
