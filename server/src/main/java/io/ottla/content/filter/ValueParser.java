package io.ottla.content.filter;

import dev.cel.common.values.NullValue;
import io.ottla.platform.json.JsonScanner;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.json.JsonFactory;

/** Parses one JSON document into CEL values, within a bounded amount of memory. Not thread-safe. */
final class ValueParser {
  /** The maximum number of scalars, lists and maps in a result. They need about 10 MiB. */
  static final int MAX_ELEMENTS = 100_000;

  /** The longest text of a number with its separator. */
  private static final int PRINTED_CHARS_PER_ELEMENT = 26;

  static final int LEVELS_PER_COUNTED_COPY = 4;

  /** Does not canonicalize field names, since a shared symbol table would retain them. */
  private static final JsonFactory FACTORY =
      JsonFactory.builder()
          .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(JsonScanner.MAX_DEPTH)
                  .maxNumberLength(Integer.MAX_VALUE)
                  .maxNameLength(Integer.MAX_VALUE)
                  .build())
          .build();

  private final JsonParser parser;
  private final int outerDepth;
  private int elements;
  private long chars;

  private ValueParser(JsonParser parser, int outerDepth, int elements) {
    this.outerDepth = outerDepth;
    this.elements = elements;
    this.parser = parser;
  }

  /**
   * Parses the projected parts of a document. Text that is not JSON yields a string.
   *
   * @return empty if those parts have more than {@link #MAX_ELEMENTS} elements
   */
  static Optional<SizedValue> parse(String text, Projection projection) {
    return parsePart(text, projection, 0, 0);
  }

  /**
   * Like {@link #parse}, for a value within a document.
   *
   * @param outerDepth the number of objects around it
   * @param earlierElements those of the document so far, which the result includes
   */
  static Optional<SizedValue> parsePart(
      String text, Projection projection, int outerDepth, int earlierElements) {
    try (JsonParser parser = FACTORY.createParser(ObjectReadContext.empty(), text)) {
      if (parser.nextToken() != null) {
        var valueParser = new ValueParser(parser, outerDepth, earlierElements);
        Object value = valueParser.readValue(projection);
        if (valueParser.isTooLarge()) {
          return Optional.empty();
        }
        if (parser.nextToken() == null) {
          return Optional.of(new SizedValue(value, valueParser.elements, valueParser.chars));
        }
      }
    } catch (JacksonException e) {
      // The text is not JSON.
    }
    return Optional.of(new SizedValue(text, 1, text.length()));
  }

  private boolean isTooLarge() {
    return elements > MAX_ELEMENTS;
  }

  private Object readValue(Projection projection) {
    elements++;
    chars += PRINTED_CHARS_PER_ELEMENT * nestingCopies();
    return switch (parser.currentToken()) {
      case START_OBJECT -> readObject(projection);
      case START_ARRAY -> readArray(projection);
      case VALUE_STRING -> counted(parser.getString());
      case VALUE_NUMBER_INT -> readInteger();
      case VALUE_NUMBER_FLOAT -> parser.getDoubleValue();
      case VALUE_TRUE, VALUE_FALSE -> parser.getBooleanValue();
      default -> NullValue.NULL_VALUE;
    };
  }

  private Object readInteger() {
    if (parser.getNumberType() == JsonParser.NumberType.BIG_INTEGER) {
      // Parsing a BigInteger would take quadratic time.
      return Double.parseDouble(parser.getString());
    }
    return parser.getLongValue();
  }

  /** Reads an object. The last of several fields with the same name wins, as in JavaScript. */
  private Map<String, Object> readObject(Projection projection) {
    Map<String, Object> fields = new HashMap<>();
    while (!isTooLarge() && parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      parser.nextToken();
      Projection field = projection.field(name);
      if (field == null) {
        parser.skipChildren();
      } else {
        fields.put(counted(name), readValue(field));
      }
    }
    return fields;
  }

  private List<Object> readArray(Projection projection) {
    List<Object> items = new ArrayList<>();
    if (!projection.isEntire()) {
      parser.skipChildren();
      return items;
    }
    while (!isTooLarge() && parser.nextToken() != JsonToken.END_ARRAY) {
      items.add(readValue(projection));
    }
    return items;
  }

  private String counted(String text) {
    chars += text.length() * (1 + nestingCopies());
    return text;
  }

  /**
   * Returns how many more times the current token counts. cel-java prints operands in some of its
   * errors, which copies their text at each level of nesting.
   */
  private long nestingCopies() {
    return ((long) outerDepth + parser.streamReadContext().getNestingDepth())
        / LEVELS_PER_COUNTED_COPY;
  }
}
