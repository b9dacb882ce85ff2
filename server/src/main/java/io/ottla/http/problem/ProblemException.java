package io.ottla.http.problem;

import java.util.Map;

/** Thrown to fail a request with an error response. Has no stack trace. */
public final class ProblemException extends Exception {
  private static final long serialVersionUID = 1L;

  private final transient Problem problem;

  /** Creates an exception whose response is {@code problem}. */
  public ProblemException(Problem problem) {
    super(problem.detail(), null, false, false);
    this.problem = problem;
  }

  /** Returns a retriable 503 error for a request that cannot reserve memory. */
  public static ProblemException overloaded() {
    return new ProblemException(
        new Problem(
            503,
            "overloaded",
            true,
            "The server is overloaded: too many request bytes are in flight.",
            Map.of()));
  }

  /**
   * Returns a copy which reports that no event was or will be appended, unless {@code
   * may_be_appended} is already set.
   */
  public ProblemException notAppended() {
    return new ProblemException(problem.withDefaultMayBeAppended(false));
  }

  /** Returns the problem to send to the client. */
  public Problem problem() {
    return problem;
  }
}
