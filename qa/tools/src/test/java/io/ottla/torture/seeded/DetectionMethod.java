package io.ottla.torture.seeded;

/** The kind of test run that is expected to detect a seeded bug. */
sealed interface DetectionMethod {
  /** Seeds the bug into a single-node server and injects faults from outside the process. */
  record SingleNode() implements DetectionMethod {}

  /** Seeds the bug into three nodes, injects faults from outside, and drops some responses. */
  record ThreeNodes() implements DetectionMethod {}

  /** Seeds the bug into a single-node server, and runs one round of the combined scenario. */
  record Combined() implements DetectionMethod {}

  /** Seeds the bug into three nodes, and runs the drills of the restore scenario. */
  record Restores() implements DetectionMethod {}

  /**
   * Runs the test of the safeguard that the bug disables. Used when external fault injection cannot
   * trigger the bug reliably. The test must pass without the bug and fail with it.
   *
   * @param test the test, as {@code fully.qualified.Class#method}
   */
  record DedicatedTest(String test) implements DetectionMethod {}
}
