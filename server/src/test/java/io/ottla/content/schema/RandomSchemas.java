package io.ottla.content.schema;

import java.util.Random;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Generates schemas and values from small alphabets, so that many pairs of them are related. */
final class RandomSchemas {
  private final Random random;

  RandomSchemas(long seed) {
    this.random = new Random(seed);
  }

  String jsonDocument() {
    String draft = pick("draft-04", "draft-07", "draft-07", "draft/2019-09", "draft/2020-12");
    String address =
        draft.contains("/")
            ? "https://json-schema.org/" + draft + "/schema"
            : "http://json-schema.org/" + draft + "/schema#";
    return "{'$schema':'"
        + address
        + "','definitions':{'d':"
        + jsonSchema(1)
        + "},"
        + list(1, 2, () -> keyword(2))
        + "}";
  }

  String jsonValue(int depth) {
    return switch (depth == 0 ? 0 : random.nextInt(4)) {
      case 0 ->
          pick(
              "null", "true", "-1", "0", "1", "1.5", "2", "3", "''", "'a'", "'b'", "'ab'", "'abc'");
      case 1 -> "[" + list(0, 3, () -> jsonValue(random.nextInt(depth))) + "]";
      default ->
          "{"
              + subset(
                  ",", name -> name + ":" + jsonValue(random.nextInt(depth)), "'a'", "'b'", "'ab'")
              + "}";
    };
  }

  private String jsonSchema(int depth) {
    return random.nextInt(5) == 0
        ? pick("false", "{}")
        : "{" + list(1, 2, () -> keyword(depth)) + "}";
  }

  private String keyword(int depth) {
    Supplier<String> child = () -> jsonSchema(random.nextInt(depth));
    return switch (random.nextInt(depth == 0 ? 9 : 22)) {
      case 0, 1 ->
          "'type':"
              + pick(
                  "'integer'", "'number'", "'string'", "'object'", "'array'", "['null','string']");
      case 2 -> pick("'const':" + jsonValue(0), "'enum':[" + list(1, 2, () -> jsonValue(0)) + "]");
      case 3 ->
          pick(
                  "'minimum':",
                  "'maximum':",
                  "'exclusiveMinimum':",
                  "'exclusiveMaximum':",
                  "'multipleOf':")
              + pick("1", "2");
      case 4 ->
          pick("'min", "'max")
              + pick("Length':", "Items':", "Properties':", "Contains':")
              + pick("0", "1", "2");
      case 5 ->
          pick(
              "'pattern':'a'",
              "'pattern':'b'",
              "'uniqueItems':true",
              "'minimum':1,'exclusiveMinimum':true");
      case 6 -> "'required':" + pick("['a']", "['b']", "['a','b']");
      case 7 -> "'$ref':" + pick("'#'", "'#/definitions/d'");
      case 8 ->
          pick(
              "'additionalProperties':false",
              "'dependencies':{'a':['b']}",
              "'dependentRequired':{'a':['b']}");
      case 9, 10, 11 ->
          "'properties':{" + subset(",", name -> name + ":" + child.get(), "'a'", "'b'") + "}";
      case 12, 13 ->
          pick("'patternProperties'", "'patternProperties'", "'dependencies'", "'dependentSchemas'")
              + pick(":{'a':", ":{'b':")
              + child.get()
              + "}";
      case 14, 15 -> pick("'additionalProperties':", "'items':", "'not':") + child.get();
      case 16 ->
          pick("'propertyNames':", "'contains':", "'unevaluatedProperties':", "'unevaluatedItems':")
              + child.get();
      case 17 ->
          pick("'items':[", "'prefixItems':[")
              + list(1, 2, child)
              + pick("],'additionalItems':", "],'items':")
              + child.get();
      case 18 -> "'if':" + child.get() + pick(",'then':", ",'else':") + child.get();
      default -> pick("'allOf':[", "'anyOf':[", "'oneOf':[") + list(1, 3, child) + "]";
    };
  }

  String avroType(int depth) {
    return switch (random.nextInt(depth == 0 ? 4 : 9)) {
      case 0, 1 ->
          pick(
              "'null'",
              "'boolean'",
              "'int'",
              "'long'",
              "'float'",
              "'double'",
              "'string'",
              "'bytes'");
      case 2 ->
          "{'type':'enum','name':"
              + pick("'E'", "'E'", "'n.E'")
              + ",'symbols':"
              + pick("['A']", "['B','A']")
              + pick("}", ",'default':'A'}");
      case 3 -> "{'type':'fixed','name':'F','size':" + pick("1}", "2}");
      case 4 ->
          pick("{'type':'array','items':", "{'type':'map','values':") + avroType(depth - 1) + "}";
      case 5 -> "[" + list(1, 3, () -> avroType(depth - 1)) + "]";
      default ->
          "{'type':'record','name':"
              + pick("'R'", "'R'", "'R'", "'n.R'", "'m.R'", "'S'", "'S','aliases':['R']")
              + ",'fields':["
              + subset(
                  ",", name -> avroField(name, depth), "'a'", pick("'b'", "'c','aliases':['b']"))
              + "]}";
    };
  }

  private String avroField(String name, int depth) {
    return "{'name':"
        + name
        + ",'type':"
        + pick(avroType(depth - 1), avroType(0), "'int','default':1", "['null','R'],'default':null")
        + "}";
  }

  String protobufFile() {
    boolean isProto3 = random.nextBoolean();
    Function<String, String> field =
        number ->
            pick(
                    "int32",
                    "int64",
                    "uint32",
                    "uint64",
                    "sint32",
                    "sint64",
                    "fixed32",
                    "sfixed32",
                    "bool",
                    "string",
                    "bytes",
                    "E",
                    "N")
                + " f"
                + number
                + " = "
                + number
                + ";";
    Function<String, String> labeled =
        number -> pick("optional ", "repeated ", isProto3 ? "" : "required ") + field.apply(number);
    String fields =
        random.nextInt(4) == 0
            ? "oneof o {" + field.apply("1") + field.apply("2") + "}"
            : subset("", labeled, "1", "2");
    return (isProto3 ? "syntax = 'proto3';" : "")
        + "message M {"
        + fields
        + "}"
        + "message N { optional "
        + pick("int32", "int64")
        + " f1 = 1; } enum E { A = 0; "
        + pick("}", "B = 1; }");
  }

  private String list(int min, int max, Supplier<String> item) {
    return Stream.generate(item)
        .limit(random.nextInt(min, max + 1))
        .collect(Collectors.joining(","));
  }

  private String subset(String separator, Function<String, String> item, String... names) {
    return Stream.of(names)
        .filter(_ -> random.nextInt(3) > 0)
        .map(item)
        .collect(Collectors.joining(separator));
  }

  private String pick(String... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
