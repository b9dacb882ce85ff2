package io.ottla.content.filter;

import dev.cel.common.Operator;
import dev.cel.common.ast.CelExpr;
import dev.cel.runtime.CelVariableResolver;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Recognizes events on which a filter must fail because fields are missing. They are common in
 * topics with several types of events, and cel-java would create three stack traces for each one.
 * Immutable.
 */
@FunctionalInterface
interface MissingFieldCheck {
  /** Returns true only if cel-java would report an error. It may also do so otherwise. */
  boolean isError(CelVariableResolver variables);

  /** Derives the check from an expression in the supported subset. */
  static MissingFieldCheck of(CelExpr expression) {
    Optional<FieldPath> field = FieldPath.of(expression).filter(path -> !path.fields().isEmpty());
    if (field.isPresent()) {
      FieldPath path = field.get();
      return variables -> variables.find(path.variable()).flatMap(path::select).isEmpty();
    }
    CelExpr.CelCall call = expression.callOrDefault();
    // Only the logical operators can succeed although one of their operands fails.
    boolean isLogical =
        List.of(Operator.LOGICAL_AND.getFunction(), Operator.LOGICAL_OR.getFunction())
            .contains(call.function());
    return Stream.concat(call.target().stream(), call.args().stream())
        .map(MissingFieldCheck::of)
        .reduce(isLogical ? MissingFieldCheck::and : MissingFieldCheck::or)
        .orElse(_ -> false);
  }

  private MissingFieldCheck and(MissingFieldCheck other) {
    return variables -> isError(variables) && other.isError(variables);
  }

  private MissingFieldCheck or(MissingFieldCheck other) {
    return variables -> isError(variables) || other.isError(variables);
  }
}
