package io.ottla.http.handler.event;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.LineParser;
import io.ottla.http.codec.ProduceBody;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.storage.record.Header;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * The request headers that are copied to events for tracing. Invalid values are dropped, as W3C
 * Trace Context prescribes. Immutable.
 *
 * <p>Invariant: an event's own header takes precedence, and its {@code traceparent} is never
 * combined with the request's {@code tracestate}.
 *
 * @param headers the headers for the first {@link #MAX_TRACED_EVENTS} events of the request
 * @param bulkHeaders the headers for the remaining events
 */
public record TraceHeaders(List<Header> headers, List<Header> bulkHeaders) {
  /** Leaves events unchanged. */
  private static final TraceHeaders NONE = new TraceHeaders(List.of(), List.of());

  /** Limits how much a proxy that adds a trace context can enlarge a batch. */
  private static final int MAX_TRACED_EVENTS = 1000;

  static final String TRACE_PARENT = "traceparent";
  private static final String TRACE_STATE = "tracestate";

  /** The length that W3C Trace Context asks intermediaries to propagate. */
  private static final int MAX_TRACE_STATE_CHARS = 512;

  /** Versions after 00 may append fields. Version ff and ids of zero are invalid. */
  private static final Pattern TRACE_PARENT_PATTERN =
      Pattern.compile(
          "(?!ff|00.{54})[0-9a-f]{2}-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}"
              + "-[0-9a-f]{2}(-[!-~]{1,64})?");

  private static final Pattern TRACE_STATE_PATTERN = Pattern.compile("[\\t -~]+");

  /**
   * Selects headers by the {@code trace} field. By default, they are the trace context. With {@code
   * true}, all events get {@code traceparent} and {@code X-Request-Id}.
   */
  public static TraceHeaders of(Fields fields, RequestHeaders request) {
    Optional<Boolean> trace = fields.bool("trace");
    if (trace.isEmpty()) {
      return contextOf(request);
    }
    if (!trace.get()) {
      return NONE;
    }
    List<Header> headers = new ArrayList<>(contextOf(request).headers);
    request.requestId().ifPresent(id -> headers.add(header(RequestHeaders.REQUEST_ID, id)));
    return new TraceHeaders(
        List.copyOf(headers),
        headers.stream().filter(header -> !header.name().equals(TRACE_STATE)).toList());
  }

  /** Returns the request's {@code traceparent} and {@code tracestate}. */
  public static TraceHeaders contextOf(RequestHeaders request) {
    String parent = request.first(TRACE_PARENT).orElse(null);
    if (parent == null
        || request.isRepeated(TRACE_PARENT)
        || !TRACE_PARENT_PATTERN.matcher(parent).matches()) {
      return NONE;
    }
    String state = request.list(TRACE_STATE);
    if (state.length() > MAX_TRACE_STATE_CHARS) {
      state = state.substring(0, Math.max(0, state.lastIndexOf(',', MAX_TRACE_STATE_CHARS)));
    }
    List<Header> headers =
        TRACE_STATE_PATTERN.matcher(state).matches()
            ? List.of(header(TRACE_PARENT, parent), header(TRACE_STATE, state))
            : List.of(header(TRACE_PARENT, parent));
    return new TraceHeaders(headers, List.of());
  }

  private static Header header(String name, String value) {
    return new Header(name, value.getBytes(StandardCharsets.US_ASCII));
  }

  /** Returns a function that adds the headers. It counts events, so use it for only one body. */
  public UnaryOperator<Event> newMapper() {
    AtomicLong count = new AtomicLong();
    return event ->
        add(count.incrementAndGet() <= MAX_TRACED_EVENTS ? headers : bulkHeaders, event);
  }

  private static Event add(List<Header> candidates, Event event) {
    if (candidates.isEmpty()) {
      return event;
    }
    return event.withTraceHeaders(
        candidates.stream()
            .filter(header -> !has(event, header.name()))
            .filter(header -> !header.name().equals(TRACE_STATE) || !has(event, TRACE_PARENT))
            .toList());
  }

  private static boolean has(Event event, String name) {
    return event.headers().stream().anyMatch(header -> header.name().equalsIgnoreCase(name));
  }

  /** Returns a request's only event with the headers appended. */
  Event applyTo(Event event) {
    return add(headers, event);
  }

  /** Returns the request with the headers appended to its events. */
  ProduceBody.Parsed applyTo(ProduceBody.Parsed parsed) {
    return headers.isEmpty() ? parsed : parsed.mapEvents(newMapper());
  }

  /** Returns a parser for one body that adds the headers to the events of {@code parser}. */
  public LineParser applyTo(LineParser parser) {
    return headers.isEmpty() ? parser : parser.andThen(newMapper());
  }
}
