package io.ottla.client.wire;

import io.ottla.client.Internal;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.json.JsonFactory;

/**
 * Checks whether text is exactly one JSON value (RFC 8259), using the server's rules. Property name
 * canonicalization is disabled, because the factories would otherwise retain names of any length.
 * Thread-safe.
 */
@Internal
public final class JsonText {
  /**
   * Accepts the values that are sent as inline JSON. Values beyond these limits are sent as base64
   * and stored identically.
   */
  private static final JsonFactory INLINE_LIMITS = factory(64, 500);

  /** Accepts every value that the server returns as JSON. */
  private static final JsonFactory SERVER_LIMITS = factory(500, Integer.MAX_VALUE);

  private JsonText() {}

  private static JsonFactory factory(int maxDepth, int maxNumberLength) {
    return JsonFactory.builder()
        .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
        .streamReadConstraints(
            StreamReadConstraints.builder()
                .maxNestingDepth(maxDepth)
                .maxNumberLength(maxNumberLength)
                .maxStringLength(Integer.MAX_VALUE)
                .maxNameLength(Integer.MAX_VALUE)
                .build())
        .build();
  }

  /**
   * Returns whether the bytes can be sent as inline JSON and stored verbatim. They must be a single
   * UTF-8 JSON value other than {@code null}, without surrounding whitespace. Deeply nested values
   * and very long numbers return false; they are sent as base64 and stored identically.
   */
  public static boolean isSingleValue(byte[] bytes) {
    if (bytes.length == 0
        || bytes[0] == 'n'
        || isWhitespace(bytes[0])
        || isWhitespace(bytes[bytes.length - 1])) {
      return false;
    }
    CharBuffer text = CharBuffer.allocate(bytes.length);
    if (StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes), text, true).isError()) {
      return false;
    }
    return isInline(text.array(), text.position());
  }

  /** Like {@link #isSingleValue(byte[])}, for text without surrounding whitespace. */
  public static boolean isSingleValue(String stripped) {
    return !stripped.equals("null") && isInline(stripped.toCharArray(), stripped.length());
  }

  private static boolean isInline(char[] text, int size) {
    try {
      return isSingleValue(INLINE_LIMITS, text, size);
    } catch (JacksonException e) {
      return false;
    }
  }

  private static boolean isWhitespace(byte b) {
    return b == ' ' || b == '\n' || b == '\r' || b == '\t';
  }

  /**
   * Validates the text and returns it without surrounding whitespace.
   *
   * @throws IllegalArgumentException if it is not a single JSON value, or is the literal {@code
   *     null}
   */
  public static String validate(String text) {
    String value = text.strip();
    String problem = "expected exactly one value";
    try {
      if (value.equals("null")) {
        problem = "null is not allowed; send a tombstone to delete a key";
      } else if (isSingleValue(SERVER_LIMITS, value.toCharArray(), value.length())) {
        return value;
      }
    } catch (JacksonException e) {
      problem = e.getOriginalMessage();
    }
    throw new IllegalArgumentException("Invalid JSON value: " + problem);
  }

  private static boolean isSingleValue(JsonFactory factory, char[] text, int size) {
    try (JsonParser parser = factory.createParser(ObjectReadContext.empty(), text, 0, size)) {
      int depth = 0;
      do {
        JsonToken token = parser.nextToken();
        if (token == null
            || (token == JsonToken.PROPERTY_NAME && hasUnpairedSurrogate(parser.currentName()))) {
          return false;
        }
        depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
      } while (depth > 0);
      parser.finishToken();
      return parser.nextToken() == null;
    }
  }

  /** Returns whether a property name contains an unpaired surrogate, which parsers may reject. */
  private static boolean hasUnpairedSurrogate(String name) {
    return Utf8.indexOfUnpairedSurrogate(name) >= 0;
  }
}
