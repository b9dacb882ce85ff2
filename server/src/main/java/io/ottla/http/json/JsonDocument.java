package io.ottla.http.json;

import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/**
 * Serializes records as API responses, with one snake_case field per component, in declaration
 * order. An empty {@code Optional} is written as null unless the component is annotated to be
 * omitted.
 *
 * <p>Renaming a component therefore changes the public API; {@code ResponseJsonTest} checks the
 * exact output. Events are written with {@link JsonBuffer} instead, because they are numerous and
 * already contain JSON. Thread-safe.
 */
public final class JsonDocument {
  private static final JsonMapper MAPPER =
      JsonMapper.builder(Json.newFactory())
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .build();

  private JsonDocument() {}

  /** Boxes a value so that it is serialized without a fraction if it is integral. */
  public static Number number(double value) {
    return value == Math.rint(value) ? Long.valueOf((long) value) : (Number) value;
  }

  /** Serializes a record into a new buffer. */
  public static JsonBuffer write(Record document) {
    byte[] json = MAPPER.writeValueAsBytes(document);
    return new JsonBuffer(json.length + 1).raw(json, 0, json.length);
  }
}
