package io.ottla.content.filter;

import dev.cel.runtime.CelEvaluationException;
import dev.cel.runtime.CelRuntime;
import dev.cel.runtime.CelVariableResolver;
import io.ottla.platform.result.ServiceException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A compiled condition on events, in a subset of the <a href="https://cel.dev">Common Expression
 * Language</a>. {@code docs/filters.md} describes the language. Immutable.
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

  // The causes of an error, other than the index of a missing field. They are persisted.
  private static final int WRONG_TYPE = -1;
  private static final int TOO_LARGE = -2;

  private final String text;
  private final FilterAnalysis analysis;
  private final Map<String, Object> claims;

  /** Null until a restored filter is first evaluated. Racing threads compute equal programs. */
  private volatile CelRuntime.@Nullable Program program;

  /** The result of evaluating a filter. */
  public enum Verdict {
    MATCH,
    NO_MATCH,
    /**
     * The event does not match, because a field is missing, has the wrong type or is too large for
     * this filter.
     */
    ERROR
  }

  Filter(
      String text,
      CelRuntime.@Nullable Program program,
      FilterAnalysis analysis,
      Map<String, Object> claims) {
    this.text = text;
    this.program = program;
    this.analysis = analysis;
    this.claims = claims;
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
   * Returns a filter that {@link #compile} has accepted before. Most of the compilation is deferred
   * until its first evaluation, so thousands can be indexed quickly.
   */
  public static Filter restore(String text) {
    return FilterCompiler.restore(text);
  }

  /** Like {@link #compile}, for an optional filter. */
  public static Optional<Filter> compileIfPresent(Optional<String> text) {
    return text.map(Filter::compile);
  }

  /** Like {@link #compile}, but for the filter of a grant, which may also use {@code auth}. */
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
    return new Filter(text, program, analysis, CelValues.ofClaims(newClaims));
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

  /** Returns whether the filter tests for a field, and so expects events without it. */
  boolean testsPresenceOf(FieldPath field) {
    return FieldPath.testedIn(analysis.root()).anyMatch(field::equals);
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
    return FieldPath.allIn(analysis.root(), true)
        .filter(path -> path.variable().equals(variable))
        .map(FieldPath::fields)
        .distinct()
        .toList();
  }

  /** Evaluates this filter. Does not block, but see {@link FilterThrottle}. */
  public Verdict evaluate(EventContent event) {
    Optional<SizedValue> value = affordableValue(event);
    if (value.isEmpty()) {
      return Verdict.ERROR;
    }
    return run(name -> resolve(name, event, value));
  }

  /**
   * Like {@link #evaluate}, but returns {@code ERROR} if the verdict depends on a part that could
   * not be decoded.
   */
  public Verdict evaluateWithoutUndecodable(EventContent event) {
    Optional<SizedValue> value = affordableValue(event);
    return value.isEmpty()
        ? Verdict.ERROR
        : run(name -> event.isUndecodable(name) ? Optional.empty() : resolve(name, event, value));
  }

  /**
   * Returns why the verdict for an event is {@code ERROR}, as a code for {@link #describeError}.
   * The code is small enough to replicate, and reveals no content.
   */
  public int causeOfError(EventContent event) {
    Optional<SizedValue> value = affordableValue(event);
    if (value.isEmpty()) {
      return TOO_LARGE;
    }
    List<FieldPath> fields = analysis.readFields();
    for (int i = 0; i < fields.size(); i++) {
      if (resolve(fields.get(i).variable(), event, value)
          .flatMap(fields.get(i)::select)
          .isEmpty()) {
        return i;
      }
    }
    return WRONG_TYPE;
  }

  /** Describes a result of {@link #causeOfError}. */
  public String describeError(int cause) {
    if (cause >= 0 && cause < analysis.readFields().size()) {
      return "the event has no " + analysis.readFields().get(cause).text();
    }
    return cause == TOO_LARGE
        ? "the event is too large for this filter"
        : "a field has the wrong type, or an element is missing";
  }

  private Verdict run(CelVariableResolver variables) {
    if (analysis.missingFieldCheck().isError(variables)) {
      return Verdict.ERROR;
    }
    try {
      Object result = program().eval(variables);
      if (result instanceof Boolean matches) {
        return matches ? Verdict.MATCH : Verdict.NO_MATCH;
      }
      return Verdict.ERROR;
    } catch (CelEvaluationException e) {
      return Verdict.ERROR;
    }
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

  private CelRuntime.Program program() {
    CelRuntime.Program current = program;
    if (current == null) {
      try {
        current = FilterCompiler.compile(text, false).program();
      } catch (ServiceException e) {
        throw new IllegalStateException("a stored filter is invalid", e);
      }
      program = current;
    }
    return current;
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
