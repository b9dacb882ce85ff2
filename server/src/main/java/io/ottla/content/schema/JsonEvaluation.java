package io.ottla.content.schema;

import com.google.common.base.Throwables;
import com.networknt.schema.Error;
import com.networknt.schema.ExecutionConfig;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaException;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import tools.jackson.databind.JsonNode;

/** The state and budgets of one validation by JSON Schema. Not thread-safe. */
final class JsonEvaluation extends ExecutionContext {
  /** The cost of creating an error, after which another branch may be tried. */
  private static final int ERROR_STEPS = 8;

  /** Each level of a value can pass through several keywords, such as $ref and allOf. */
  private static final int MAX_KEYWORD_DEPTH = 5 * Budget.MAX_VALUE_DEPTH;

  // Patterns have their own budget, because their worst case is far above their usual cost.
  private static final long BASE_PATTERN_STEPS = 100_000;
  private static final long PATTERN_STEPS_PER_BYTE = EcmaPattern.MAX_SIZE;
  private static final long MAX_PATTERN_STEPS = 20_000_000;

  private static final ExecutionConfig CONFIG =
      ExecutionConfig.builder().locale(Locale.ROOT).build();

  /** The library passes no context to regular expressions. */
  private static final ScopedValue<Budget> PATTERN_BUDGET = ScopedValue.newInstance();

  private final Budget budget;
  private final Budget patternBudget;

  JsonEvaluation(String subject, int sizeBytes) {
    super(CONFIG);
    budget = new Budget(subject, Budget.stepsFor(sizeBytes), MAX_KEYWORD_DEPTH);
    long patternSteps =
        Math.min(MAX_PATTERN_STEPS, BASE_PATTERN_STEPS + PATTERN_STEPS_PER_BYTE * sizeBytes);
    patternBudget = new Budget("matching " + subject + " against patterns", patternSteps, 0);
  }

  /** Matches a pattern on behalf of the current thread's validation. */
  static boolean find(EcmaPattern pattern, String text) {
    Budget budget = PATTERN_BUDGET.get();
    return pattern.find(
        text,
        steps -> {
          budget.charge(steps);
          QuickValidation.checkPatternSteps(budget.steps());
        });
  }

  Budget budget() {
    return budget;
  }

  /** Validates a value. After a success, it may be called again with the remaining budget. */
  void validate(Schema schema, JsonNode value) throws SchemaViolationException {
    try {
      ScopedValue.where(PATTERN_BUDGET, patternBudget).run(() -> schema.validate(this, value));
    } catch (SchemaException e) {
      throw new SchemaViolationException(
          "the schema cannot be applied: " + Throwables.getRootCause(e).getMessage());
    }
    if (hasFailed()) {
      Error error = getErrors().getFirst();
      String pointer = error.getInstanceLocation().toString();
      String property = error.getProperty();
      throw new SchemaViolationException(
          property == null ? pointer : pointer + Messages.pointerTo(property), error.getMessage());
    }
  }

  /**
   * Returns whether the current branch has failed. Keywords that tolerate a failure, such as anyOf,
   * give each of their branches an empty list of errors.
   */
  boolean hasFailed() {
    return !getErrors().isEmpty();
  }

  @Override
  public void addError(Error error) {
    budget.charge(ERROR_STEPS);
    if (!hasFailed()) {
      super.addError(error);
    }
  }

  /**
   * Keeps only the error of the branch that got furthest into the value. Among equals, it prefers a
   * branch that allows the value's type.
   */
  void keepDeepestError() {
    List<Error> errors = getErrors();
    Error deepest =
        Collections.max(
            errors,
            Comparator.comparingInt(JsonEvaluation::depth)
                .thenComparing(error -> !"type".equals(error.getKeyword())));
    errors.clear();
    errors.add(deepest);
  }

  private static int depth(Error error) {
    return error.getInstanceLocation().getNameCount() + (error.getProperty() == null ? 0 : 1);
  }
}
