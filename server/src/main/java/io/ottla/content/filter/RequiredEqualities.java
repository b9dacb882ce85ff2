package io.ottla.content.filter;

import dev.cel.common.Operator;
import dev.cel.common.ast.CelConstant;
import dev.cel.common.ast.CelExpr;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A necessary condition for a filter to match, in conjunctive normal form: a matching event
 * satisfies at least one equality of every clause. For example, {@code key in ["a", "b"] &&
 * value.cents > 0} has the single clause {@code key == "a" || key == "b"}. Immutable.
 */
public final class RequiredEqualities {
  /** The condition that every event satisfies. */
  static final RequiredEqualities NONE = new RequiredEqualities(List.of());

  /** Bounds the growth of the normal form. Omitting a clause only weakens the condition. */
  private static final int MAX_CLAUSES = 16;

  private static final FieldPath KEY = new FieldPath(FieldPath.KEY, List.of());

  private final List<Set<Equality>> clauses;

  /**
   * The condition that a field has a value.
   *
   * @param scalar a result of {@link #normalize}
   */
  record Equality(FieldPath path, Object scalar) {
    private boolean holdsFor(Object variable) {
      return path.select(variable)
          .flatMap(RequiredEqualities::normalize)
          .equals(Optional.of(scalar));
    }
  }

  private RequiredEqualities(List<Set<Equality>> clauses) {
    this.clauses = clauses;
  }

  /** Returns whether no equality is required, so that an index cannot rule out any event. */
  public boolean isEmpty() {
    return clauses.isEmpty();
  }

  List<Set<Equality>> clauses() {
    return clauses;
  }

  /**
   * Returns whether an event certainly violates the condition. Parses only the compared scalars.
   */
  boolean excludes(EventContent event) {
    List<List<String>> valueFields =
        clauses.stream()
            .flatMap(Set::stream)
            .map(Equality::path)
            .filter(FieldPath::isInValue)
            .map(FieldPath::fields)
            .toList();
    Optional<Object> value =
        valueFields.isEmpty()
            ? Optional.empty()
            : event.value(Projection.ofScalars(valueFields)).map(SizedValue::value);
    Predicate<Equality> isViolated =
        equality ->
            (equality.path().isInValue() ? value : event.attribute(equality.path().variable()))
                .filter(variable -> !equality.holdsFor(variable))
                .isPresent();
    return clauses.stream().anyMatch(clause -> clause.stream().allMatch(isViolated));
  }

  /** Returns the condition that the key is a string. */
  static RequiredEqualities ofKey(String key) {
    return new RequiredEqualities(List.of(Set.of(new Equality(KEY, key))));
  }

  /**
   * Returns the fewest strings of which a matching event's key must be one, unless it is decoded
   * with a schema. Returns empty if the condition does not fix the key.
   */
  public Optional<List<String>> keys() {
    return clauses.stream()
        .filter(clause -> clause.stream().allMatch(equality -> equality.path().equals(KEY)))
        .min(Comparator.comparingInt(Set::size))
        .map(clause ->
            clause.stream()
                .map(Equality::scalar)
                .filter(String.class::isInstance)
                .map(String.class::cast)
                .toList());
  }

  /** Derives the condition from a checked expression and the value of {@code auth}. */
  static RequiredEqualities of(CelExpr expression, Map<String, Object> claims) {
    CelExpr.CelCall call = expression.callOrDefault();
    Optional<Operator> operator = Operator.findReverse(call.function());
    if (operator.isEmpty() || call.args().size() != 2) {
      return NONE;
    }
    CelExpr left = call.args().getFirst();
    CelExpr right = call.args().getLast();
    return switch (operator.get()) {
      case LOGICAL_AND -> of(left, claims).and(of(right, claims));
      case LOGICAL_OR -> of(left, claims).or(of(right, claims));
      case EQUALS -> ofEquality(left, right, claims).and(ofEquality(right, left, claims));
      case IN ->
          constant(right, claims).orElse(null) instanceof List<?> values
              ? ofMembership(left, values)
              : NONE;
      default -> NONE;
    };
  }

  private static RequiredEqualities ofEquality(
      CelExpr field, CelExpr value, Map<String, Object> claims) {
    return constant(value, claims).map(known -> ofMembership(field, List.of(known))).orElse(NONE);
  }

  private static RequiredEqualities ofMembership(CelExpr field, List<?> values) {
    Optional<FieldPath> path = FieldPath.of(field);
    if (path.isEmpty() || path.get().variable().equals(FieldPath.AUTH)) {
      return NONE;
    }
    Set<Equality> clause = new HashSet<>();
    for (Object value : values) {
      Optional<Object> scalar = normalize(value);
      if (scalar.isEmpty()) {
        return NONE;
      }
      clause.add(new Equality(path.get(), scalar.get()));
    }
    return new RequiredEqualities(List.of(Set.copyOf(clause)));
  }

  /** Returns the value of a literal, a claim or a list of those, and otherwise empty. */
  private static Optional<Object> constant(CelExpr expression, Map<String, Object> claims) {
    return switch (expression.getKind()) {
      case CONSTANT -> literal(expression.constant());
      case LIST -> {
        List<CelExpr> elements = expression.list().elements();
        List<Object> values =
            elements.stream().flatMap(element -> constant(element, claims).stream()).toList();
        yield values.size() == elements.size() ? Optional.of(values) : Optional.empty();
      }
      default ->
          FieldPath.of(expression)
              .filter(path -> path.variable().equals(FieldPath.AUTH))
              .flatMap(path -> path.select(claims));
    };
  }

  private static Optional<Object> literal(CelConstant constant) {
    return switch (constant.getKind()) {
      case STRING_VALUE -> Optional.of(constant.stringValue());
      case BOOLEAN_VALUE -> Optional.of(constant.booleanValue());
      case INT64_VALUE -> Optional.of(constant.int64Value());
      case DOUBLE_VALUE -> Optional.of(constant.doubleValue());
      default -> Optional.empty();
    };
  }

  /**
   * Converts a scalar so that values that are equal in CEL, such as 1 and 1.0, are equal in Java.
   * Returns empty for types that are not indexed.
   */
  static Optional<Object> normalize(Object value) {
    return switch (value) {
      case String _, Boolean _ -> Optional.of(value);
      case Number number -> Optional.of(number.doubleValue() == 0 ? 0.0 : number.doubleValue());
      default -> Optional.empty();
    };
  }

  private RequiredEqualities and(RequiredEqualities other) {
    return new RequiredEqualities(
        Stream.concat(clauses.stream(), other.clauses.stream()).limit(MAX_CLAUSES).toList());
  }

  RequiredEqualities or(RequiredEqualities other) {
    return new RequiredEqualities(
        clauses.stream()
            .flatMap(left -> other.clauses.stream().map(right -> union(left, right)))
            .limit(MAX_CLAUSES)
            .toList());
  }

  private static Set<Equality> union(Set<Equality> left, Set<Equality> right) {
    return Stream.concat(left.stream(), right.stream()).collect(Collectors.toUnmodifiableSet());
  }
}
