package io.ottla.content.schema;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/**
 * Normalizes the JSON of Avro schemas, and keeps their default values, which Avro exposes only
 * after a lossy conversion. Checks names, and limits the work of Avro's parser. Leaves other
 * malformed declarations for Avro's parser to report.
 *
 * <p>The normal form has full names, and the short form of primitive types. Unlike Avro's Parsing
 * Canonical Form it keeps all attributes, because defaults and logical types affect readers.
 *
 * <p>Thread-safe after the last call of {@link #add}.
 */
final class AvroDeclarations {
  /** Each type has a copy of its namespace, so a long one would multiply the schema's size. */
  private static final int MAX_NAME_CHARS = 255;

  /** Avro's set of aliases takes quadratic time if their hash codes collide. */
  private static final int MAX_ALIASES = 100;

  /**
   * Avro's parser recurses for each of these, so a stack overflow would depend on the JIT compiler.
   */
  private static final int MAX_FORWARD_NAMES = 200;

  private static final int MAX_PARSER_STEPS = 1_000_000;

  private static final Set<String> PRIMITIVES =
      Set.of("null", "boolean", "int", "long", "float", "double", "bytes", "string");

  /** The default values of each named type by field name. */
  private final Map<String, Map<String, JsonNode>> defaults = new HashMap<>();

  /** The names of the types that are used: from the full name to the name as written. */
  private final Map<String, String> usedNames = new LinkedHashMap<>();

  /** The full names of the types that declare each alias. */
  private final Map<String, Set<String>> typesByAlias = new HashMap<>();

  /** For each record, the name of the field that declares each alias. */
  private final Map<String, Map<String, String>> fieldsByAlias = new HashMap<>();

  /** The names that are used before the end of their declarations. */
  private final Set<String> forwardNames = new HashSet<>();

  /** Avro's parser visits everything that a named type can reach, once for each named type. */
  private final Budget parserBudget = new Budget("the schema", MAX_PARSER_STEPS, 0);

  /** For each named type, an upper bound on the types and attributes that it can reach. */
  private final Map<String, Long> reachableCounts = new HashMap<>();

  /** The number of types and attributes so far. */
  private long declaredCount;

  /** The sum of {@link #reachableCounts} over all uses of names so far. */
  private long referencedCount;

  /** Adds a schema's declarations, and returns its normal form. Modifies the argument. */
  JsonNode add(JsonNode schema) {
    return normalize(schema, "");
  }

  void checkNamesAreDefined() throws InvalidSchemaException {
    for (var name : usedNames.entrySet()) {
      if (!defaults.containsKey(name.getKey()) && !defaults.containsKey(name.getValue())) {
        throw new InvalidSchemaException(
            "the type " + name.getKey() + " is not defined in the schema or its references");
      }
    }
  }

  @Nullable JsonNode defaultValue(Schema record, Schema.Field field) {
    return defaults.getOrDefault(record.getFullName(), Map.of()).get(field.name());
  }

  Set<String> typesWithAlias(String fullName) {
    return typesByAlias.getOrDefault(fullName, Set.of());
  }

  /** Returns the name that a reader with these declarations gives to a writer's type. */
  String renamed(Schema type) {
    Set<String> names = typesWithAlias(type.getFullName());
    return names.isEmpty() ? type.getFullName() : names.iterator().next();
  }

  /** Returns the name that a reader with these declarations gives to a writer's field. */
  String renamed(Schema record, Schema.Field field) {
    return fieldsByAlias
        .getOrDefault(renamed(record), Map.of())
        .getOrDefault(field.name(), field.name());
  }

  private JsonNode normalize(JsonNode type, String namespace) {
    declaredCount++;
    if (type.isString() && !PRIMITIVES.contains(type.stringValue())) {
      String name = fullName(type.stringValue(), namespace);
      recordUse(name, type.stringValue());
      return StringNode.valueOf(name);
    }
    if (type instanceof ArrayNode union) {
      for (int i = 0; i < union.size(); i++) {
        union.set(i, normalize(union.get(i), namespace));
      }
    } else if (type instanceof ObjectNode object) {
      switch (text(object.path("type"), "")) {
        case "record", "error", "enum", "fixed" -> normalizeNamed(object, namespace);
        case "array" -> normalizeCollection(object, "items", namespace);
        case "map" -> normalizeCollection(object, "values", namespace);
        default -> {
          return object.size() == 1 ? object.path("type") : object;
        }
      }
    }
    return type;
  }

  private void recordUse(String fullName, String writtenName) {
    usedNames.put(fullName, writtenName);
    Long reachable = reachableCounts.getOrDefault(fullName, reachableCounts.get(writtenName));
    if (reachable != null) {
      referencedCount += reachable;
    } else if (forwardNames.add(fullName) && forwardNames.size() > MAX_FORWARD_NAMES) {
      throw new LimitExceededException(
          "more than "
              + MAX_FORWARD_NAMES
              + " types are used before the end of their declarations");
    }
  }

  private void normalizeCollection(ObjectNode type, String contents, String namespace) {
    for (var attribute : type.properties()) {
      if (!attribute.getKey().equals(contents)) {
        declaredCount += countNodes(attribute.getValue());
      }
    }
    normalizeAttribute(type, contents, namespace);
  }

  private static long countNodes(JsonNode node) {
    long count = 1;
    for (JsonNode child : node) {
      count += countNodes(child);
    }
    return count;
  }

  private void normalizeNamed(ObjectNode type, String enclosingNamespace) {
    long countBefore = declaredCount + referencedCount;
    String name =
        fullName(text(type.path("name"), ""), text(type.path("namespace"), enclosingNamespace));
    String namespace = name.substring(0, Math.max(0, name.lastIndexOf('.')));
    checkFullName(name);
    type.path("symbols").forEach(symbol -> checkName(text(symbol, "")));
    type.put("name", name).remove("namespace");
    normalizeAliases(type, namespace);
    for (JsonNode alias : type.path("aliases")) {
      typesByAlias.computeIfAbsent(alias.stringValue(), _ -> new HashSet<>()).add(name);
    }
    Map<String, JsonNode> fieldDefaults = defaults.computeIfAbsent(name, _ -> new HashMap<>());
    for (JsonNode element : type.path("fields")) {
      if (element instanceof ObjectNode field) {
        String fieldName = fullName(text(field.path("name"), ""), "");
        checkName(text(field.path("name"), ""));
        normalizeAttribute(field, "type", namespace);
        normalizeAliases(field, "");
        for (JsonNode alias : field.path("aliases")) {
          fieldsByAlias
              .computeIfAbsent(name, _ -> new HashMap<>())
              .put(alias.stringValue(), fieldName);
        }
        if (text(field.path("order"), "").equals("ascending")) {
          field.remove("order");
        }
        if (field.has("default")) {
          fieldDefaults.put(fieldName, field.get("default"));
        }
      }
    }
    long reachable = Math.min(declaredCount, declaredCount + referencedCount - countBefore);
    reachableCounts.merge(name, reachable, Math::max);
    parserBudget.charge(reachable);
  }

  /** Allows hyphens in the namespace, which older versions of Avro did not check. */
  private static void checkFullName(String fullName) {
    String[] parts = fullName.split("\\.", -1);
    for (int i = 0; i < parts.length; i++) {
      checkName(i < parts.length - 1 ? parts[i].replace('-', '_') : parts[i]);
    }
  }

  private static void checkName(String name) {
    if (!NameValidator.UTF_VALIDATOR.validate(name).isOK()) {
      throw new IllegalArgumentException(
          name.isEmpty() ? "a name is missing" : "\"" + name + "\" is not a valid name");
    }
  }

  private void normalizeAttribute(ObjectNode owner, String attribute, String namespace) {
    if (owner.has(attribute)) {
      owner.set(attribute, normalize(owner.get(attribute), namespace));
    }
  }

  private static void normalizeAliases(ObjectNode owner, String namespace) {
    Set<String> aliases = new TreeSet<>();
    owner.path("aliases").forEach(alias -> aliases.add(fullName(text(alias, ""), namespace)));
    if (aliases.size() > MAX_ALIASES) {
      throw new LimitExceededException("a type or field has more than " + MAX_ALIASES + " aliases");
    }
    owner.remove("aliases");
    if (!aliases.isEmpty()) {
      aliases.forEach(owner.putArray("aliases")::add);
    }
  }

  private static String fullName(String name, String namespace) {
    String full = namespace.isEmpty() || name.contains(".") ? name : namespace + "." + name;
    if (full.length() > MAX_NAME_CHARS) {
      throw new LimitExceededException("a name exceeds " + MAX_NAME_CHARS + " characters: " + full);
    }
    return full.startsWith(".") ? full.substring(1) : full;
  }

  private static String text(JsonNode node, String fallback) {
    return node.isString() ? node.stringValue() : fallback;
  }
}
