package io.ottla.content.filter;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import dev.cel.common.CelAbstractSyntaxTree;
import dev.cel.common.CelIssue;
import dev.cel.common.CelOptions;
import dev.cel.common.CelSource;
import dev.cel.common.CelSourceLocation;
import dev.cel.common.CelValidationException;
import dev.cel.common.types.MapType;
import dev.cel.common.types.SimpleType;
import dev.cel.compiler.CelCompiler;
import dev.cel.compiler.CelCompilerFactory;
import dev.cel.parser.CelStandardMacro;
import dev.cel.runtime.CelEvaluationException;
import dev.cel.runtime.CelRuntime;
import dev.cel.runtime.CelRuntimeFactory;
import dev.cel.runtime.CelVariableResolver;
import io.ottla.platform.memory.CacheBudget;
import io.ottla.platform.memory.FairPermits;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Checks filters and applies their operators with cel-java, which is initialized on first use.
 * Thread-safe.
 */
final class FilterCompiler {
  private static final int MAX_NESTING_DEPTH = 32;
  private static final long CACHE_BYTES = CacheBudget.COMPILED_FILTERS.bytes();

  /** The length up to which a filter compiles too quickly to need a permit. */
  private static final int UNTHROTTLED_CHARS = 128;

  /**
   * A long filter can take tens of milliseconds, during which a virtual thread is not preempted.
   */
  private static final FairPermits PERMITS = new FairPermits(FilterThrottle.MAX_PROCESSORS);

  private static final CelOptions OPTIONS =
      CelOptions.current()
          .enableHeterogeneousNumericComparisons(true)
          .maxParseRecursionDepth(MAX_NESTING_DEPTH)
          // The alternative, ANTLR, has a global cache that grows with the variety of its input.
          .enablePrattParser(true)
          .build();

  private static final CelCompiler COMPILER =
      CelCompilerFactory.standardCelCompilerBuilder()
          .setOptions(OPTIONS)
          .setStandardMacros(CelStandardMacro.HAS)
          .addVar(FieldPath.TOPIC, SimpleType.STRING)
          .addVar(FieldPath.KEY, SimpleType.DYN)
          .addVar(FieldPath.HEADERS, MapType.create(SimpleType.STRING, SimpleType.DYN))
          .addVar(FieldPath.TIMESTAMP, SimpleType.INT)
          .addVar(FieldPath.VALUE, SimpleType.DYN)
          .addVar(FieldPath.SCHEMA_ID, SimpleType.INT)
          .addVar(FieldPath.AUTH, MapType.create(SimpleType.STRING, SimpleType.DYN))
          .setResultType(SimpleType.BOOL)
          .build();

  private static final CelRuntime RUNTIME =
      CelRuntimeFactory.plannerRuntimeBuilder().setOptions(OPTIONS).build();

  /** A program for each function that an {@link Evaluation} delegates, by its name in CEL. */
  private static final Map<String, CelRuntime.Program> PROGRAMS = new ConcurrentHashMap<>();

  private static final Cache<String, Filter> CACHE =
      Caffeine.newBuilder()
          .maximumWeight(CACHE_BYTES)
          .<String, Filter>weigher((_, filter) -> filter.memoryBytes())
          .executor(Runnable::run)
          .build();

  private FilterCompiler() {}

  /** Compiles a filter that may not use {@code auth}, or returns it from the cache. */
  static Filter compileCached(String text) {
    Filter cached = CACHE.getIfPresent(text);
    if (cached != null) {
      return cached;
    }
    Filter filter =
        text.length() <= UNTHROTTLED_CHARS ? compile(text, false) : compileThrottled(text);
    CACHE.put(text, filter);
    return filter;
  }

  /** See {@link Filter#restore}. */
  static Filter restore(String text) {
    Filter cached = CACHE.getIfPresent(text);
    if (cached != null) {
      return cached;
    }
    // The caller may restore thousands in a row.
    FilterThrottle.yieldIfVirtual();
    try {
      CelAbstractSyntaxTree parsed = COMPILER.parse(text).getAst();
      FilterAnalysis analysis = FilterAnalysis.of(parsed.getExpr(), false);
      return new Filter(text, analysis, Map.of(), false);
    } catch (CelValidationException | FilterAnalysis.UnsupportedExpressionException e) {
      throw new IllegalStateException("a stored filter is invalid", e);
    }
  }

  private static Filter compileThrottled(String text) {
    try (var _ = PERMITS.acquire()) {
      return compile(text, false);
    }
  }

  static Filter compile(String text, boolean allowsAuth) {
    if (text.length() > Filter.MAX_CHARS) {
      throw invalid(
          CelSourceLocation.of(1, Filter.MAX_CHARS),
          "a filter may have at most " + Filter.MAX_CHARS + " characters");
    }
    if (!UTF_8.newEncoder().canEncode(text)) {
      throw invalid(CelSourceLocation.NONE, "the text has an unpaired surrogate");
    }
    try {
      return check(text, COMPILER.parse(text).getAst(), allowsAuth);
    } catch (CelValidationException e) {
      CelIssue issue = e.getErrors().getFirst();
      throw invalid(issue.getSourceLocation(), issue.getMessage());
    }
  }

  /** Checks the subset before the types, whose errors are harder to understand. */
  private static Filter check(String text, CelAbstractSyntaxTree parsed, boolean allowsAuth)
      throws CelValidationException {
    try {
      FilterAnalysis analysis = FilterAnalysis.of(parsed.getExpr(), allowsAuth);
      COMPILER.check(parsed).getAst();
      return new Filter(text, analysis, Map.of(), allowsAuth);
    } catch (FilterAnalysis.UnsupportedExpressionException e) {
      CelSource source = parsed.getSource();
      CelSourceLocation location =
          Optional.ofNullable(source.getPositionsMap().get(e.expressionId()))
              .flatMap(source::getOffsetLocation)
              .orElse(CelSourceLocation.NONE);
      throw invalid(location, e.getMessage());
    }
  }

  /** Applies an operator or function to one or two values. Returns empty if that is an error. */
  static Optional<Object> apply(String function, List<Object> operands) {
    CelVariableResolver variables =
        name -> Optional.of(name.equals(FieldPath.KEY) ? operands.getFirst() : operands.getLast());
    try {
      return Optional.of(PROGRAMS.computeIfAbsent(function, FilterCompiler::plan).eval(variables));
    } catch (CelEvaluationException e) {
      return Optional.empty();
    }
  }

  /**
   * The variables {@code key} and {@code value} stand for the operands, since they have any type.
   */
  private static CelRuntime.Program plan(String function) {
    String call =
        switch (function) {
          case "size", "int", "double" -> "dyn(" + function + "(key))";
          case "startsWith", "endsWith", "contains" -> "key." + function + "(value)";
          case "_[_]" -> "key[value]";
          default -> "key " + function.replaceAll("[_@]", "") + " value";
        };
    try {
      return RUNTIME.createProgram(withDynamicDispatch(COMPILER.compile(call).getAst()));
    } catch (CelValidationException | CelEvaluationException e) {
      throw new IllegalStateException("cannot plan " + call, e);
    }
  }

  /**
   * Makes each call select its overload by the actual arguments. For an operand such as {@code
   * value['a']}, cel-java's checker keeps only the first overload that could apply.
   */
  private static CelAbstractSyntaxTree withDynamicDispatch(CelAbstractSyntaxTree checked) {
    var references = new HashMap<>(checked.getReferenceMap());
    references.values().removeIf(reference -> !reference.overloadIds().isEmpty());
    return CelAbstractSyntaxTree.newCheckedAst(
        checked.getExpr(), checked.getSource(), references, checked.getTypeMap());
  }

  private static ServiceException invalid(CelSourceLocation location, String reason) {
    // CEL counts lines from one and columns from zero. Both are negative if unknown.
    int line = Math.max(1, location.getLine());
    int column = Math.max(0, location.getColumn()) + 1;
    String position = (line > 1 ? "line " + line + ", " : "") + "column " + column;
    return ServiceError.of(
            ErrorCode.INVALID_FILTER,
            "invalid filter at " + position + ": " + ServiceError.abbreviate(reason))
        .inField("filter")
        .with(new ErrorDetail.Line(line))
        .with(new ErrorDetail.Column(column))
        .exception();
  }
}
