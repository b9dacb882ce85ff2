package io.ottla.content.schema;

import static java.util.Objects.requireNonNull;

import com.networknt.schema.Schema;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.BooleanNode;
import tools.jackson.databind.node.MissingNode;

/**
 * One schema within a JSON Schema document, as the validator compiled it: with only the keywords
 * that have an effect in its draft, and with its {@code $ref} resolved. Compatibility checks use
 * this view, so that they cannot interpret a schema differently from the validator.
 *
 * <p>Compared by identity. Immutable once its {@link JsonSchemaCompiler} has returned.
 */
final class Subschema {
  /** Accepts every value. */
  static final Subschema ANY = new Subschema(BooleanNode.TRUE, null, null);

  /** Accepts no value. */
  static final Subschema NONE = new Subschema(BooleanNode.FALSE, null, null);

  /** References whose target depends on the path by which they are reached. */
  static final Set<String> DYNAMIC_REFERENCES = Set.of("$dynamicRef", "$recursiveRef");

  /** The keywords whose argument is a schema or an array of schemas. */
  static final Set<String> APPLICATORS =
      Set.of(
          "$ref",
          "additionalItems",
          "additionalProperties",
          "allOf",
          "anyOf",
          "contains",
          "else",
          "if",
          "items",
          "not",
          "oneOf",
          "prefixItems",
          "propertyNames",
          "then",
          "unevaluatedItems",
          "unevaluatedProperties");

  /** The keywords whose argument maps names to schemas, or to arrays of required names. */
  static final Set<String> NAMED_APPLICATORS =
      Set.of(
          "dependencies",
          "dependentRequired",
          "dependentSchemas",
          "patternProperties",
          "properties");

  /** The keywords whose argument is plain data. */
  static final Set<String> ASSERTIONS =
      Set.of(
          "const",
          "enum",
          "exclusiveMaximum",
          "exclusiveMinimum",
          "maxContains",
          "maxItems",
          "maxLength",
          "maxProperties",
          "maximum",
          "minContains",
          "minItems",
          "minLength",
          "minProperties",
          "minimum",
          "multipleOf",
          "pattern",
          "required",
          "type",
          "uniqueItems");

  private final JsonNode node;
  private final @Nullable Schema validator;
  private final @Nullable JsonSchemaCompiler compiler;
  private final Map<String, JsonNode> arguments = new LinkedHashMap<>();

  Subschema(JsonNode node, @Nullable Schema validator, @Nullable JsonSchemaCompiler compiler) {
    this.node = node;
    this.validator = validator;
    this.compiler = compiler;
  }

  JsonNode node() {
    return node;
  }

  Schema validator() {
    return requireNonNull(validator);
  }

  /** Returns the location for messages, such as {@code #/properties/id}. */
  String location() {
    return validator == null
        ? "#"
        : JsonSchemaCompiler.withoutBase(validator.getSchemaLocation().toString());
  }

  /** Sets a keyword's argument. That of {@code $ref} is the node of its target. */
  void put(String keyword, JsonNode argument) {
    arguments.put(keyword, argument);
  }

  Set<String> keywords() {
    return arguments.keySet();
  }

  boolean has(String keyword) {
    return arguments.containsKey(keyword);
  }

  /** Returns a keyword's argument, or a missing node. */
  JsonNode get(String keyword) {
    return arguments.getOrDefault(keyword, MissingNode.getInstance());
  }

  /** Returns the schema for a node within an argument. A missing node accepts every value. */
  Subschema resolve(JsonNode child) {
    return compiler == null ? ANY : compiler.subschema(child);
  }

  /** Returns the schema that is a keyword's argument. */
  Subschema child(String keyword) {
    return resolve(get(keyword));
  }

  /** Returns the schemas in a keyword's argument. */
  List<Subschema> children(String keyword) {
    JsonNode argument = get(keyword);
    return argument.isArray() || argument.isMissingNode() || NAMED_APPLICATORS.contains(keyword)
        ? argument.valueStream().map(this::resolve).toList()
        : List.of(resolve(argument));
  }

  /** Returns the other schemas that each value of this one matches. */
  List<Subschema> conjuncts() {
    return Stream.concat(children("$ref").stream(), children("allOf").stream()).toList();
  }

  /** Returns one of this schema's patterns, or empty if it is not supported. */
  Optional<EcmaPattern> pattern(String source) {
    return requireNonNull(compiler).pattern(source);
  }
}
