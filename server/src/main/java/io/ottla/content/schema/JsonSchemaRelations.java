package io.ottla.content.schema;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/**
 * Derives facts about the values that JSON Schemas accept. Each answer errs in one direction only:
 * "true" is certain, and a set may be too large. Not thread-safe.
 */
final class JsonSchemaRelations {
  /** How many levels of required properties are searched for a difference. */
  private static final int MAX_DISCRIMINATOR_DEPTH = 2;

  /** A partition of all JSON values. */
  enum Kind {
    NULL,
    BOOLEAN,
    INTEGER,
    FRACTION,
    STRING,
    ARRAY,
    OBJECT
  }

  /** A reader's and a writer's schema. */
  record Pair(Subschema reader, Subschema writer) {}

  private final Budget budget;
  private final Map<Subschema, Set<Kind>> kinds = new HashMap<>();
  private final Map<Subschema, Set<String>> values = new HashMap<>();
  private final Set<Pair> equivalent = new HashSet<>();

  JsonSchemaRelations(Budget budget) {
    this.budget = budget;
  }

  /** Returns the kinds that the argument of {@code type} allows. */
  static Set<Kind> namedKinds(JsonNode type) {
    if (type.isMissingNode()) {
      return EnumSet.allOf(Kind.class);
    }
    Set<Kind> named = EnumSet.noneOf(Kind.class);
    if (type.isArray()) {
      type.forEach(name -> named.addAll(namedKinds(name)));
    } else if (type.stringValue().equals("number")) {
      Collections.addAll(named, Kind.INTEGER, Kind.FRACTION);
    } else {
      named.add(Kind.valueOf(type.stringValue().toUpperCase(Locale.ROOT)));
    }
    return named;
  }

  /** Returns the kinds of values that a schema may accept. */
  Set<Kind> kinds(Subschema schema) {
    Set<Kind> possible = schema == Subschema.NONE ? Set.of() : kinds.get(schema);
    if (possible == null) {
      possible = namedKinds(schema.get("type"));
      if (isEnumerated(schema)) {
        possible.retainAll(enumerated(schema).stream().map(JsonSchemaRelations::kindOf).toList());
      }
      budget.enter();
      for (Subschema conjunct : schema.conjuncts()) {
        possible.retainAll(kinds(conjunct));
      }
      budget.exit();
      kinds.put(schema, possible);
    }
    return possible;
  }

  static boolean isEnumerated(Subschema schema) {
    return schema.has("const") || schema.has("enum");
  }

  /** Returns the canonical texts of the values that an enumerated schema may accept. */
  Set<String> values(Subschema schema) {
    Set<String> texts =
        values.computeIfAbsent(
            schema, _ -> MeteredValidator.distinctItems(enumerated(schema), budget));
    budget.charge(texts.size());
    return texts;
  }

  /** Returns the schemas that all apply to the property of this name. */
  List<Subschema> propertySchemas(Subschema schema, String name) {
    budget.charge(1);
    List<Subschema> applying = new ArrayList<>();
    if (schema.get("properties").has(name)) {
      applying.add(schema.resolve(schema.get("properties").get(name)));
    }
    for (var entry : schema.get("patternProperties").properties()) {
      if (matches(schema, entry.getKey(), name)) {
        applying.add(schema.resolve(entry.getValue()));
      }
    }
    return applying.isEmpty() ? List.of(schema.child("additionalProperties")) : applying;
  }

  /** Returns whether a name matches one of a schema's patterns. */
  boolean matches(Subschema schema, String source, String name) {
    EcmaPattern pattern =
        schema
            .pattern(source)
            .orElseThrow(
                () -> new LimitExceededException("this pattern is not supported: " + source));
    budget.charge(1);
    return pattern.find(name, budget::chargeBytes);
  }

  /** Returns whether no value matches both schemas. */
  boolean areDisjoint(Subschema first, Subschema second) {
    return areDisjoint(first, second, MAX_DISCRIMINATOR_DEPTH);
  }

  private boolean areDisjoint(Subschema first, Subschema second, int depth) {
    budget.charge(1);
    List<Kind> common = kinds(first).stream().filter(kinds(second)::contains).toList();
    if (common.isEmpty()) {
      return true;
    }
    boolean searchesProperties = depth > 0 && common.equals(List.of(Kind.OBJECT));
    for (Subschema left : withConjuncts(first)) {
      for (Subschema right : withConjuncts(second)) {
        if (isEnumerated(left)
            && isEnumerated(right)
            && Collections.disjoint(values(left), values(right))) {
          return true;
        }
        if (searchesProperties && differInRequiredProperty(left, right, depth - 1)) {
          return true;
        }
      }
    }
    return false;
  }

  private boolean differInRequiredProperty(Subschema first, Subschema second, int depth) {
    return Stream.concat(first.get("required").valueStream(), second.get("required").valueStream())
        .map(JsonNode::stringValue)
        .anyMatch(name ->
            areDisjoint(
                propertySchemas(first, name).getFirst(),
                propertySchemas(second, name).getFirst(),
                depth));
  }

  private List<Subschema> withConjuncts(Subschema schema) {
    List<Subschema> all = new ArrayList<>(List.of(schema));
    for (int i = 0; i < all.size(); i++) {
      List<Subschema> conjuncts = all.get(i).conjuncts();
      budget.charge(1L + conjuncts.size());
      all.addAll(conjuncts);
    }
    return all;
  }

  /** Returns whether two schemas agree in some keywords, after following all references. */
  boolean agreeIn(Collection<String> keywords, Subschema reader, Subschema writer) {
    Deque<Pair> pending = new ArrayDeque<>();
    Set<Pair> visited = new HashSet<>();
    if (!pairArguments(keywords, reader, writer, pending)) {
      return false;
    }
    while (!pending.isEmpty()) {
      Pair pair = pending.remove();
      if (!equivalent.contains(pair) && visited.add(pair)) {
        Subschema left = pair.reader();
        Subschema right = pair.writer();
        if ((left == Subschema.NONE) != (right == Subschema.NONE)
            || !left.keywords().equals(right.keywords())
            || !pairArguments(left.keywords(), left, right, pending)) {
          return false;
        }
      }
    }
    equivalent.addAll(visited);
    return true;
  }

  /** Compares the data in the keywords' arguments, and adds their schemas to {@code pending}. */
  private boolean pairArguments(
      Collection<String> keywords, Subschema reader, Subschema writer, Deque<Pair> pending) {
    for (String keyword : keywords) {
      JsonNode left = reader.get(keyword);
      JsonNode right = writer.get(keyword);
      budget.charge(1 + MeteredValidator.entries(left));
      if (Subschema.DYNAMIC_REFERENCES.contains(keyword)
          || left.isArray() != right.isArray()
          || reader.has(keyword) != writer.has(keyword)) {
        return false;
      } else if (Subschema.APPLICATORS.contains(keyword)) {
        List<Subschema> lefts = reader.children(keyword);
        List<Subschema> rights = writer.children(keyword);
        if (lefts.size() != rights.size()) {
          return false;
        }
        IntStream.range(0, lefts.size())
            .forEach(i -> pending.add(new Pair(lefts.get(i), rights.get(i))));
      } else if (Subschema.NAMED_APPLICATORS.contains(keyword) && left.size() == right.size()) {
        for (var entry : left.properties()) {
          JsonNode other = right.get(entry.getKey());
          if (other == null
              || ((other.isArray() || entry.getValue().isArray())
                  && !other.equals(entry.getValue()))) {
            return false;
          }
          pending.add(new Pair(reader.resolve(entry.getValue()), writer.resolve(other)));
        }
      } else if (reader.has(keyword)
          && MeteredValidator.distinctItems(List.of(left, right), budget).size() > 1) {
        return false;
      }
    }
    return true;
  }

  private static List<JsonNode> enumerated(Subschema schema) {
    return schema.has("const")
        ? List.of(schema.get("const"))
        : schema.get("enum").valueStream().toList();
  }

  private static Kind kindOf(JsonNode value) {
    if (value.isNumber()) {
      return value.isIntegralNumber() ? Kind.INTEGER : Kind.FRACTION;
    }
    return Kind.valueOf(value.getNodeType().name());
  }
}
