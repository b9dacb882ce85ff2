package io.ottla.content.filter;

import dev.cel.common.ast.CelConstant;
import dev.cel.common.ast.CelExpr;
import dev.cel.common.values.NullValue;
import dev.cel.runtime.CelVariableResolver;
import io.ottla.content.filter.Filter.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a filter's syntax tree on one event. It selects fields, combines conditions and handles
 * null, and leaves every other operation to cel-java. An error is a value here, because cel-java
 * would create three stack traces for each missing field.
 *
 * <p>Invariant: where the strict evaluation has no error, both have the same result.
 *
 * @param variables a variable that it lacks is an error
 * @param isStrict whether a missing field, or a null where an operation needs a value, is an error
 *     as in standard CEL
 */
record Evaluation(CelVariableResolver variables, boolean isStrict) {
  private static final Object NULL = NullValue.NULL_VALUE;
  private static final Object ERROR = Verdict.ERROR;
  private static final String INDEX = "_[_]";
  private static final Set<String> ORDERINGS = Set.of("_<_", "_<=_", "_>_", "_>=_");

  Verdict verdictOf(CelExpr filter) {
    if (condition(filter) instanceof Boolean matches) {
      return matches ? Verdict.MATCH : Verdict.NO_MATCH;
    }
    return Verdict.ERROR;
  }

  /** Returns a boolean or {@link #ERROR}. */
  private Object condition(CelExpr expression) {
    Object value = evaluate(expression);
    if (NULL.equals(value) && !isStrict) {
      return false;
    }
    return value instanceof Boolean ? value : ERROR;
  }

  private Object evaluate(CelExpr expression) {
    return switch (expression.getKind()) {
      case CONSTANT -> literal(expression.constant());
      case IDENT -> variables.find(expression.ident().name()).orElse(ERROR);
      case SELECT -> select(expression.select());
      case LIST -> evaluateAll(expression.list().elements()).map(Object.class::cast).orElse(ERROR);
      default -> call(expression.call());
    };
  }

  private static Object literal(CelConstant constant) {
    return switch (constant.getKind()) {
      case STRING_VALUE -> constant.stringValue();
      case INT64_VALUE -> constant.int64Value();
      case UINT64_VALUE -> constant.uint64Value();
      case DOUBLE_VALUE -> constant.doubleValue();
      case BOOLEAN_VALUE -> constant.booleanValue();
      case BYTES_VALUE -> constant.bytesValue();
      default -> NULL;
    };
  }

  /** Returns empty if any of the expressions is an error. */
  private Optional<List<Object>> evaluateAll(List<CelExpr> expressions) {
    List<Object> values = new ArrayList<>();
    for (CelExpr expression : expressions) {
      values.add(evaluate(expression));
      if (ERROR.equals(values.getLast())) {
        return Optional.empty();
      }
    }
    return Optional.of(values);
  }

  private Object select(CelExpr.CelSelect selection) {
    Object parent = evaluate(selection.operand());
    if (!selection.testOnly() || ERROR.equals(parent)) {
      return element(parent, selection.field());
    }
    if (parent instanceof Map<?, ?> map) {
      return map.containsKey(selection.field());
    }
    return isStrict ? ERROR : false;
  }

  private Object element(Object parent, Object index) {
    if (ERROR.equals(parent)) {
      return ERROR;
    }
    if (index instanceof String name) {
      return orMissing(parent instanceof Map<?, ?> map ? map.get(name) : null);
    }
    if (NULL.equals(index) || !(parent instanceof List<?> list)) {
      return orMissing(null);
    }
    if (index instanceof Long position) {
      return orMissing(
          position >= 0 && position < list.size() ? list.get(position.intValue()) : null);
    }
    return FilterCompiler.apply(INDEX, List.of(list, index)).orElse(ERROR);
  }

  private Object orMissing(@Nullable Object field) {
    if (field == null) {
      return isStrict ? ERROR : NULL;
    }
    return field;
  }

  private Object call(CelExpr.CelCall call) {
    return switch (call.function()) {
      case "_&&_" -> combine(call.args(), false);
      case "_||_" -> combine(call.args(), true);
      case "!_" -> condition(call.args().getFirst()) instanceof Boolean holds ? !holds : ERROR;
      default -> {
        List<CelExpr> operands = new ArrayList<>(call.args());
        call.target().ifPresent(operands::addFirst);
        yield evaluateAll(operands).map(values -> apply(call.function(), values)).orElse(ERROR);
      }
    };
  }

  /** An operand with the decisive value determines the result, even if another is an error. */
  private Object combine(List<CelExpr> operands, boolean decisive) {
    Object result = !decisive;
    for (CelExpr operand : operands) {
      Object value = condition(operand);
      if (value.equals(decisive)) {
        return value;
      }
      result = ERROR.equals(value) ? ERROR : result;
    }
    return result;
  }

  private Object apply(String function, List<Object> operands) {
    if (function.equals(INDEX)) {
      return element(operands.getFirst(), operands.getLast());
    }
    // Most filters compare two strings or numbers, which is much faster without cel-java.
    if (function.equals("_==_")
        && operands.getFirst() instanceof String left
        && operands.getLast() instanceof String right) {
      return left.equals(right);
    }
    if (ORDERINGS.contains(function)
        && isExact(operands.getFirst())
        && isExact(operands.getLast())) {
      double left = ((Number) operands.getFirst()).doubleValue();
      double right = ((Number) operands.getLast()).doubleValue();
      // cel-java has its own rules for the sign of zero.
      if (left != right) {
        return left < right == (function.charAt(1) == '<');
      }
    }
    boolean lacksValue =
        switch (function) {
          case "_==_", "_!=_" -> false;
          case "@in" -> NULL.equals(operands.getLast());
          default -> operands.contains(NULL);
        };
    if (!lacksValue) {
      return FilterCompiler.apply(function, operands).orElse(ERROR);
    }
    if (isStrict) {
      return ERROR;
    }
    // The functions of one operand measure or convert it. All others are conditions.
    return operands.size() == 1 ? NULL : false;
  }

  /** Returns whether a value is a number that a double represents exactly. */
  private static boolean isExact(Object value) {
    return (value instanceof Double real && !real.isNaN())
        || (value instanceof Long integer && integer > -(1L << 53) && integer < 1L << 53);
  }
}
