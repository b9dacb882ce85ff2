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
 * Values that a schema allows, with those at its bounds, and values that it does not allow. The
 * lists are the same each time. Immutable.
 */
final class SchemaValues {
  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
  private static final int USUAL_NUMBER = 7;

  /** A text that no pattern and no format of the description allows. */
  private static final String WRONG_TEXT = "?? no such word ??";

  private final ApiDescription api;

  SchemaValues(ApiDescription api) {
    this.api = api;
  }

  /** Returns values that the schema allows; none if the description has no example of them. */
  List<JsonNode> allowed(JsonNode reference) {
    JsonNode schema = api.resolve(reference);
    List<JsonNode> values = new ArrayList<>();
    schema.path("enum").forEach(values::add);
    schema.path("examples").forEach(values::add);
    if (!values.isEmpty()) {
      return values;
    }
    Set<String> types = types(schema);
    if (types.isEmpty()) {
      values.addAll(
          List.of(JSON.numberNode(USUAL_NUMBER), JSON.stringNode("text"), JSON.nullNode()));
      values.add(JSON.objectNode().set("a", JSON.arrayNode().add(true)));
    }
    if (types.contains("boolean")) {
      values.addAll(List.of(JSON.booleanNode(true), JSON.booleanNode(false)));
    }
    if (types.contains("integer") || types.contains("number")) {
      List<String> bounds = Stream.of("minimum", "maximum").filter(schema::has).toList();
      bounds.forEach(bound -> values.add(schema.get(bound)));
      if (bounds.isEmpty()) {
        values.add(JSON.numberNode(USUAL_NUMBER));
      }
    }
    if (types.contains("string") && !schema.has("pattern")) {
      values.addAll(texts(schema));
    }
    if (types.contains("array")) {
      for (JsonNode item : allowed(schema.required("items"))) {
        values.add(JSON.arrayNode().add(item));
      }
    }
    if (types.contains("object")) {
      values.addAll(objects(schema));
    }
    return values;
  }

  private static List<JsonNode> texts(JsonNode schema) {
    if (schema.path("format").asString("").equals("uuid")) {
      return List.of(JSON.stringNode("cf092abb-8db2-408b-b857-3137efb4e2f2"));
    }
    if (schema.has("contentEncoding")) {
      return List.of(JSON.stringNode("AP/+"));
    }
    int longest = schema.path("maxLength").asInt(USUAL_NUMBER);
    return List.of(JSON.stringNode("n"), JSON.stringNode("ü".repeat(Math.min(longest, 249))));
  }

  /** Returns an object with the required members alone, and one for each other member. */
  private List<JsonNode> objects(JsonNode schema) {
    ObjectNode smallest = JSON.objectNode();
    for (JsonNode name : schema.path("required")) {
      List<JsonNode> member = allowed(schema.path("properties").path(name.asString()));
      smallest.set(name.asString(), member.isEmpty() ? JSON.stringNode("n") : member.getFirst());
    }
    List<JsonNode> objects = new ArrayList<>(List.of(smallest));
    schema
        .path("properties")
        .forEachEntry(
            (name, member) -> {
              if (!smallest.has(name)) {
                allowed(member).stream()
                    .limit(1)
                    .forEach(value -> objects.add(smallest.deepCopy().set(name, value)));
              }
            });
    if (schema.path("additionalProperties").isObject()) {
      for (JsonNode value : allowed(schema.get("additionalProperties"))) {
        objects.add(smallest.deepCopy().set("other", value));
      }
    }
    return objects;
  }

  /** Returns values that the schema does not allow. */
  List<JsonNode> forbidden(JsonNode reference) {
    JsonNode schema = api.resolve(reference);
    Set<String> types = types(schema);
    List<JsonNode> values = new ArrayList<>();
    if (types.isEmpty()) {
      return values;
    }
    forbidType(types, "boolean", JSON.booleanNode(true), values);
    forbidType(types, "string", JSON.stringNode("text"), values);
    forbidType(types, "array", JSON.arrayNode().add(1), values);
    forbidType(types, "object", JSON.objectNode().put("a", 1), values);
    if (!types.contains("number")) {
      values.add(JSON.numberNode(1.5));
      forbidType(types, "integer", JSON.numberNode(USUAL_NUMBER), values);
    }
    for (String text : forbiddenNumbers(schema, types)) {
      values.add(JSON.numberNode(new BigInteger(text)));
    }
    for (String text : forbiddenTexts(schema, types)) {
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

  private static void forbidType(
      Set<String> allowed, String type, JsonNode value, List<JsonNode> values) {
    if (!allowed.contains(type)) {
      values.add(value);
    }
  }

  /** Returns the whole numbers next to the bounds, and one with more digits than any has. */
  private static List<String> forbiddenNumbers(JsonNode schema, Set<String> types) {
    List<String> numbers = new ArrayList<>();
    if (types.contains("integer") || types.contains("number")) {
      if (schema.has("minimum")) {
        numbers.add(Long.toString(schema.get("minimum").asLong() - 1));
      }
      if (schema.has("maximum")) {
        numbers.add(Long.toString(schema.get("maximum").asLong() + 1));
      }
      numbers.add("9".repeat(40));
    }
    return numbers;
  }

  private static List<String> forbiddenTexts(JsonNode schema, Set<String> types) {
    List<String> texts = new ArrayList<>();
    if (types.contains("string")) {
      boolean anyText =
          !schema.has("enum")
              && !schema.has("pattern")
              && !schema.has("contentEncoding")
              && !schema.has("format");
      if (!anyText) {
        texts.add(WRONG_TEXT);
      }
      if (schema.has("maxLength")) {
        texts.add("n".repeat(schema.get("maxLength").asInt() + 1));
      }
      if (schema.path("minLength").asInt(0) > 0) {
        texts.add("");
      }
    }
    return texts;
  }

  private List<JsonNode> forbiddenObjects(JsonNode schema) {
    List<JsonNode> objects = new ArrayList<>();
    ObjectNode smallest = (ObjectNode) objects(schema).getFirst();
    for (JsonNode name : schema.path("required")) {
      objects.add(smallest.deepCopy().without(name.asString()));
    }
    schema
        .path("properties")
        .forEachEntry(
            (name, member) ->
                forbidden(member).stream()
                    .limit(1)
                    .forEach(value -> objects.add(smallest.deepCopy().set(name, value))));
    JsonNode others = schema.path("additionalProperties");
    if (others.isBoolean() && !others.asBoolean()) {
      objects.add(smallest.deepCopy().put("no_such_member", 1));
    } else if (others.isObject()) {
      forbidden(others).forEach(value -> objects.add(smallest.deepCopy().set("other", value)));
    }
    return objects;
  }

  /**
   * Returns texts that stand for no allowed value where every value is text, as in a query. Any
   * text is a string.
   */
  List<String> forbiddenTexts(JsonNode reference) {
    JsonNode schema = api.resolve(reference);
    Set<String> types = types(schema);
    List<String> texts = new ArrayList<>(forbiddenNumbers(schema, types));
    if (types.contains("string")) {
      texts.clear();
      texts.addAll(forbiddenTexts(schema, types));
    } else {
      texts.addAll(List.of("", "text", "1x", "[1]", "+", "NaN"));
    }
    return texts;
  }

  private static Set<String> types(JsonNode schema) {
    Set<String> types = new TreeSet<>();
    JsonNode type = schema.path("type");
    if (type instanceof ArrayNode several) {
      several.forEach(one -> types.add(one.asString()));
    } else if (!type.isMissingNode()) {
      types.add(type.asString());
    }
    return types;
  }
}
