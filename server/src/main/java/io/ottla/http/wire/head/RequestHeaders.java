package io.ottla.http.wire.head;

import io.helidon.http.HeaderName;
import io.helidon.http.HeaderNames;
import io.helidon.http.HeaderValues;
import io.helidon.http.Headers;
import io.helidon.http.WritableHeaders;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The headers of a request. Non-ASCII bytes in values have been replaced with U+FFFD. Confined to
 * the request's thread.
 */
public final class RequestHeaders {
  /** The header that carries a request id, which is echoed in the response. */
  public static final String REQUEST_ID = "X-Request-Id";

  private static final HeaderName REQUEST_ID_NAME = HeaderNames.create(REQUEST_ID);
  private static final int MAX_REQUEST_ID_CHARS = 128;

  private final Headers headers;

  /** One header line as received. Names may repeat. */
  public record RawHeader(String name, String value) {}

  RequestHeaders(Headers headers) {
    this.headers = headers;
  }

  /** Returns headers with these names and values. */
  public static RequestHeaders of(Map<String, String> values) {
    WritableHeaders<?> headers = WritableHeaders.create();
    values.forEach((name, value) -> headers.add(HeaderNames.create(name), value));
    return new RequestHeaders(headers);
  }

  /** Returns the first value of a header, or empty if it is absent. */
  public Optional<String> first(String name) {
    return first(HeaderNames.create(name));
  }

  /** Returns the first value of a header, using a precomputed name for frequent lookups. */
  public Optional<String> first(HeaderName name) {
    return headers.first(name);
  }

  /**
   * Returns the comma-separated value of a list header, combining repeated lines (RFC 9110, 5.3).
   * Returns an empty string if the header is absent.
   */
  public String list(String name) {
    return headers.value(HeaderNames.create(name)).orElse("");
  }

  /** Returns whether the header occurs more than once. */
  public boolean isRepeated(String name) {
    HeaderName headerName = HeaderNames.create(name);
    return headers.contains(headerName) && headers.get(headerName).valueCount() > 1;
  }

  /**
   * Returns the headers whose names start with {@code prefix}, ignoring case, sorted by name.
   * Headers with the same name keep their order.
   */
  public List<RawHeader> withPrefix(String prefix) {
    String lowerCasePrefix = prefix.toLowerCase(Locale.ROOT);
    List<RawHeader> matches = new ArrayList<>();
    headers.stream()
        .filter(header -> header.headerName().lowerCase().startsWith(lowerCasePrefix))
        .sorted(Comparator.comparing(header -> header.headerName().lowerCase()))
        .forEach(
            header ->
                header
                    .allValues()
                    .forEach(
                        value ->
                            matches.add(new RawHeader(header.headerName().defaultCase(), value))));
    return matches;
  }

  /** Returns the underlying Helidon headers. */
  public Headers all() {
    return headers;
  }

  /** Returns whether the client sent {@code Expect: 100-continue} (RFC 9110, 10.1.1). */
  public boolean expectsContinue() {
    return headers.contains(HeaderNames.EXPECT) && headers.containsToken(HeaderValues.EXPECT_100);
  }

  /**
   * Returns the request id set by the client or a proxy. Returns empty unless it consists of 1 to
   * 128 visible ASCII characters.
   */
  public Optional<String> requestId() {
    return first(REQUEST_ID_NAME)
        .filter(id -> !id.isEmpty() && id.length() <= MAX_REQUEST_ID_CHARS)
        .filter(id -> id.chars().allMatch(c -> c > ' ' && c < 0x7f));
  }
}
