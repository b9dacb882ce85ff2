package io.ottla.http.json;

import io.ottla.http.json.JsonScan.Finding;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.json.JsonFactory;

/** Parses JSON for this whole layer: UTF-8 only, strictly, with bounded depth. Thread-safe. */
public final class Json {
  /**
   * The deepest nesting. Deeper documents are refused, and deeper stored values are not shown as
   * JSON.
   */
  public static final int MAX_DEPTH = 500;

  private static final byte[] BYTE_ORDER_MARK = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf};
  private static final int LARGEST_DOCUMENT_BYTES = 64 * 1024 * 1024;

  /**
   * The settings of all parsers. Charset detection is off, as UTF-16 would be accepted otherwise
   * and byte offsets would be wrong. Numbers, strings and names are bounded by the document. None
   * of them is converted before its length is checked.
   */
  private static final JsonFactory SETTINGS =
      JsonFactory.builder()
          .disable(TokenStreamFactory.Feature.CHARSET_DETECTION)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MAX_DEPTH)
                  .maxNumberLength(LARGEST_DOCUMENT_BYTES)
                  .maxStringLength(LARGEST_DOCUMENT_BYTES)
                  .maxNameLength(LARGEST_DOCUMENT_BYTES)
                  .build())
          .build();

  private Json() {}

  /**
   * Returns a new factory. Its parsers share a table of the names that they have met. This table
   * keeps what clients send, so a factory should not live longer than their request.
   */
  public static JsonFactory factory() {
    return SETTINGS.copy();
  }

  /** Returns a parser of {@code bytes[from, to)}. Its byte offsets count from {@code from}. */
  public static JsonParser parser(byte[] bytes, int from, int to) {
    return parser(factory(), bytes, from, to);
  }

  public static JsonParser parser(JsonFactory factory, byte[] bytes, int from, int to) {
    return SanitizedNames.mayBeNeeded(bytes, from, to)
        ? factory.createParser(ObjectReadContext.empty(), new SanitizedNames(bytes, from, to))
        : factory.createParser(ObjectReadContext.empty(), bytes, from, to - from);
  }

  /**
   * Returns the name that a parser of {@code bytes} stands on, as it was written. The parser itself
   * has U+FFFD in place of half a surrogate pair.
   *
   * @param quoteAt the position of the name's opening quote
   */
  public static String name(JsonParser parser, byte[] bytes, int quoteAt) {
    String name = parser.currentName();
    return name.indexOf(0xfffd) < 0
        ? name
        : string(bytes, quoteAt, KeyPointer.afterString(bytes, quoteAt));
  }

  /** Returns the text of the quoted string {@code bytes[from, to)}, which is known to be valid. */
  static String string(byte[] bytes, int from, int to) {
    // A text without names adds nothing to the shared table.
    try (JsonParser parser = parser(SETTINGS, bytes, from, to)) {
      parser.nextToken();
      return parser.getString();
    }
  }

  /**
   * Tells whether {@code bytes[from, to)} is exactly one JSON value, without space around it and
   * not {@code null}. If such a value is shown as JSON, a reader gets these very bytes back.
   */
  public static Finding oneValue(byte[] bytes, int from, int to) {
    return from == to || !mayBegin(bytes[from]) || isSpace(bytes[to - 1])
        ? Finding.NOT_JSON
        : JsonScan.scan(bytes, from, to);
  }

  /** Returns the position of the document's first byte, after a byte order mark. */
  public static int afterByteOrderMark(byte[] bytes, int lengthBytes) {
    return afterByteOrderMark(bytes, 0, lengthBytes);
  }

  /**
   * Returns the size of the byte order mark at the beginning of {@code bytes[from, to)}; 0 or 3.
   */
  public static int afterByteOrderMark(byte[] bytes, int from, int to) {
    return Ascii.startsWith(bytes, from, to, BYTE_ORDER_MARK) ? BYTE_ORDER_MARK.length : 0;
  }

  /**
   * Returns the position of the first byte from {@code from} on that is not space; {@code to} if
   * there is none.
   */
  public static int afterSpace(byte[] bytes, int from, int to) {
    int at = from;
    while (at < to && bytes[at] <= ' ' && isSpace(bytes[at])) {
      at++;
    }
    return at;
  }

  /**
   * Returns the position behind the last byte before {@code to} that is not space; {@code from} if
   * there is none.
   */
  public static int beforeSpace(byte[] bytes, int from, int to) {
    int at = to;
    while (at > from && bytes[at - 1] <= ' ' && isSpace(bytes[at - 1])) {
      at--;
    }
    return at;
  }

  static boolean isSpace(byte b) {
    return b == ' ' || b == '\n' || b == '\r' || b == '\t';
  }

  private static boolean mayBegin(byte b) {
    return switch (b) {
      case '{', '[', '"', '-', 't', 'f' -> true;
      default -> b >= '0' && b <= '9';
    };
  }

  /** Returns the refusal of a body that cannot be parsed. */
  public static ServiceError refusal(RuntimeException failure) {
    return refusal("body", failure);
  }

  /**
   * Returns the refusal of a text that cannot be parsed.
   *
   * @param what the name of the text in the message
   */
  public static ServiceError refusal(String what, RuntimeException failure) {
    if (failure instanceof StreamConstraintsException constraint
        && constraint.getOriginalMessage().contains("nesting depth")) {
      return ServiceError.of(
          ErrorCode.INVALID_REQUEST,
          "The " + what + " is nested deeper than " + MAX_DEPTH + " levels.");
    }
    long offset =
        failure instanceof JacksonException known && known.getLocation() != null
            ? known.getLocation().getByteOffset()
            : -1;
    String where = offset < 0 ? "" : " at byte " + offset;
    return ServiceError.of(
        ErrorCode.INVALID_REQUEST, "The " + what + " is not valid JSON" + where + ".");
  }
}
