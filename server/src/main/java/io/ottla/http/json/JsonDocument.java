package io.ottla.http.json;

import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/**
 * Writes records as the contract's JSON: a member per component, in the same order, with its name
 * in snake case. An empty {@code Optional} is null, unless its component says that it is left out.
 *
 * <p>So a renamed component is a renamed member; {@code DocumentsTest} compares the bytes. Events
 * are written by {@link JsonBuffer} instead, since they are many and hold JSON already.
 * Thread-safe.
 */
public final class JsonDocument {
  private static final JsonMapper MAPPER =
      JsonMapper.builder(Json.factory())
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .build();

  private JsonDocument() {}

  /** Returns a number for a document. If it is whole, it is written without a fraction. */
  public static Number number(double value) {
    return value == Math.rint(value) ? Long.valueOf((long) value) : (Number) value;
  }

  /** Returns the text of a document. */
  public static JsonBuffer write(Record document) {
    byte[] json = MAPPER.writeValueAsBytes(document);
    return new JsonBuffer(json.length + 1).raw(json, 0, json.length);
  }
}
