package io.ottla.content.filter;

import dev.cel.common.Operator;
import dev.cel.common.ast.CelConstant;
import dev.cel.common.ast.CelExpr;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A variable followed by constant field names, such as {@code key}, {@code headers["tenant"]} or
 * {@code value.order.id}. Immutable.
 */
record FieldPath(String variable, List<String> fields) {
  static final String TOPIC = "topic";
  static final String KEY = "key";
  static final String HEADERS = "headers";
  static final String TIMESTAMP = "timestamp";
  static final String VALUE = "value";
  static final String SCHEMA_ID = "schema_id";
  static final String AUTH = "auth";

  /** Returns the path that an expression denotes, or empty if it is any other expression. */
  static Optional<FieldPath> of(CelExpr expression) {
    return switch (expression.getKind()) {
      case IDENT -> Optional.of(new FieldPath(expression.ident().name(), List.of()));
      case SELECT ->
          expression.select().testOnly() ? Optional.empty() : ofSelection(expression.select());
      case CALL -> ofIndex(expression.call());
      default -> Optional.empty();
    };
  }

  /** Returns the longest paths with fields that an expression refers to, from left to right. */
  static Stream<FieldPath> allIn(CelExpr expression) {
    CelExpr.CelSelect selection = expression.selectOrDefault();
    Optional<FieldPath> path = selection.testOnly() ? ofSelection(selection) : of(expression);
    if (path.isPresent()) {
      return path.filter(found -> !found.fields.isEmpty()).stream();
    }
    Stream<CelExpr> operands =
        switch (expression.getKind()) {
          case SELECT -> Stream.of(selection.operand());
          case CALL ->
              Stream.concat(expression.call().target().stream(), expression.call().args().stream());
          case LIST -> expression.list().elements().stream();
          default -> Stream.empty();
        };
    return operands.flatMap(FieldPath::allIn);
  }

  private static Optional<FieldPath> ofSelection(CelExpr.CelSelect selection) {
    return of(selection.operand()).map(parent -> parent.child(selection.field()));
  }

  private static Optional<FieldPath> ofIndex(CelExpr.CelCall call) {
    if (!call.function().equals(Operator.INDEX.getFunction())) {
      return Optional.empty();
    }
    return stringLiteral(call.args().get(1))
        .flatMap(field -> of(call.args().getFirst()).map(parent -> parent.child(field)));
  }

  /** Returns the value of a string literal, or empty for any other expression. */
  static Optional<String> stringLiteral(CelExpr expression) {
    CelConstant constant = expression.constantOrDefault();
    return constant.getKind() == CelConstant.Kind.STRING_VALUE
        ? Optional.of(constant.stringValue())
        : Optional.empty();
  }

  boolean isInValue() {
    return variable.equals(VALUE);
  }

  /** A field of a decoded key does not count, because it can have any type. */
  boolean isKeyOrHeader() {
    return (variable.equals(KEY) && fields.isEmpty()) || variable.equals(HEADERS);
  }

  private FieldPath child(String field) {
    return new FieldPath(variable, Stream.concat(fields.stream(), Stream.of(field)).toList());
  }

  /** Follows the fields, starting at the variable's value. Returns empty if one is missing. */
  Optional<Object> select(Object variableValue) {
    Object current = variableValue;
    for (String field : fields) {
      current = current instanceof Map<?, ?> map ? map.get(field) : null;
    }
    return Optional.ofNullable(current);
  }
}
