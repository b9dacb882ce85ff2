package io.ottla.content.schema;

import com.networknt.schema.Error;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.SchemaLocation;
import com.networknt.schema.keyword.KeywordValidator;
import com.networknt.schema.path.NodePath;
import java.math.BigInteger;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.BigIntegerNode;
import tools.jackson.databind.node.DecimalNode;

/**
 * Evaluates one keyword within the budget of a {@link JsonEvaluation}. The library's own limit
 * counts each keyword as one step, although many take time proportional to the value or the schema.
 * Immutable.
 */
final class MeteredValidator implements KeywordValidator {
  private static final Set<String> ITERATING =
      Set.of(
          "additionalProperties",
          "contains",
          "dependencies",
          "dependentRequired",
          "dependentSchemas",
          "items",
          "patternProperties",
          "propertyNames",
          "unevaluatedItems",
          "unevaluatedProperties");

  /** The keywords whose errors include their text. */
  private static final Set<String> QUOTED = Set.of("contains", "dependencies", "not", "pattern");

  private static final int LOOKUPS_PER_STEP = 4;

  /**
   * The cost of formatting an error, which the library does at once for each invalid property name.
   */
  private static final long MESSAGE_STEPS = 64;

  /** How much more a keyword costs while annotations are retained for unevaluatedProperties. */
  private static final int ANNOTATION_FACTOR = 8;

  private final String keyword;
  private final SchemaLocation location;
  private final Check check;
  private final long fixedSteps;
  private final int errorBytes;
  private final boolean iterates;
  private final boolean countsCharacters;
  private final int scopeBytesPerLevel;
  private final boolean readsAnnotations;

  /** Adds an error to the evaluation if a value violates the keyword. */
  @FunctionalInterface
  interface Check {
    void apply(JsonEvaluation evaluation, JsonNode value, JsonNode root, NodePath path);
  }

  MeteredValidator(String keyword, SchemaLocation location, JsonNode argument, Check check) {
    this.keyword = keyword;
    this.location = location;
    this.check = check;
    this.fixedSteps = 1 + (keyword.equals("enum") ? 0 : entries(argument) / LOOKUPS_PER_STEP);
    this.errorBytes = QUOTED.contains(keyword) ? JsonTrees.canonical(argument).length() : 0;
    this.countsCharacters = keyword.endsWith("Length");
    this.iterates = ITERATING.contains(keyword);
    // A dynamic reference builds an address for each enclosing schema.
    this.scopeBytesPerLevel =
        Subschema.DYNAMIC_REFERENCES.contains(keyword)
            ? location.getAbsoluteIri().toString().length() + argument.asString().length()
            : 0;
    this.readsAnnotations = keyword.startsWith("unevaluated");
  }

  /** Returns the number of entries in a keyword's argument, including those of nested lists. */
  static long entries(JsonNode argument) {
    return argument.size()
        + argument.valueStream().filter(JsonNode::isArray).mapToLong(JsonNode::size).sum();
  }

  /**
   * Returns the check for a keyword whose implementation in the library is unsuitable. Its hash
   * sets take quadratic time for colliding values, unlike sets of strings, and it rounds large
   * numbers.
   *
   * @param budget the budget for compiling the schema
   */
  static Optional<Check> replacement(String keyword, JsonNode argument, Budget budget) {
    return Optional.ofNullable(
        switch (keyword) {
          case "const" ->
              isAmong(
                  Set.of(canonical(argument, budget)), "must be " + JsonTrees.canonical(argument));
          case "enum" ->
              isAmong(
                  distinctItems(argument, budget),
                  "must be one of " + JsonTrees.canonical(argument));
          case "uniqueItems" ->
              asserting(
                  "must not have duplicate items",
                  (value, steps) ->
                      !argument.booleanValue()
                          || !value.isArray()
                          || distinctItems(value, steps).size() == value.size());
          case "multipleOf" ->
              asserting(
                  "must be a multiple of " + argument,
                  (value, steps) -> !value.isNumber() || isMultiple(value, argument, steps));
          default -> null;
        });
  }

  static boolean isMultiple(JsonNode number, JsonNode divisor, Budget budget) {
    int scale = Math.max(number.decimalValue().scale(), divisor.decimalValue().scale());
    BigInteger scaledNumber = number.decimalValue().movePointRight(scale).toBigInteger();
    BigInteger scaledDivisor = divisor.decimalValue().movePointRight(scale).toBigInteger();
    budget.chargeBytes((long) scaledNumber.bitLength() + scaledDivisor.bitLength());
    return scaledNumber.remainder(scaledDivisor).signum() == 0;
  }

  static Set<String> distinctItems(Iterable<JsonNode> items, Budget budget) {
    Set<String> texts = new HashSet<>();
    items.forEach(item -> texts.add(canonical(item, budget)));
    return texts;
  }

  private static String canonical(JsonNode value, Budget budget) {
    String text = JsonTrees.canonical(value);
    // Printing nodes and digits is slower than copying a string.
    budget.chargeBytes(value.isString() ? text.length() : 8L * text.length());
    budget.charge(1);
    return text;
  }

  private static Check isAmong(Set<String> allowed, String message) {
    boolean allowsContainers =
        allowed.stream().anyMatch(text -> text.startsWith("{") || text.startsWith("["));
    return asserting(
        message,
        (value, steps) ->
            (allowsContainers || !value.isContainer())
                && allowed.contains(canonical(value, steps)));
  }

  private static Check asserting(String message, BiPredicate<JsonNode, Budget> condition) {
    String abbreviated = Messages.abbreviate(message);
    return (evaluation, value, _, path) -> {
      if (!condition.test(value, evaluation.budget())) {
        evaluation.budget().chargeBytes(abbreviated.length());
        evaluation.addError(
            Error.builder().instanceLocation(path).messageSupplier(() -> abbreviated).build());
      }
    };
  }

  int errorBytes() {
    return errorBytes;
  }

  @Override
  public void validate(ExecutionContext context, JsonNode value, JsonNode root, NodePath path) {
    var evaluation = (JsonEvaluation) context;
    Budget budget = evaluation.budget();
    if (evaluation.hasFailed()) {
      budget.charge(1);
      return;
    }
    boolean annotates =
        context.isUnevaluatedPropertiesPresent() || context.isUnevaluatedItemsPresent();
    long steps = fixedSteps + (iterates ? value.size() : 0);
    budget.chargeBytes((long) scopeBytesPerLevel * budget.depth());
    budget.charge(annotates ? ANNOTATION_FACTOR * steps + budget.depth() : steps);
    if (countsCharacters && value.isString()) {
      budget.chargeBytes(value.stringValue().length());
    } else if (value instanceof DecimalNode || value instanceof BigIntegerNode) {
      budget.charge(value.decimalValue().precision());
    }
    budget.enter();
    check.apply(evaluation, value, root, path);
    budget.exit();
    if (evaluation.hasFailed()) {
      budget.chargeBytes(errorBytes);
      if (keyword.equals("propertyNames")) {
        budget.charge(MESSAGE_STEPS * evaluation.getErrors().size());
      }
      evaluation.keepDeepestError();
    }
    if (readsAnnotations || evaluation.hasFailed()) {
      // In both cases, the library compares the paths of all annotations of this value.
      long annotations = context.getAnnotations().asMap().getOrDefault(path, List.of()).size();
      budget.charge(annotations * budget.depth());
    }
  }

  @Override
  public String getKeyword() {
    return keyword;
  }

  @Override
  public SchemaLocation getSchemaLocation() {
    return location;
  }
}
