package io.ottla.cli.terminal;

import io.ottla.client.Header;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Carries W3C trace context between event headers and the environment variables {@code TRACEPARENT}
 * and {@code TRACESTATE}, which OpenTelemetry uses to propagate it to child processes.
 */
public final class TraceVariables {
  private static final String TRACEPARENT = "traceparent";

  /** The names of the event headers. */
  public static final List<String> HEADERS = List.of(TRACEPARENT, "tracestate");

  private TraceVariables() {}

  /** Returns the name of the variable for one of the {@link #HEADERS}. */
  public static String variableOf(String header) {
    return header.toUpperCase(Locale.ROOT);
  }

  /** Returns the environment's trace context, by header name. */
  public static Map<String, String> contextOf(Console console) {
    Map<String, String> context = new LinkedHashMap<>();
    for (String name : HEADERS) {
      String value = console.env(variableOf(name));
      if (value != null) {
        context.put(name, value);
      }
    }
    return context;
  }

  /** Returns the headers with the environment's trace context, unless they have their own. */
  public static List<Header> addTo(List<Header> headers, Console console) {
    if (console.env(variableOf(TRACEPARENT)) == null
        || headers.stream().anyMatch(header -> HEADERS.contains(header.name()))) {
      return headers;
    }
    List<Header> result = new ArrayList<>(headers);
    contextOf(console).forEach((name, value) -> result.add(Header.of(name, value)));
    return result;
  }
}
