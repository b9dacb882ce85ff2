package io.ottla.content.filter;

import dev.cel.common.Operator;
import dev.cel.common.ast.CelConstant;
import dev.cel.common.ast.CelExpr;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks that a syntax tree is in the supported subset of CEL, and determines its cost and the
 * parts of a value that it uses. Immutable once {@link #of} has returned.
 */
final class FilterAnalysis {
  private static final List<String> EVENT_VARIABLES =
      List.of(
          FieldPath.TOPIC,
          FieldPath.KEY,
          FieldPath.HEADERS,
          FieldPath.TIMESTAMP,
          FieldPath.VALUE,
          FieldPath.SCHEMA_ID);
  private static final List<String> FUNCTIONS =
      List.of("size", "int", "double", "startsWith", "endsWith", "contains");
  private static final Set<String> OPERATORS =
      Stream.of(
              Operator.EQUALS,
              Operator.NOT_EQUALS,
              Operator.LESS,
              Operator.LESS_EQUALS,
              Operator.GREATER,
              Operator.GREATER_EQUALS,
              Operator.LOGICAL_AND,
              Operator.LOGICAL_OR,
              Operator.LOGICAL_NOT,
              Operator.IN,
              Operator.INDEX)
          .map(Operator::getFunction)
          .collect(Collectors.toUnmodifiableSet());

  private static final Set<CelConstant.Kind> NUMBERS_AND_BOOLEANS =
      Set.of(
          CelConstant.Kind.INT64_VALUE,
          CelConstant.Kind.UINT64_VALUE,
          CelConstant.Kind.DOUBLE_VALUE,
          CelConstant.Kind.BOOLEAN_VALUE);

  /** The cost of one operation per element of its operands. cel-java visits each one. */
  private static final int COST_PER_ELEMENT = 200;

  private static final int COST_PER_CHAR = 2;

  /** A failed conversion copies its input into several error messages. */
  private static final int CONVERSION_COST_PER_CHAR = 32;

  private final CelExpr root;
  private final boolean allowsAuth;
  private Projection projection = Projection.SHALLOW;
  private boolean usesKey;
  private boolean usesValue;
  private int operations;
  private int conversions;

  /** The total length of the arguments of {@code contains}, whose worst case is quadratic. */
  private int searchedChars;

  /** Thrown for valid CEL that is outside the subset. */
  static final class UnsupportedExpressionException extends Exception {
    private static final long serialVersionUID = 1L;

    private final long expressionId;

    private UnsupportedExpressionException(CelExpr expression, String reason) {
      super(reason);
      this.expressionId = expression.id();
    }

    long expressionId() {
      return expressionId;
    }
  }

  private FilterAnalysis(CelExpr root, boolean allowsAuth) {
    this.root = root;
    this.allowsAuth = allowsAuth;
  }

  static FilterAnalysis of(CelExpr root, boolean allowsAuth) throws UnsupportedExpressionException {
    var analysis = new FilterAnalysis(root, allowsAuth);
    analysis.visit(root, Projection.ENTIRE);
    return analysis;
  }

  CelExpr root() {
    return root;
  }

  boolean usesKey() {
    return usesKey;
  }

  boolean usesValue() {
    return usesValue;
  }

  Projection projection() {
    return projection;
  }

  /** Returns an upper bound on the cost of evaluating the filter on data of the given size. */
  long cost(long elements, long chars) {
    return operations * (COST_PER_ELEMENT * elements + COST_PER_CHAR * chars)
        + conversions * chars * CONVERSION_COST_PER_CHAR
        + searchedChars * chars;
  }

  /**
   * Visits an expression and its operands.
   *
   * @param used the parts of the expression's result that the enclosing expression uses
   */
  private void visit(CelExpr expression, Projection used) throws UnsupportedExpressionException {
    switch (expression.getKind()) {
      case CONSTANT -> {
        return;
      }
      case IDENT -> visitVariable(expression, used);
      case SELECT -> {
        CelExpr.CelSelect selection = expression.select();
        visitField(
            selection.operand(),
            selection.field(),
            selection.testOnly() ? Projection.SHALLOW : used);
      }
      case CALL -> visitCall(expression, used);
      case LIST -> visitAll(expression.list().elements());
      default ->
          throw new UnsupportedExpressionException(
              expression, "map and message literals are not supported");
    }
    operations++;
  }

  private void visitAll(List<CelExpr> expressions) throws UnsupportedExpressionException {
    for (CelExpr expression : expressions) {
      visit(expression, Projection.ENTIRE);
    }
  }

  private void visitField(CelExpr operand, String field, Projection used)
      throws UnsupportedExpressionException {
    visit(operand, new Projection(false, Map.of(field, used)));
  }

  private void visitVariable(CelExpr expression, Projection used)
      throws UnsupportedExpressionException {
    String name = expression.ident().name();
    if (name.equals(FieldPath.VALUE)) {
      usesValue = true;
      projection = projection.union(used);
    } else if (name.equals(FieldPath.KEY)) {
      usesKey = true;
    } else if (name.equals(FieldPath.AUTH)) {
      if (!allowsAuth) {
        throw new UnsupportedExpressionException(
            expression, "auth is available only in the named filters of read grants");
      }
    } else if (!EVENT_VARIABLES.contains(name)) {
      throw new UnsupportedExpressionException(
          expression,
          "unknown variable %s: quote a string, or use one of %s"
              .formatted(name, String.join(", ", EVENT_VARIABLES)));
    }
  }

  private void visitCall(CelExpr expression, Projection used)
      throws UnsupportedExpressionException {
    CelExpr.CelCall call = expression.call();
    String function = call.function();
    if (!OPERATORS.contains(function) && !FUNCTIONS.contains(function)) {
      throw new UnsupportedExpressionException(
          expression,
          "%s is not supported: use comparisons, &&, ||, !, in, has, %s"
              .formatted(function.replace("_", ""), String.join(", ", FUNCTIONS)));
    }
    Optional<String> literal =
        call.args().isEmpty() ? Optional.empty() : FieldPath.stringLiteral(call.args().getLast());
    if (function.equals(Operator.INDEX.getFunction()) && literal.isPresent()) {
      visitField(call.args().getFirst(), literal.get(), used);
      return;
    }
    if (function.equals("int") || function.equals("double")) {
      conversions++;
    }
    if (function.equals("contains")) {
      if (literal.isEmpty()) {
        throw new UnsupportedExpressionException(
            expression, "the argument of contains must be a string literal");
      }
      searchedChars += literal.get().length();
    }
    visitAll(call.target().stream().toList());
    visitAll(call.args());
    if (call.args().stream().anyMatch(FilterAnalysis::isKeyOrHeader)) {
      rejectNumbersAndBooleans(call.args());
    }
  }

  private static boolean isKeyOrHeader(CelExpr expression) {
    return FieldPath.of(expression).filter(FieldPath::isKeyOrHeader).isPresent();
  }

  /**
   * Keys and headers have a dynamic type, so CEL would accept {@code key == 42} and match nothing.
   */
  private static void rejectNumbersAndBooleans(List<CelExpr> operands)
      throws UnsupportedExpressionException {
    for (CelExpr operand : operands) {
      if (NUMBERS_AND_BOOLEANS.contains(operand.constantOrDefault().getKind())) {
        throw new UnsupportedExpressionException(
            operand,
            "keys and headers are strings: quote this literal, or convert them with int()");
      }
      rejectNumbersAndBooleans(operand.listOrDefault().elements());
    }
  }
}
