package io.ottla.client.wire;

import io.ottla.client.Internal;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.json.JsonFactory;

/**
 * Converts between JSON and maps, lists, strings, numbers, booleans and null. Integers are parsed
 * as Long, or BigInteger if too large; other numbers as Double. Thread-safe.
 */
@Internal
public final class Json {
  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          .disable(TokenStreamFactory.Feature.CHARSET_DETECTION)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(1_000)
                  .maxNumberLength(Integer.MAX_VALUE)
                  .maxStringLength(Integer.MAX_VALUE)
                  .maxNameLength(Integer.MAX_VALUE)
                  .build())
          .build();

  /** Valid JSON text that is written as it is, so that no number is rounded. Immutable. */
  public record Verbatim(String text) {}

  private Json() {}

  /** Fails if Jackson is not on the class path. */
  static void ensureLoaded() {
    // Class initialization performs the check.
  }

  /**
   * Returns a parser whose byte offsets are indexes into the array. Each parser gets its own
   * factory, because a factory retains the property names it has parsed, regardless of their
   * length.
   */
  public static JsonParser parser(byte[] bytes) {
    return FACTORY.copy().createParser(ObjectReadContext.empty(), bytes, 0, bytes.length);
  }

  /**
   * Parses the first JSON value, or returns null for empty input.
   *
   * @throws JacksonException if the value is not valid JSON
   */
  static @Nullable Object read(byte[] bytes) {
    try (JsonParser parser = parser(bytes)) {
      parser.nextToken();
      return readValue(parser);
    }
  }

  /** Reads the value at the current token, and leaves the parser on the value's last token. */
  public static @Nullable Object readValue(JsonParser parser) {
    JsonToken token = parser.currentToken();
    if (token == null) {
      return null;
    }
    return switch (token) {
      case START_OBJECT -> readObject(parser);
      case START_ARRAY -> readArray(parser);
      case VALUE_STRING -> parser.getString();
      case VALUE_NUMBER_INT ->
          parser.getNumberType() == JsonParser.NumberType.BIG_INTEGER
              ? parser.getBigIntegerValue()
              : parser.getLongValue();
      case VALUE_NUMBER_FLOAT -> parser.getDoubleValue();
      case VALUE_TRUE -> true;
      case VALUE_FALSE -> false;
      default -> null;
    };
  }

  /**
   * Returns the raw bytes of the current JSON value, or null for a JSON {@code null}. The parser's
   * byte offsets must be indexes into the input.
   */
  public static byte @Nullable [] readRawValue(JsonParser parser, byte[] input) {
    int from = (int) parser.currentTokenLocation().getByteOffset();
    switch (parser.currentToken()) {
      case VALUE_NULL -> {
        return null;
      }
      case START_OBJECT, START_ARRAY -> parser.skipChildren();
      case VALUE_STRING -> parser.finishToken();
      default -> {
        // The parser has already consumed the entire number or literal.
      }
    }
    return Arrays.copyOfRange(input, from, (int) parser.currentLocation().getByteOffset());
  }

  private static Map<String, Object> readObject(JsonParser parser) {
    Map<String, Object> members = new LinkedHashMap<>();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      parser.nextToken();
      members.put(name, readValue(parser));
    }
    return members;
  }

  private static List<Object> readArray(JsonParser parser) {
    List<Object> elements = new ArrayList<>();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      elements.add(readValue(parser));
    }
    return elements;
  }

  /**
   * Serializes the value as UTF-8 JSON.
   *
   * @throws IllegalArgumentException if it contains NaN or an infinity
   */
  public static byte[] write(Object value) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (JsonGenerator generator = FACTORY.createGenerator(ObjectWriteContext.empty(), bytes)) {
      write(generator, value);
    }
    return bytes.toByteArray();
  }

  private static void write(JsonGenerator generator, @Nullable Object value) {
    switch (value) {
      case null -> generator.writeNull();
      case Optional<?> optional -> write(generator, optional.orElse(null));
      case Verbatim verbatim -> generator.writeRawValue(verbatim.text());
      case Map<?, ?> members -> {
        generator.writeStartObject();
        for (Map.Entry<?, ?> member : members.entrySet()) {
          generator.writeName(String.valueOf(member.getKey()));
          write(generator, member.getValue());
        }
        generator.writeEndObject();
      }
      case Iterable<?> elements -> {
        generator.writeStartArray();
        for (Object element : elements) {
          write(generator, element);
        }
        generator.writeEndArray();
      }
      case Boolean bool -> generator.writeBoolean(bool);
      case Number number -> {
        if ((number instanceof Double || number instanceof Float)
            && !Double.isFinite(number.doubleValue())) {
          throw new IllegalArgumentException(number + " cannot be sent as JSON");
        }
        generator.writeNumber(number.toString());
      }
      default -> generator.writeString(value.toString());
    }
  }
}
