package io.ottla.content.schema;

import io.ottla.content.schema.JsonSchemaRelations.Kind;
import io.ottla.content.schema.JsonSchemaRelations.Pair;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.BooleanNode;

/**
 * Tries to prove that a reader's JSON Schema accepts every value that a writer's accepts. Each
 * instance makes one comparison.
 *
 * <p><b>Invariant:</b> a result of "compatible" has no counterexample. The proof shows that each of
 * the reader's keywords follows from the writer's schema. Where no rule applies, the result is
 * "incompatible", even if the inclusion holds.
 *
 * <p>A pair of schemas is assumed to be compatible while it is being compared. This is an induction
 * over the value's depth, since {@link JsonSchemaCompiler} rejects cycles that stay at one value.
 * If the pair fails, everything that was concluded in the meantime is discarded.
 */
final class JsonSchemaCompatibility {
  private static final List<String> CONDITIONAL = List.of("if", "then", "else");
  private static final List<String> CONTAINS = List.of("contains", "minContains", "maxContains");

  private final Budget budget;
  private final JsonSchemaRelations relations;
  private final SequencedSet<Pair> accepted = new LinkedHashSet<>();
  private final Map<Pair, Mismatch> rejected = new HashMap<>();

  /** The innermost cause of the most recent failure. */
  private @Nullable Mismatch mismatch;

  /** The reason is built on demand, because most failures only rule out one branch. */
  private record Mismatch(Subschema reader, Supplier<String> reason) {}

  JsonSchemaCompatibility(Budget budget) {
    this.budget = budget;
    this.relations = new JsonSchemaRelations(budget);
  }

  /** Returns the first incompatibility, if there is one. */
  List<String> check(Subschema reader, Subschema writer) {
    boolean differOnlyInAnnotations =
        reader != Subschema.NONE
            && reader.keywords().equals(writer.keywords())
            && relations.agreeIn(reader.keywords(), reader, writer);
    if (differOnlyInAnnotations || includes(reader, writer)) {
      return List.of();
    }
    return List.of(
        mismatch == null
            ? "#: the reader accepts no value"
            : mismatch.reader().location() + ": " + mismatch.reason().get());
  }

  private boolean includes(Subschema reader, Subschema writer) {
    budget.charge(1);
    var pair = new Pair(reader, writer);
    mismatch = rejected.get(pair);
    if (relations.kinds(writer).isEmpty() || accepted.contains(pair)) {
      return true;
    }
    if (reader == Subschema.NONE || mismatch != null) {
      return false;
    }
    int acceptedBefore = accepted.size();
    accepted.add(pair);
    for (String keyword : reader.keywords()) {
      if (!follows(keyword, reader, writer)) {
        while (accepted.size() > acceptedBefore) {
          accepted.removeLast();
        }
        if (mismatch == null) {
          mismatch = new Mismatch(reader, () -> describe(keyword, reader));
        }
        rejected.put(pair, mismatch);
        return false;
      }
    }
    mismatch = null;
    return true;
  }

  private static String describe(String keyword, Subschema reader) {
    String argument =
        Subschema.ASSERTIONS.contains(keyword)
            ? ": " + JsonTrees.canonical(reader.get(keyword))
            : "";
    return "the writer may allow values that violate the reader's \"" + keyword + "\"" + argument;
  }

  /** Returns whether each of the writer's values satisfies one of the reader's keywords. */
  private boolean follows(String keyword, Subschema reader, Subschema writer) {
    budget.charge(1L + reader.get(keyword).size() + writer.get(keyword).size());
    budget.enter();
    mismatch = null;
    boolean follows =
        Collections.disjoint(constrainedKinds(keyword), relations.kinds(writer))
            || followsDirectly(keyword, reader, writer)
            || followsFromParts(keyword, reader, writer);
    budget.exit();
    return follows;
  }

  private boolean followsFromParts(String keyword, Subschema reader, Subschema writer) {
    budget.charge(
        (long) writer.get("allOf").size()
            + writer.get("anyOf").size()
            + writer.get("oneOf").size());
    Predicate<Subschema> implies = part -> follows(keyword, reader, part);
    return any(writer.conjuncts(), implies)
        || (writer.has("anyOf") && all(writer.children("anyOf"), implies))
        || (writer.has("oneOf") && all(writer.children("oneOf"), implies));
  }

  /** Returns the kinds of values that can violate a keyword. */
  private static Set<Kind> constrainedKinds(String keyword) {
    return switch (keyword) {
      case "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf" ->
          EnumSet.of(Kind.INTEGER, Kind.FRACTION);
      case "minLength", "maxLength", "pattern" -> EnumSet.of(Kind.STRING);
      case "items",
          "prefixItems",
          "additionalItems",
          "unevaluatedItems",
          "minItems",
          "maxItems",
          "uniqueItems",
          "contains",
          "minContains",
          "maxContains" ->
          EnumSet.of(Kind.ARRAY);
      case "properties",
          "patternProperties",
          "additionalProperties",
          "unevaluatedProperties",
          "propertyNames",
          "required",
          "minProperties",
          "maxProperties",
          "dependencies",
          "dependentRequired",
          "dependentSchemas" ->
          EnumSet.of(Kind.OBJECT);
      default -> EnumSet.allOf(Kind.class);
    };
  }

  private boolean followsDirectly(String keyword, Subschema reader, Subschema writer) {
    JsonNode wanted = reader.get(keyword);
    JsonNode given = writer.get(keyword);
    return switch (keyword) {
      case "type" -> JsonSchemaRelations.namedKinds(wanted).containsAll(relations.kinds(writer));
      case "const" -> isEnumeratedWithin(List.of(wanted), writer);
      case "enum" -> isEnumeratedWithin(wanted, writer);
      case "minimum", "exclusiveMinimum" -> isBounded(keyword, reader, writer, Side.LOWER);
      case "maximum", "exclusiveMaximum" -> isBounded(keyword, reader, writer, Side.UPPER);
      case "multipleOf" -> given.isNumber() && MeteredValidator.isMultiple(given, wanted, budget);
      case "minLength", "minItems", "minProperties" ->
          wanted.decimalValue().signum() == 0 || (given.isNumber() && compare(given, wanted) >= 0);
      case "maxLength", "maxItems", "maxProperties" ->
          given.isNumber() && compare(given, wanted) <= 0;
      case "pattern" -> wanted.equals(given);
      case "uniqueItems" -> !wanted.booleanValue() || wanted.equals(given);
      case "required" -> containsAll(given, wanted);
      case "properties" ->
          all(
              wanted.propertyNames(),
              name -> acceptsProperty(reader, reader.resolve(wanted.get(name)), writer, name));
      case "patternProperties" ->
          all(wanted.propertyNames(), pattern -> acceptsPattern(reader, writer, pattern));
      case "additionalProperties" -> acceptsAdditionalProperties(reader, writer);
      case "propertyNames" -> includes(reader.child(keyword), writer.child(keyword));
      case "dependencies", "dependentRequired", "dependentSchemas" ->
          all(wanted.propertyNames(), name -> hasDependency(keyword, reader, writer, name));
      case "items", "prefixItems", "additionalItems" -> acceptsItems(reader, writer);
      case "$ref", "allOf" -> all(reader.children(keyword), part -> includes(part, writer));
      case "anyOf" -> any(reader.children(keyword), part -> includes(part, writer));
      case "oneOf" ->
          relations.agreeIn(List.of(keyword), reader, writer) || matchesOneBranch(reader, writer);
      case "not" -> excludes(reader.child(keyword), writer);
      case "if", "then", "else" ->
          !reader.has("if") || relations.agreeIn(CONDITIONAL, reader, writer);
      case "contains", "minContains", "maxContains" -> relations.agreeIn(CONTAINS, reader, writer);
      default ->
          reader.keywords().equals(writer.keywords())
              && relations.agreeIn(reader.keywords(), reader, writer);
    };
  }

  private boolean isEnumeratedWithin(Iterable<JsonNode> allowed, Subschema writer) {
    return JsonSchemaRelations.isEnumerated(writer)
        && MeteredValidator.distinctItems(allowed, budget).containsAll(relations.values(writer));
  }

  /** The keywords for one end of a range of numbers. */
  private enum Side {
    LOWER("minimum", "exclusiveMinimum"),
    UPPER("maximum", "exclusiveMaximum");

    private final String inclusive;
    private final String exclusive;

    Side(String inclusive, String exclusive) {
      this.inclusive = inclusive;
      this.exclusive = exclusive;
    }

    /** In draft 4, the exclusive keyword is a boolean that modifies the inclusive one. */
    boolean isExclusive(Subschema schema, String keyword) {
      return keyword.equals(exclusive) || schema.get(exclusive).equals(BooleanNode.TRUE);
    }
  }

  private static boolean isBounded(String keyword, Subschema reader, Subschema writer, Side side) {
    if (!reader.get(keyword).isNumber()) {
      return true;
    }
    for (String bound : List.of(side.inclusive, side.exclusive)) {
      if (writer.get(bound).isNumber()) {
        int order = compare(writer.get(bound), reader.get(keyword));
        boolean isTighter = side == Side.LOWER ? order > 0 : order < 0;
        if (isTighter
            || (order == 0
                && (side.isExclusive(writer, bound) || !side.isExclusive(reader, keyword)))) {
          return true;
        }
      }
    }
    return false;
  }

  /** Returns whether {@code expected} accepts each value that the writer allows for a property. */
  private boolean acceptsProperty(
      Subschema reader, Subschema expected, Subschema writer, String name) {
    List<Subschema> written = relations.propertySchemas(writer, name);
    if (any(written, schema -> includes(expected, schema))) {
      return true;
    }
    if (expected == Subschema.NONE) {
      mismatch =
          new Mismatch(
              reader, () -> "the reader does not allow the writer's property \"" + name + "\"");
    } else if (!writer.get("properties").has(name) && written.equals(List.of(Subschema.ANY))) {
      mismatch =
          new Mismatch(
              reader,
              () ->
                  "the reader restricts the property \""
                      + name
                      + "\", for which the writer allows any value. Unless the writer has"
                      + " \"additionalProperties\": false, an optional property can be added only"
                      + " at the level FORWARD, and removed only at BACKWARD");
    }
    return false;
  }

  private boolean acceptsPattern(Subschema reader, Subschema writer, String pattern) {
    Subschema expected = reader.resolve(reader.get("patternProperties").get(pattern));
    JsonNode samePattern = writer.get("patternProperties").get(pattern);
    if (samePattern != null) {
      return includes(expected, writer.resolve(samePattern));
    }
    return includes(expected, writer.child("additionalProperties"))
        && all(writer.children("patternProperties"), schema -> includes(expected, schema))
        && all(
            writer.get("properties").propertyNames(),
            name ->
                !relations.matches(reader, pattern, name)
                    || acceptsProperty(reader, expected, writer, name));
  }

  private boolean acceptsAdditionalProperties(Subschema reader, Subschema writer) {
    Subschema expected = reader.child("additionalProperties");
    JsonNode readerPatterns = reader.get("patternProperties");
    return includes(expected, writer.child("additionalProperties"))
        && all(
            writer.get("patternProperties").properties(),
            entry ->
                readerPatterns.has(entry.getKey())
                    || includes(expected, writer.resolve(entry.getValue())))
        && all(
            writer.get("properties").propertyNames(),
            name ->
                reader.get("properties").has(name)
                    || any(
                        readerPatterns.propertyNames(),
                        pattern -> relations.matches(reader, pattern, name))
                    || acceptsProperty(reader, expected, writer, name));
  }

  private boolean hasDependency(String keyword, Subschema reader, Subschema writer, String name) {
    JsonNode wanted = reader.get(keyword).get(name);
    JsonNode given = writer.get(keyword).path(name);
    if (relations.propertySchemas(writer, name).contains(Subschema.NONE)) {
      return true;
    }
    return wanted.isArray()
        ? (given.isArray() && containsAll(given, wanted))
            || containsAll(writer.get("required"), wanted)
        : includes(reader.resolve(wanted), writer.resolve(given));
  }

  private boolean acceptsItems(Subschema reader, Subschema writer) {
    // The last index stands for all items after both tuples.
    for (int index = 0; index <= Math.max(tuple(reader).size(), tuple(writer).size()); index++) {
      if (!includes(item(reader, index), item(writer, index))) {
        return false;
      }
    }
    return true;
  }

  private static JsonNode tuple(Subschema schema) {
    return schema.get(schema.get("items").isArray() ? "items" : "prefixItems");
  }

  private static Subschema item(Subschema schema, int index) {
    return index < tuple(schema).size()
        ? schema.resolve(tuple(schema).get(index))
        : schema.child(schema.get("items").isArray() ? "additionalItems" : "items");
  }

  private boolean matchesOneBranch(Subschema reader, Subschema writer) {
    List<Subschema> overlapping =
        reader.children("oneOf").stream()
            .filter(branch -> !relations.areDisjoint(branch, writer))
            .limit(2)
            .toList();
    return overlapping.size() == 1 && includes(overlapping.getFirst(), writer);
  }

  private boolean excludes(Subschema forbidden, Subschema writer) {
    boolean excludes =
        relations.areDisjoint(forbidden, writer)
            || (writer.has("not") && includes(writer.child("not"), forbidden));
    // A mismatch in that comparison would have reader and writer exchanged.
    mismatch = null;
    return excludes;
  }

  private boolean containsAll(JsonNode array, JsonNode items) {
    return MeteredValidator.distinctItems(array, budget)
        .containsAll(MeteredValidator.distinctItems(items, budget));
  }

  private static int compare(JsonNode first, JsonNode second) {
    return first.decimalValue().compareTo(second.decimalValue());
  }

  /** Like {@link Stream#anyMatch}, but counts steps, and needs less stack in a recursion. */
  private <T> boolean any(Collection<T> items, Predicate<T> condition) {
    budget.charge(items.size());
    for (T item : items) {
      if (condition.test(item)) {
        return true;
      }
    }
    return false;
  }

  private <T> boolean all(Collection<T> items, Predicate<T> condition) {
    return !any(items, condition.negate());
  }
}
