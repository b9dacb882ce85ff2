package io.ottla.torture.seeded;

/** How a bug is tried. */
sealed interface Trial {
  /** In a server of one process, which is attacked from outside. */
  record OneServer() implements Trial {}

  /** In each of three nodes, which are attacked from outside and lose some answers. */
  record ThreeNodes() implements Trial {}

  /**
   * By the test of the duty that the bug takes away, where no attack from outside can be sure to
   * meet it. The test must pass without the bug, and fail with it.
   *
   * @param test the test's class and method, with a {@code #} between them
   */
  record OfDuty(String test) implements Trial {}
}
