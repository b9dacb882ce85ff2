package io.ottla.http.problem;

import io.ottla.platform.result.Appended;
import java.util.Map;

/** Signals that a request is answered with a problem. Carries no stack trace. */
public final class ProblemException extends Exception {
  private static final long serialVersionUID = 1L;

  private final transient Problem problem;

  /** Creates an exception that is answered with {@code problem}. */
  public ProblemException(Problem problem) {
    super(problem.detail(), null, false, false);
    this.problem = problem;
  }

  /** Returns the exception for a request for which no memory is left. */
  public static ProblemException overloaded() {
    return new ProblemException(
        new Problem(
            503, "overloaded", true, "Too many bytes of requests are in flight.", Map.of()));
  }

  /** Returns the same exception, with the statement that no event was or will be appended. */
  public ProblemException notAppended() {
    return new ProblemException(problem.withAppendedUnlessSaid(Appended.NO));
  }

  /** The problem that is the answer. */
  public Problem problem() {
    return problem;
  }
}
