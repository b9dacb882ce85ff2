package io.ottla.http.json;

import io.ottla.platform.json.Ascii;
import io.ottla.platform.json.JsonScanner;
import io.ottla.platform.json.JsonScanner.ScanResult;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.json.JsonFactory;

/**
 * Creates the JSON parsers of the HTTP layer: strict, UTF-8 only, and with bounded nesting depth.
 * Thread-safe.
 */
public final class Json {
  /**
   * The maximum nesting depth. Deeper documents are rejected, and deeper stored values are not
   * returned as JSON.
   */
  public static final int MAX_DEPTH = JsonScanner.MAX_DEPTH;

  private static final int MAX_DOCUMENT_BYTES = 64 * 1024 * 1024;

  /**
   * The configuration of all parsers. Charset detection is disabled, because it would accept UTF-16
   * and make byte offsets wrong. Numbers, strings and names are limited only by the document size;
   * their length is checked before they are converted.
   */
  private static final JsonFactory BASE_FACTORY =
      JsonFactory.builder()
          .disable(TokenStreamFactory.Feature.CHARSET_DETECTION)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MAX_DEPTH)
                  .maxNumberLength(MAX_DOCUMENT_BYTES)
                  .maxStringLength(MAX_DOCUMENT_BYTES)
                  .maxNameLength(MAX_DOCUMENT_BYTES)
                  .build())
          .build();

  private Json() {}

  /**
   * Returns a new factory. Its parsers have a common symbol table that retains client-supplied
   * field names, so the factory should not outlive the request.
   */
  public static JsonFactory newFactory() {
    return BASE_FACTORY.copy();
  }

  /**
   * Returns a parser for {@code bytes[from, to)}. Its byte offsets are relative to {@code from}.
   */
  public static JsonParser parser(byte[] bytes, int from, int to) {
    return parser(newFactory(), bytes, from, to);
  }

  /** Returns a parser for {@code bytes[from, to)} that uses the given factory's symbol table. */
  public static JsonParser parser(JsonFactory factory, byte[] bytes, int from, int to) {
    return SanitizedNames.mayBeNeeded(bytes, from, to)
        ? factory.createParser(ObjectReadContext.empty(), new SanitizedNames(bytes, from, to))
        : factory.createParser(ObjectReadContext.empty(), bytes, from, to - from);
  }

  /**
   * Returns the parser's current field name as the client sent it. The parser itself returns U+FFFD
   * for each unpaired surrogate.
   *
   * @param quotePosition the position of the name's opening quote in {@code bytes}
   */
  public static String originalName(JsonParser parser, byte[] bytes, int quotePosition) {
    String name = parser.currentName();
    return name.indexOf(0xfffd) < 0
        ? name
        : decodeString(bytes, quotePosition, KeyPointer.skipString(bytes, quotePosition));
  }

  /** Decodes {@code bytes[from, to)}, which must be a valid JSON string including its quotes. */
  static String decodeString(byte[] bytes, int from, int to) {
    // A string has no field names, so it adds nothing to the shared symbol table.
    try (JsonParser parser = parser(BASE_FACTORY, bytes, from, to)) {
      parser.nextToken();
      return parser.getString();
    }
  }

  /**
   * Checks whether {@code bytes[from, to)} is exactly one non-null JSON value without surrounding
   * whitespace. Such a value can be embedded in a response and extracted again byte for byte.
   */
  public static ScanResult scanEmbeddable(byte[] bytes, int from, int to) {
    return scanEmbeddable(bytes, from, to, MAX_DEPTH);
  }

  /** Like {@link #scanEmbeddable(byte[], int, int)}, with a lower limit for the nesting depth. */
  public static ScanResult scanEmbeddable(byte[] bytes, int from, int to, int maxDepth) {
    return from == to || !startsNonNullValue(bytes[from]) || Ascii.isWhitespace(bytes[to - 1])
        ? ScanResult.NOT_JSON
        : JsonScanner.scan(bytes, from, to, maxDepth);
  }

  /**
   * Returns the position of the first non-whitespace byte in {@code bytes[from, to)}, or {@code to}
   * if there is none.
   */
  public static int skipWhitespace(byte[] bytes, int from, int to) {
    int position = from;
    while (position < to && bytes[position] <= ' ' && Ascii.isWhitespace(bytes[position])) {
      position++;
    }
    return position;
  }

  /**
   * Returns the position after the last non-whitespace byte in {@code bytes[from, to)}, or {@code
   * from} if there is none.
   */
  public static int skipTrailingWhitespace(byte[] bytes, int from, int to) {
    int position = to;
    while (position > from
        && bytes[position - 1] <= ' '
        && Ascii.isWhitespace(bytes[position - 1])) {
      position--;
    }
    return position;
  }

  private static boolean startsNonNullValue(byte b) {
    return switch (b) {
      case '{', '[', '"', '-', 't', 'f' -> true;
      default -> b >= '0' && b <= '9';
    };
  }

  /** Converts a failure to parse the request body to a client error. */
  public static ServiceError parseError(RuntimeException failure) {
    return parseError("body", failure);
  }

  /**
   * Converts a parse failure to a client error.
   *
   * @param subject what the message calls the input, such as {@code "line"}
   */
  public static ServiceError parseError(String subject, RuntimeException failure) {
    if (failure instanceof StreamConstraintsException constraint
        && constraint.getOriginalMessage().contains("nesting depth")) {
      return ServiceError.of(
          ErrorCode.INVALID_REQUEST,
          "The " + subject + " is nested deeper than " + MAX_DEPTH + " levels.");
    }
    long offset =
        failure instanceof JacksonException parseFailure && parseFailure.getLocation() != null
            ? parseFailure.getLocation().getByteOffset()
            : -1;
    String location = offset < 0 ? "" : " at byte " + offset;
    return ServiceError.of(
        ErrorCode.INVALID_REQUEST, "The " + subject + " is not valid JSON" + location + ".");
  }
}
