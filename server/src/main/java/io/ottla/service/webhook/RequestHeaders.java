package io.ottla.service.webhook;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.ottla.platform.result.ServiceException;
import io.ottla.storage.record.Header;
import java.util.Arrays;
import java.util.Collection;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Validates the configured headers of a webhook, and converts event headers to request headers.
 * Stateless.
 *
 * <p>Invariant: neither a webhook's manager nor a producer can inject a line, or set a header that
 * frames, routes or signs the request.
 */
final class RequestHeaders {
  private static final int MAX_CONFIGURED_HEADERS = 20;
  private static final int MAX_CONFIGURED_CHARS = 4096;

  /** The limit on the headers taken from an event. Common servers reject more than this. */
  static final int MAX_EVENT_CHARS = 16 * 1024;

  /** A token of RFC 9110, section 5.6.2. */
  private static final Pattern NAME = Pattern.compile("[\\w!#$%&'*+.^`|~-]{1,100}");

  private static final Pattern VALUE = Pattern.compile("[\\t -~]*");
  private static final Pattern RESERVED_NAME =
      Pattern.compile(
          "(?i)host|connection|keep-alive|transfer-encoding|te|trailer|upgrade|expect"
              + "|(content|proxy|webhook|ottla)-.*");
  private static final Pattern CLOUD_EVENT_ATTRIBUTE =
      Pattern.compile("ce_(?!datacontenttype$)[a-z0-9]{1,97}");
  private static final Set<String> TRACE_CONTEXT = Set.of("traceparent", "tracestate");
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private RequestHeaders() {}

  /** Checks the {@code headers} setting. An error does not quote a value. */
  static void validate(Map<String, String> headers) {
    long chars = 0;
    for (Map.Entry<String, String> header : headers.entrySet()) {
      if (!VALUE.matcher(header.getValue()).matches()) {
        throw invalid("headers", "must have values of printable ASCII characters");
      }
      chars += header.getKey().length() + header.getValue().length();
    }
    if (chars > MAX_CONFIGURED_CHARS) {
      throw invalid(
          "headers", "must have at most " + MAX_CONFIGURED_CHARS + " characters in total");
    }
    validateNames("headers", headers.keySet());
  }

  static void validateNames(String field, Collection<String> names) {
    if (names.size() > MAX_CONFIGURED_HEADERS) {
      throw invalid(field, "must have at most " + MAX_CONFIGURED_HEADERS + " entries");
    }
    Set<String> seen = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    for (String name : names) {
      if (!NAME.matcher(name).matches()) {
        throw invalid(field, "must have valid HTTP header names of at most 100 characters");
      }
      if (RESERVED_NAME.matcher(name).matches()) {
        throw invalid(field, "must not contain the reserved header " + name);
      }
      if (!seen.add(name)) {
        throw invalid(field, "contains " + name + " twice");
      }
    }
  }

  private static ServiceException invalid(String field, String rule) {
    return ServiceException.invalid(field, field + " " + rule);
  }

  /**
   * Returns the request headers for an event's W3C trace context, CloudEvents attributes and
   * forwarded headers. The last header of a name is used. Returns empty if they exceed {@link
   * #MAX_EVENT_CHARS}.
   */
  static Optional<Map<String, String>> ofEvent(
      List<Header> eventHeaders, List<String> forwardedNames) {
    Map<String, String> headers = new LinkedHashMap<>();
    for (Header header : eventHeaders) {
      byte[] value = header.value();
      if (value == null || !NAME.matcher(header.name()).matches()) {
        continue;
      }
      // The start of a longer value suffices to exceed the limit, and is cheaper to encode.
      value = value.length > MAX_EVENT_CHARS ? Arrays.copyOf(value, MAX_EVENT_CHARS) : value;
      String name = header.name().toLowerCase(Locale.ROOT);
      if (CLOUD_EVENT_ATTRIBUTE.matcher(name).matches()) {
        headers.put(name.replace('_', '-'), encodeAttribute(value));
      }
      if (TRACE_CONTEXT.contains(name)
          || forwardedNames.stream().anyMatch(name::equalsIgnoreCase)) {
        String text = new String(value, ISO_8859_1);
        headers.put(name, VALUE.matcher(text).matches() ? text : percentEncode(value, "%"));
      }
    }
    long chars =
        headers.entrySet().stream()
            .mapToLong(header -> header.getKey().length() + header.getValue().length())
            .sum();
    return chars > MAX_EVENT_CHARS ? Optional.empty() : Optional.of(headers);
  }

  /**
   * Encodes a value for the HTTP protocol binding of CloudEvents 1.0.2, section 3.1.3.2. Inner
   * spaces are not encoded: that makes no difference to a receiver that decodes, and the Java SDK
   * does not.
   */
  private static String encodeAttribute(byte[] value) {
    return percentEncode(value, "\"%").replaceAll("^ | $", "%20");
  }

  /** Percent-encodes the given characters, and all bytes that are not printable ASCII. */
  private static String percentEncode(byte[] bytes, String reservedCharacters) {
    StringBuilder text = new StringBuilder();
    for (byte next : bytes) {
      if (next < ' ' || next > '~' || reservedCharacters.indexOf(next) >= 0) {
        text.append('%').append(HEX.toHexDigits(next));
      } else {
        text.append((char) next);
      }
    }
    return text.toString();
  }
}
