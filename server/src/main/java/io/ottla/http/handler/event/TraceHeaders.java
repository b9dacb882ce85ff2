package io.ottla.http.handler.event;

import io.ottla.cluster.append.Event;
import io.ottla.http.codec.LineParser;
import io.ottla.http.codec.ProduceBody;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.storage.record.Header;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The headers of a request that lead from its events back to the request: {@code traceparent} and
 * {@code X-Request-Id}. A header that an event has itself stays as it is. Immutable.
 */
public record TraceHeaders(List<Header> headers) {
  /** No headers: the events stay as they were sent. */
  static final TraceHeaders NONE = new TraceHeaders(List.of());

  private static final String TRACE_PARENT = "traceparent";

  /** The form of W3C's Trace Context, of which later versions may have more fields. */
  private static final Pattern TRACE =
      Pattern.compile("[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}(-[!-~]{1,64})?");

  /** Returns those of the two headers that a request has in a valid form. */
  static TraceHeaders of(RequestHeaders request) {
    List<Header> found = new ArrayList<>();
    request
        .first(TRACE_PARENT)
        .filter(value -> TRACE.matcher(value).matches())
        .ifPresent(value -> found.add(header(TRACE_PARENT, value)));
    request.requestId().ifPresent(id -> found.add(header(RequestHeaders.REQUEST_ID, id)));
    return new TraceHeaders(found);
  }

  private static Header header(String name, String value) {
    return new Header(name, value.getBytes(StandardCharsets.US_ASCII));
  }

  /** Returns the event with these headers behind its own. */
  Event in(Event event) {
    List<Header> all = new ArrayList<>(event.headers());
    for (Header header : headers) {
      if (event.headers().stream().noneMatch(own -> own.name().equalsIgnoreCase(header.name()))) {
        all.add(header);
      }
    }
    return new Event(
        event.partition(),
        event.key(),
        event.value(),
        List.copyOf(all),
        event.timestampMs(),
        event.id(),
        event.delayMs());
  }

  /** Returns the request with these headers in each of its events. */
  ProduceBody.Parsed in(ProduceBody.Parsed parsed) {
    return headers.isEmpty() ? parsed : parsed.with(this::in);
  }

  /** Returns a parser that adds these headers to each event of {@code parser}. */
  public LineParser in(LineParser parser) {
    return headers.isEmpty() ? parser : parser.then(this::in);
  }
}
