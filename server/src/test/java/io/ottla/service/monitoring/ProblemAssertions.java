package io.ottla.service.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Asserts that a cause leads to a problem. {@link ProblemCoverageTest} looks for these calls. */
public final class ProblemAssertions {
  private ProblemAssertions() {}

  /** Asserts that a list of codes has this one. */
  public static void assertProblem(String code, List<String> codes) {
    assertThat(codes).contains(code);
  }

  /** Asserts that a check has found the problem with this code. */
  public static void assertProblem(String code, Optional<HealthProblem> found) {
    assertThat(found.map(problem -> problem.kind().name().toLowerCase(Locale.ROOT))).contains(code);
  }
}
