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
 * The headers of a request. In their values, U+FFFD has replaced what is not ASCII. Used by the
 * request's thread.
 */
public final class RequestHeaders {
  /** The name of the header with a request's id, in the request and in its answer. */
  public static final String REQUEST_ID = "X-Request-Id";

  private static final HeaderName ID = HeaderNames.create(REQUEST_ID);
  private static final int MOST_ID_CHARS = 128;

  private final Headers headers;

  /** A header as it was sent. Several headers may have the same name. */
  public record SentHeader(String name, String value) {}

  RequestHeaders(Headers headers) {
    this.headers = headers;
  }

  /** Returns headers with these names and values. */
  public static RequestHeaders of(Map<String, String> values) {
    WritableHeaders<?> headers = WritableHeaders.create();
    values.forEach((name, value) -> headers.add(HeaderNames.create(name), value));
    return new RequestHeaders(headers);
  }

  /** Returns the value of a header; the first value if there are several. */
  public Optional<String> first(String name) {
    return first(HeaderNames.create(name));
  }

  /** Returns the first value of a header that is read often, by its prepared name. */
  public Optional<String> first(HeaderName name) {
    return headers.first(name);
  }

  /**
   * Returns the value of a header that is a list; empty if there is none. The list may stand on
   * several lines (RFC 9110, 5.3).
   */
  public String list(String name) {
    return headers.value(HeaderNames.create(name)).orElse("");
  }

  /** Returns whether there are several headers of that name. */
  public boolean isRepeated(String name) {
    HeaderName known = HeaderNames.create(name);
    return headers.contains(known) && headers.get(known).valueCount() > 1;
  }

  /**
   * Returns the headers whose names begin with {@code prefix}, in upper or lower case. They are
   * sorted by name. Headers of the same name keep the order in which they were sent.
   */
  public List<SentHeader> beginningWith(String prefix) {
    String lowerCase = prefix.toLowerCase(Locale.ROOT);
    List<SentHeader> found = new ArrayList<>();
    headers.stream()
        .filter(header -> header.headerName().lowerCase().startsWith(lowerCase))
        .sorted(Comparator.comparing(header -> header.headerName().lowerCase()))
        .forEach(
            header ->
                header
                    .allValues()
                    .forEach(
                        value ->
                            found.add(new SentHeader(header.headerName().defaultCase(), value))));
    return found;
  }

  /** Returns all headers, in the form of the web server's library. */
  public Headers all() {
    return headers;
  }

  /** Returns whether the client waits to be asked for the body (RFC 9110, 10.1.1). */
  public boolean expectsContinue() {
    return headers.contains(HeaderNames.EXPECT) && headers.containsToken(HeaderValues.EXPECT_100);
  }

  /**
   * Returns the id that a client or a proxy has given to the request. Empty if there is none, or if
   * it is longer than 128 characters or has others than visible ASCII.
   */
  public Optional<String> requestId() {
    return first(ID)
        .filter(id -> !id.isEmpty() && id.length() <= MOST_ID_CHARS)
        .filter(id -> id.chars().allMatch(c -> c > ' ' && c < 0x7f));
  }
}
