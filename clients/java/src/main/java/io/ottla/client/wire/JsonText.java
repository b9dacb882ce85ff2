package io.ottla.client.wire;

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
 * Tells whether a text is exactly one JSON value (RFC 8259), by the rules of the server. The
 * parsers store no names, since a factory would keep the names of all values, however long they
 * are. Thread-safe.
 */
public final class JsonText {
  /**
   * Parses the values that are sent as JSON. Deeper values are sent as bytes, and are stored the
   * same.
   */
  private static final JsonFactory USUAL = factory(64, 500);

  /** Parses the values that the server shows as JSON. */
  private static final JsonFactory ANY = factory(500, Integer.MAX_VALUE);

  private JsonText() {}

  private static JsonFactory factory(int depth, int numberSize) {
    return JsonFactory.builder()
        .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
        .streamReadConstraints(
            StreamReadConstraints.builder()
                .maxNestingDepth(depth)
                .maxNumberLength(numberSize)
                .maxStringLength(Integer.MAX_VALUE)
                .maxNameLength(Integer.MAX_VALUE)
                .build())
        .build();
  }

  /**
   * Returns whether the bytes are one JSON value in UTF-8, but not {@code null}, without space
   * around it. Such a value may be sent as JSON, and is stored as the bytes that it is. Returns
   * false for unusual values (deep nesting, very long numbers), which are sent as base64 and stored
   * the same.
   */
  public static boolean isOneValue(byte[] bytes) {
    if (bytes.length == 0
        || bytes[0] == 'n'
        || isSpace(bytes[0])
        || isSpace(bytes[bytes.length - 1])) {
      return false;
    }
    CharBuffer text = CharBuffer.allocate(bytes.length);
    if (StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes), text, true).isError()) {
      return false;
    }
    try {
      return isOneValue(USUAL, text.array(), text.position());
    } catch (JacksonException e) {
      return false;
    }
  }

  private static boolean isSpace(byte b) {
    return b == ' ' || b == '\n' || b == '\r' || b == '\t';
  }

  /**
   * Returns the text without the space around it.
   *
   * @throws IllegalArgumentException if the text is not one JSON value, or is {@code null}
   */
  public static String checked(String text) {
    String value = text.strip();
    String problem = "it is not exactly one value";
    try {
      if (value.equals("null")) {
        problem = "null deletes a key: say so with a tombstone";
      } else if (isOneValue(ANY, value.toCharArray(), value.length())) {
        return value;
      }
    } catch (JacksonException e) {
      problem = e.getOriginalMessage();
    }
    throw new IllegalArgumentException("The value is not JSON: " + problem);
  }

  private static boolean isOneValue(JsonFactory factory, char[] text, int size) {
    try (JsonParser parser = factory.createParser(ObjectReadContext.empty(), text, 0, size)) {
      int depth = 0;
      do {
        JsonToken token = parser.nextToken();
        if (token == null || (token == JsonToken.PROPERTY_NAME && isBroken(parser.currentName()))) {
          return false;
        }
        depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
      } while (depth > 0);
      parser.finishToken();
      return parser.nextToken() == null;
    }
  }

  /** Returns whether a name has half a surrogate pair, which parsers may refuse. */
  private static boolean isBroken(String name) {
    return name.codePoints().anyMatch(one -> Character.getType(one) == Character.SURROGATE);
  }
}
