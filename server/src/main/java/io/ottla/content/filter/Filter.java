package io.ottla.content.filter;

import dev.cel.runtime.CelVariableResolver;
import io.ottla.platform.result.ServiceException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A compiled condition on events, in a subset of the <a href="https://cel.dev">Common Expression
 * Language</a>. {@code docs/events/filters.md} describes the language. Immutable.
 *
 * <p>A missing field is null, except in a <em>strict</em> filter. That matches only if it would in
 * standard CEL, where a missing field is an error, so it never selects more than the same text does
 * otherwise.
 *
 * <p>cel-java has no cost limit. The subset has no loops and cannot build values larger than its
 * input, so the cost of an evaluation is at most proportional to the size of the filter times the
 * size of the data that it uses. That product is checked before each evaluation. A verdict
 * therefore depends only on the filter, its claims and the event, and never on the load.
 */
public final class Filter implements EventPredicate {
  /** The maximum length of a filter, in UTF-16 code units. */
  public static final int MAX_CHARS = 1_024;

  /** The maximum cost of one evaluation. A unit takes a few nanoseconds in the worst case. */
  private static final long MAX_COST = 200_000_000;

  private static final int OVERHEAD_BYTES = 512;

  /** Measured on chains of operators, which need the most. */
  private static final int COMPILED_BYTES_PER_CHAR = 168;

  private final String text;
  private final FilterAnalysis analysis;
  private final Map<String, Object> claims;

  private final boolean isStrict;

  /** The result of evaluating a filter. */
  public enum Verdict {
    MATCH,
    NO_MATCH,
    /**
     * A field has the wrong type or cannot be decoded, or the event is too large for the filter.
     */
    ERROR
  }

  Filter(String text, FilterAnalysis analysis, Map<String, Object> claims, boolean isStrict) {
    this.text = text;
    this.analysis = analysis;
    this.claims = claims;
    this.isStrict = isStrict;
  }

  /**
   * Compiles a client's filter. This takes about a millisecond unless the filter is cached. A long
   * filter takes longer, and may wait for other long ones.
   *
   * @throws ServiceException {@code INVALID_FILTER}, with the line and column, if the text is
   *     malformed or outside the subset
   */
  public static Filter compile(String text) {
    return FilterCompiler.compileCached(text);
  }

  /**
   * Returns a filter that {@link #compile} has accepted before. It is not checked again, so
   * thousands can be indexed quickly.
   */
  public static Filter restore(String text) {
    return FilterCompiler.restore(text);
  }

  /** Like {@link #compile}, for an optional filter. */
  public static Optional<Filter> compileIfPresent(Optional<String> text) {
    return text.map(Filter::compile);
  }

  /**
   * Like {@link #compile}, but for the filter of a grant, which is strict and may also use {@code
   * auth}.
   */
  public static Filter compileForGrant(String text) {
    return FilterCompiler.compile(text, true);
  }

  /**
   * Returns this filter with {@code auth} bound to the given claims. They are never parsed as part
   * of the expression.
   *
   * @param newClaims JSON values: strings, booleans, numbers, lists and maps. Null values are
   *     treated as absent
   */
  public Filter withClaims(Map<String, ?> newClaims) {
    return new Filter(text, analysis, CelValues.ofClaims(newClaims), isStrict);
  }

  /** Returns this filter with the strict meaning, or with the usual one. */
  public Filter withStrictness(boolean newIsStrict) {
    return newIsStrict == isStrict ? this : new Filter(text, analysis, claims, newIsStrict);
  }

  /** Returns the estimated heap size of this filter. */
  public int memoryBytes() {
    return OVERHEAD_BYTES + COMPILED_BYTES_PER_CHAR * text.length();
  }

  /** Returns the text from which this filter was compiled. */
  public String text() {
    return text;
  }

  /** Returns whether the filter refers to the event's key. */
  public boolean usesKey() {
    return analysis.usesKey();
  }

  /** Returns whether the filter refers to a part of the event that could not be decoded. */
  public boolean usesUndecodablePart(EventContent event) {
    return (usesKey() && event.isUndecodable(FieldPath.KEY))
        || (usesValue() && event.isUndecodable(FieldPath.VALUE));
  }

  /** Returns whether the filter refers to the event's value. */
  public boolean usesValue() {
    return analysis.usesValue();
  }

  /** Returns the paths of the value's fields that the filter names, outermost name first. */
  public List<List<String>> valueFields() {
    return fieldsOf(FieldPath.VALUE);
  }

  /** Like {@link #valueFields}, for a decoded key. */
  public List<List<String>> keyFields() {
    return fieldsOf(FieldPath.KEY);
  }

  private List<List<String>> fieldsOf(String variable) {
    return FieldPath.allIn(analysis.root())
        .filter(path -> path.variable().equals(variable))
        .map(FieldPath::fields)
        .distinct()
        .toList();
  }

  /** Evaluates this filter. Does not block, but see {@link FilterThrottle}. */
  public Verdict evaluate(EventContent event) {
    return evaluate(event, true);
  }

  /**
   * Like {@link #evaluate}, but returns {@code ERROR} if the verdict depends on a part that could
   * not be decoded.
   */
  public Verdict evaluateWithoutUndecodable(EventContent event) {
    return evaluate(event, false);
  }

  /** Returns whether the event is too large to evaluate this filter on it. */
  public boolean isTooLarge(EventContent event) {
    return affordableValue(event).isEmpty();
  }

  private Verdict evaluate(EventContent event, boolean usesUndecodedBytes) {
    Optional<SizedValue> value = affordableValue(event);
    boolean isUndecodable = usesUndecodablePart(event);
    if (value.isEmpty()) {
      // An index may not have evaluated the filter, and must not change the verdict.
      return !isUndecodable && requiredEqualities().excludes(event)
          ? Verdict.NO_MATCH
          : Verdict.ERROR;
    }
    CelVariableResolver all = name -> resolve(name, event, value);
    CelVariableResolver decoded =
        name -> event.isUndecodable(name) ? Optional.empty() : all.find(name);
    // The fields of an undecodable part are unknown, so they must not count as null.
    if (isStrict || isUndecodable) {
      Verdict strict =
          new Evaluation(usesUndecodedBytes ? all : decoded, true).verdictOf(analysis.root());
      if (strict != Verdict.ERROR) {
        return strict;
      }
    }
    Verdict verdict = new Evaluation(decoded, false).verdictOf(analysis.root());
    return isStrict && verdict == Verdict.MATCH ? Verdict.NO_MATCH : verdict;
  }

  /** Returns the value to evaluate, or empty if that would cost too much. */
  private Optional<SizedValue> affordableValue(EventContent event) {
    long elements = event.headerCount();
    long chars = event.keyAndHeaderBytes();
    if (analysis.usesKey()) {
      Optional<SizedValue> key = event.key();
      if (key.isEmpty()) {
        return Optional.empty();
      }
      elements += key.get().elements();
      chars += key.get().chars();
    }
    long budget = MAX_COST - analysis.cost(elements, chars);
    Predicate<SizedValue> isAffordable =
        value -> analysis.cost(value.elements(), value.chars()) <= budget;
    if (!analysis.usesValue()) {
      return Optional.of(SizedValue.NULL).filter(isAffordable);
    }
    return event
        .sharedValue()
        .filter(isAffordable)
        .or(() -> event.value(analysis.projection()).filter(isAffordable));
  }

  private Optional<Object> resolve(String name, EventContent event, Optional<SizedValue> value) {
    return switch (name) {
      case FieldPath.VALUE -> value.map(SizedValue::value);
      case FieldPath.AUTH -> Optional.of(claims);
      default -> event.attribute(name);
    };
  }

  @Override
  public RequiredEqualities requiredEqualities() {
    return RequiredEqualities.of(analysis.root(), claims);
  }

  @Override
  public String toString() {
    return text;
  }
}
