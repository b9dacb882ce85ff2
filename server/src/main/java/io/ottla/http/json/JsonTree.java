package io.ottla.http.json;

import io.ottla.platform.result.ServiceError;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Reads a small request body as plain objects: {@link String}, {@link Numeral}, {@link Boolean},
 * null, lists of these, and lists of objects of these. A value that is nested deeper is no field's
 * value, and is read as {@link Nested}. A member given twice is refused. The number of values is
 * bounded, whatever the body is.
 */
public final class JsonTree {
  /** The largest number of values: enough for ten thousand offsets with all their members. */
  private static final int MAX_VALUES = 50_000;

  private final JsonParser parser;
  private final KnownFields known;
  private int values;

  /** The text of a number, as it was written. */
  public record Numeral(String text, boolean whole) {}

  /** An object or a list in a place where neither is allowed. */
  record Nested() {}

  private JsonTree(JsonParser parser, KnownFields known) {
    this.parser = parser;
    this.known = known;
  }

  /**
   * Returns the members of the object in {@code body[0, lengthBytes)}.
   *
   * @param known the names of the members; the first unknown name is refused
   */
  public static Map<String, @Nullable Object> readObject(
      byte[] body, int lengthBytes, KnownFields known) throws InvalidJsonException {
    int from = Json.afterByteOrderMark(body, lengthBytes);
    if (!Utf8.isValid(body, from, lengthBytes)) {
      throw InvalidJsonException.body("The body is not valid UTF-8.");
    }
    try (JsonParser parser = Json.parser(body, from, lengthBytes)) {
      JsonToken first = parser.nextToken();
      if (first == null) {
        return Map.of();
      }
      if (first != JsonToken.START_OBJECT) {
        throw InvalidJsonException.body("The body must be a JSON object.");
      }
      Map<String, @Nullable Object> members = new JsonTree(parser, known).fields();
      if (parser.nextToken() != null) {
        throw InvalidJsonException.body("Nothing may follow the JSON object.");
      }
      return members;
    } catch (JacksonException | IllegalStateException e) {
      throw new InvalidJsonException(Json.refusal(e));
    }
  }

  private Map<String, @Nullable Object> fields() throws InvalidJsonException {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      if (!known.has(name)) {
        throw known.unknown("", name);
      }
      if (fields.containsKey(name)) {
        throw InvalidJsonException.twice(name);
      }
      boolean list = parser.nextToken() == JsonToken.START_ARRAY;
      fields.put(name, list ? elements(name) : scalar());
    }
    return fields;
  }

  private List<@Nullable Object> elements(String list) throws InvalidJsonException {
    List<@Nullable Object> elements = new ArrayList<>();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      boolean object = parser.currentToken() == JsonToken.START_OBJECT;
      elements.add(object ? members(list, elements.size()) : scalar());
    }
    return elements;
  }

  /** Reads the members of an object in a list. The reader of the list checks their names. */
  private Map<String, @Nullable Object> members(String list, int index)
      throws InvalidJsonException {
    count();
    Map<String, @Nullable Object> members = new LinkedHashMap<>();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      if (members.containsKey(name)) {
        throw InvalidJsonException.twice(list + "[" + index + "]." + ServiceError.abbreviate(name));
      }
      parser.nextToken();
      members.put(name, scalar());
    }
    return members;
  }

  private @Nullable Object scalar() throws InvalidJsonException {
    count();
    return switch (parser.currentToken()) {
      case START_OBJECT, START_ARRAY -> {
        parser.skipChildren();
        yield new Nested();
      }
      case VALUE_STRING -> parser.getString();
      case VALUE_NUMBER_INT -> new Numeral(parser.getString(), true);
      case VALUE_NUMBER_FLOAT -> new Numeral(parser.getString(), false);
      case VALUE_TRUE -> true;
      case VALUE_FALSE -> false;
      default -> null;
    };
  }

  private void count() throws InvalidJsonException {
    if (++values > MAX_VALUES) {
      throw InvalidJsonException.body("The body has more than " + MAX_VALUES + " values.");
    }
  }
}
