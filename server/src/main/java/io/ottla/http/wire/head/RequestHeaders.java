package io.ottla.http.wire.head;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;

/**
 * The headers of a request. Names are compared without regard to case, and HTTP/2 sends them in
 * lower case. Non-ASCII bytes in values are replaced with U+FFFD. Immutable.
 */
public final class RequestHeaders {
  /** The header that carries a request id, which is echoed in the response. */
  public static final String REQUEST_ID = "X-Request-Id";

  private static final int MAX_REQUEST_ID_CHARS = 128;
  private static final char MAX_ASCII = 0x7f;

  private final HttpFields fields;

  /** One header line as received. Names may repeat. */
  public record RawHeader(String name, String value) {}

  RequestHeaders(HttpFields fields) {
    this.fields = fields;
  }

  /** Returns the first value of a header, or empty if it is absent. */
  public Optional<String> first(String name) {
    int index = indexOf(name, 0);
    return index < 0 ? Optional.empty() : Optional.of(valueOf(fields.getField(index)));
  }

  /**
   * Returns the comma-separated value of a list header, combining repeated lines (RFC 9110, 5.3).
   * Returns an empty string if the header is absent.
   */
  public String list(String name) {
    return isRepeated(name)
        ? String.join(",", fields.getFields(name).stream().map(RequestHeaders::valueOf).toList())
        : first(name).orElse("");
  }

  /** Returns whether the header occurs more than once. */
  public boolean isRepeated(String name) {
    int index = indexOf(name, 0);
    return index >= 0 && indexOf(name, index + 1) >= 0;
  }

  private int indexOf(String name, int fromIndex) {
    for (int i = fromIndex; i < fields.size(); i++) {
      if (fields.getField(i).getName().equalsIgnoreCase(name)) {
        return i;
      }
    }
    return -1;
  }

  /**
   * Returns the headers whose names start with {@code prefix}, ignoring case, sorted by name.
   * Headers with the same name keep their order.
   */
  public List<RawHeader> withPrefix(String prefix) {
    return fields.stream()
        .filter(field -> field.getName().regionMatches(true, 0, prefix, 0, prefix.length()))
        .sorted(Comparator.comparing(HttpField::getLowerCaseName))
        .map(field -> new RawHeader(field.getName(), valueOf(field)))
        .toList();
  }

  /** Returns the headers as Jetty parsed them, with values decoded as ISO-8859-1. */
  public HttpFields all() {
    return fields;
  }

  /**
   * Returns the request id set by the client or a proxy. Returns empty unless it consists of 1 to
   * 128 visible ASCII characters.
   */
  public Optional<String> requestId() {
    return first(REQUEST_ID)
        .filter(id -> !id.isEmpty() && id.length() <= MAX_REQUEST_ID_CHARS)
        .filter(id -> id.chars().allMatch(c -> c > ' ' && c < MAX_ASCII));
  }

  private static String valueOf(HttpField field) {
    String value = field.getValue();
    for (int i = 0; i < value.length(); i++) {
      if (value.charAt(i) > MAX_ASCII) {
        return value.replaceAll("[^\\x00-\\x7f]", "\ufffd");
      }
    }
    return value;
  }
}
