package io.ottla.testkit.openapi;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Generates valid values, including boundary values, and invalid values for a JSON schema.
 * Deterministic and immutable.
 */
final class SchemaValues {
  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
  private static final int DEFAULT_NUMBER = 7;

  /** A string that matches no pattern or format in the API description. */
  private static final String INVALID_STRING = "?? no such word ??";

  private final ApiDescription api;

  SchemaValues(ApiDescription api) {
    this.api = api;
  }

  /** Returns valid values. Empty if none can be generated and the schema has no examples. */
  List<JsonNode> allowed(JsonNode reference) {
    JsonNode schema = api.resolve(reference);
    List<JsonNode> values = new ArrayList<>();
    ApiDescription.knownValues(schema).forEach(values::add);
    schema.path("examples").forEach(values::add);
    if (!schema.has("type")) {
      for (String keyword : List.of("anyOf", "oneOf")) {
        schema.path(keyword).forEach(alternative -> values.addAll(allowed(alternative)));
      }
    }
    if (!values.isEmpty()) {
      return values;
    }
    Set<String> types = types(schema);
    if (types.isEmpty()) {
      values.addAll(
          List.of(JSON.numberNode(DEFAULT_NUMBER), JSON.stringNode("text"), JSON.nullNode()));
      values.add(JSON.objectNode().set("a", JSON.arrayNode().add(true)));
    }
    if (types.contains("boolean")) {
      values.addAll(List.of(JSON.booleanNode(true), JSON.booleanNode(false)));
    }
    if (types.contains("integer") || types.contains("number")) {
      List<String> bounds = Stream.of("minimum", "maximum").filter(schema::has).toList();
      bounds.forEach(bound -> values.add(schema.get(bound)));
      if (bounds.isEmpty()) {
        values.add(JSON.numberNode(DEFAULT_NUMBER));
      }
    }
    if (types.contains("string") && !schema.has("pattern")) {
      values.addAll(allowedStrings(schema));
    }
    if (types.contains("array")) {
      for (JsonNode item : allowed(schema.required("items"))) {
        values.add(JSON.arrayNode().add(item));
      }
    }
    if (types.contains("object")) {
      values.addAll(allowedObjects(schema));
    }
    return values;
  }

  private static List<JsonNode> allowedStrings(JsonNode schema) {
    if (schema.path("format").asString("").equals("uuid")) {
      return List.of(JSON.stringNode("cf092abb-8db2-408b-b857-3137efb4e2f2"));
    }
    if (schema.has("contentEncoding")) {
      return List.of(JSON.stringNode("AP/+"));
    }
    int maxLength = schema.path("maxLength").asInt(DEFAULT_NUMBER);
    return List.of(JSON.stringNode("n"), JSON.stringNode("ü".repeat(Math.min(maxLength, 249))));
  }

  /**
   * Returns a minimal object with only the required properties, plus one variant per optional
   * property.
   */
  private List<JsonNode> allowedObjects(JsonNode schema) {
    ObjectNode minimal = JSON.objectNode();
    for (JsonNode name : schema.path("required")) {
      List<JsonNode> member = allowed(schema.path("properties").path(name.asString()));
      minimal.set(name.asString(), member.isEmpty() ? JSON.stringNode("n") : member.getFirst());
    }
    List<JsonNode> objects = new ArrayList<>(List.of(minimal));
    schema
        .path("properties")
        .forEachEntry((name, member) -> {
          if (!minimal.has(name)) {
            allowed(member).stream()
                .limit(1)
                .forEach(value -> objects.add(minimal.deepCopy().set(name, value)));
          }
        });
    if (schema.path("additionalProperties").isObject()) {
      for (JsonNode value : allowed(schema.get("additionalProperties"))) {
        objects.add(minimal.deepCopy().set("other", value));
      }
    }
    return objects;
  }

  /** Returns values that violate the schema. */
  List<JsonNode> forbidden(JsonNode reference) {
    JsonNode schema = api.resolve(reference);
    Set<String> types = types(schema);
    List<JsonNode> values = new ArrayList<>();
    if (types.isEmpty()) {
      return values;
    }
    addIfTypeForbidden(types, "boolean", JSON.booleanNode(true), values);
    addIfTypeForbidden(types, "string", JSON.stringNode("text"), values);
    addIfTypeForbidden(types, "array", JSON.arrayNode().add(1), values);
    addIfTypeForbidden(types, "object", JSON.objectNode().put("a", 1), values);
    if (!types.contains("number")) {
      values.add(JSON.numberNode(1.5));
      addIfTypeForbidden(types, "integer", JSON.numberNode(DEFAULT_NUMBER), values);
    }
    for (String text : forbiddenNumbers(schema, types)) {
      values.add(JSON.numberNode(new BigInteger(text)));
    }
    for (String text : forbiddenStrings(schema, types)) {
      values.add(JSON.stringNode(text));
    }
    if (types.contains("array")) {
      for (JsonNode item : forbidden(schema.required("items"))) {
        values.add(JSON.arrayNode().add(item));
      }
    }
    if (types.contains("object")) {
      values.addAll(forbiddenObjects(schema));
    }
    return values;
  }

  private static void addIfTypeForbidden(
      Set<String> allowed, String type, JsonNode value, List<JsonNode> values) {
    if (!allowed.contains(type)) {
      values.add(value);
    }
  }

  /** Returns the integers just outside the bounds, and one that overflows every integer type. */
  private static List<String> forbiddenNumbers(JsonNode schema, Set<String> types) {
    List<String> numbers = new ArrayList<>();
    if (types.contains("integer") || types.contains("number")) {
      if (schema.has("minimum")) {
        numbers.add(Long.toString(schema.get("minimum").asLong() - 1));
      }
      if (schema.has("maximum")) {
        numbers.add(Long.toString(schema.get("maximum").asLong() + 1));
      }
      // Where a string is allowed too, a number may be used as text.
      if (!types.containsAll(Set.of("string", "number"))) {
        numbers.add("9".repeat(40));
      }
    }
    return numbers;
  }

  private static List<String> forbiddenStrings(JsonNode schema, Set<String> types) {
    List<String> strings = new ArrayList<>();
    if (types.contains("string")) {
      boolean unconstrained =
          ApiDescription.knownValues(schema).isEmpty()
              && !schema.has("pattern")
              && !schema.has("contentEncoding")
              && !schema.has("format");
      if (!unconstrained) {
        strings.add(INVALID_STRING);
      }
      if (schema.has("maxLength")) {
        strings.add("n".repeat(schema.get("maxLength").asInt() + 1));
      }
      if (schema.path("minLength").asInt(0) > 0) {
        strings.add("");
      }
    }
    return strings;
  }

  private List<JsonNode> forbiddenObjects(JsonNode schema) {
    List<JsonNode> objects = new ArrayList<>();
    ObjectNode minimal = (ObjectNode) allowedObjects(schema).getFirst();
    for (JsonNode name : schema.path("required")) {
      objects.add(minimal.deepCopy().without(name.asString()));
    }
    schema
        .path("properties")
        .forEachEntry((name, member) ->
            forbidden(member).stream()
                .limit(1)
                .forEach(value -> objects.add(minimal.deepCopy().set(name, value))));
    JsonNode additionalProperties = schema.path("additionalProperties");
    if (additionalProperties.isBoolean() && !additionalProperties.asBoolean()) {
      objects.add(minimal.deepCopy().put("no_such_member", 1));
    } else if (additionalProperties.isObject()) {
      forbidden(additionalProperties)
          .forEach(value -> objects.add(minimal.deepCopy().set("other", value)));
    }
    return objects;
  }

  /**
   * Returns invalid values for locations where all values are text, such as a query string. A
   * string schema cannot have a type mismatch there, so only its constraints are violated.
   */
  List<String> forbiddenStrings(JsonNode reference) {
    JsonNode schema = api.resolve(reference);
    Set<String> types = types(schema);
    List<String> strings = new ArrayList<>(forbiddenNumbers(schema, types));
    if (types.contains("string")) {
      strings.clear();
      strings.addAll(forbiddenStrings(schema, types));
    } else {
      strings.addAll(List.of("", "text", "1x", "[1]", "+", "NaN"));
    }
    return strings;
  }

  /** Returns the declared types, and those that the document hides from generators. */
  private static Set<String> types(JsonNode schema) {
    Set<String> types = new TreeSet<>();
    schema.path("x-also-accepts").forEach(type -> types.add(type.asString()));
    JsonNode type = schema.path("type");
    if (type instanceof ArrayNode typeArray) {
      typeArray.forEach(element -> types.add(element.asString()));
    } else if (!type.isMissingNode()) {
      types.add(type.asString());
    }
    return types;
  }
}
