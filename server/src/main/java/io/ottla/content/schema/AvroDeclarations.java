package io.ottla.content.schema;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.node.StringNode;

/**
 * Normalizes the JSON of Avro schemas, and keeps their default values, which Avro exposes only
 * after a lossy conversion. Leaves malformed declarations for Avro's parser to report.
 *
 * <p>The normal form has full names, and the short form of primitive types. Unlike Avro's Parsing
 * Canonical Form it keeps all attributes, because defaults and logical types affect readers.
 *
 * <p>Thread-safe after the last call of {@link #add}.
 */
final class AvroDeclarations {
  /** Each type has a copy of its namespace, so a long one would multiply the schema's size. */
  private static final int MAX_NAME_CHARS = 255;

  private static final Set<String> PRIMITIVES =
      Set.of("null", "boolean", "int", "long", "float", "double", "bytes", "string");

  /** The default values of each named type by field name. */
  private final Map<String, Map<String, JsonNode>> defaults = new HashMap<>();

  /** The names of the types that are used: from the full name to the name as written. */
  private final Map<String, String> usedNames = new LinkedHashMap<>();

  /** The full names of the types that declare each alias. */
  private final Map<String, Set<String>> typesByAlias = new HashMap<>();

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

  private JsonNode normalize(JsonNode type, String namespace) {
    if (type.isString() && !PRIMITIVES.contains(type.stringValue())) {
      String name = fullName(type.stringValue(), namespace);
      usedNames.put(name, type.stringValue());
      return StringNode.valueOf(name);
    }
    if (type instanceof ArrayNode union) {
      for (int i = 0; i < union.size(); i++) {
        union.set(i, normalize(union.get(i), namespace));
      }
    } else if (type instanceof ObjectNode object) {
      switch (text(object.path("type"), "")) {
        case "record", "error", "enum", "fixed" -> normalizeNamed(object, namespace);
        case "array" -> normalizeAttribute(object, "items", namespace);
        case "map" -> normalizeAttribute(object, "values", namespace);
        default -> {
          return object.size() == 1 ? object.path("type") : object;
        }
      }
    }
    return type;
  }

  private void normalizeNamed(ObjectNode type, String enclosingNamespace) {
    String name =
        fullName(text(type.path("name"), ""), text(type.path("namespace"), enclosingNamespace));
    String namespace = name.substring(0, Math.max(0, name.lastIndexOf('.')));
    type.put("name", name).remove("namespace");
    normalizeAliases(type, namespace);
    for (JsonNode alias : type.path("aliases")) {
      typesByAlias.computeIfAbsent(alias.stringValue(), _ -> new HashSet<>()).add(name);
    }
    Map<String, JsonNode> fieldDefaults = defaults.computeIfAbsent(name, _ -> new HashMap<>());
    for (JsonNode element : type.path("fields")) {
      if (element instanceof ObjectNode field) {
        String fieldName = fullName(text(field.path("name"), ""), "");
        normalizeAttribute(field, "type", namespace);
        normalizeAliases(field, "");
        if (text(field.path("order"), "").equals("ascending")) {
          field.remove("order");
        }
        if (field.has("default")) {
          fieldDefaults.put(fieldName, field.get("default"));
        }
      }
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
