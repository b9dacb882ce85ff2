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
 * The request headers that are copied to events for tracing: {@code traceparent} and {@code
 * X-Request-Id}. An event's own header of the same name takes precedence. Immutable.
 */
public record TraceHeaders(List<Header> headers) {
  /** Leaves events unchanged. */
  static final TraceHeaders NONE = new TraceHeaders(List.of());

  private static final String TRACE_PARENT = "traceparent";

  /** The W3C Trace Context format. Later versions may append fields. */
  private static final Pattern TRACE_PARENT_PATTERN =
      Pattern.compile("[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}(-[!-~]{1,64})?");

  /** Extracts the tracing headers from a request, ignoring invalid values. */
  static TraceHeaders of(RequestHeaders request) {
    List<Header> headers = new ArrayList<>();
    request
        .first(TRACE_PARENT)
        .filter(value -> TRACE_PARENT_PATTERN.matcher(value).matches())
        .ifPresent(value -> headers.add(header(TRACE_PARENT, value)));
    request.requestId().ifPresent(id -> headers.add(header(RequestHeaders.REQUEST_ID, id)));
    return new TraceHeaders(headers);
  }

  private static Header header(String name, String value) {
    return new Header(name, value.getBytes(StandardCharsets.US_ASCII));
  }

  /** Returns a copy of the event with these headers appended. */
  Event applyTo(Event event) {
    List<Header> merged = new ArrayList<>(event.headers());
    for (Header header : headers) {
      if (event.headers().stream()
          .noneMatch(existing -> existing.name().equalsIgnoreCase(header.name()))) {
        merged.add(header);
      }
    }
    return new Event(
        event.partition(),
        event.key(),
        event.value(),
        List.copyOf(merged),
        event.timestampMs(),
        event.id(),
        event.delayMs());
  }

  /** Returns the request with these headers appended to every event. */
  ProduceBody.Parsed applyTo(ProduceBody.Parsed parsed) {
    return headers.isEmpty() ? parsed : parsed.mapEvents(this::applyTo);
  }

  /** Returns a parser that adds these headers to each event of {@code parser}. */
  public LineParser applyTo(LineParser parser) {
    return headers.isEmpty() ? parser : parser.andThen(this::applyTo);
  }
}
