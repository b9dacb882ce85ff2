package io.ottla.torture.matrix;

import java.io.IOException;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * One execution of an {@link Operation}, as the guides describe it, which a fault interrupts at a
 * random step. Not thread-safe.
 */
interface Procedure {
  /**
   * The point at which the fault is injected.
   *
   * @param step the step that the operation has reached. It may already have passed a short one
   * @param victims the nodes of which the deployment must now tolerate the loss of any one
   */
  record FaultPoint(String step, List<Integer> victims) {}

  /** Starts the operation, and returns when it has reached a random step. */
  FaultPoint begin() throws IOException, InterruptedException;

  /** Repairs the fault of a node, in the way that suits the present step. */
  void repair(NodeFault fault, int victim) throws IOException, InterruptedException;

  /** Completes the operation. All nodes must be free of faults. */
  void finish() throws IOException, InterruptedException;

  /** Returns a random element. */
  static <T> T choose(List<T> choices, RandomGenerator random) {
    return choices.get(random.nextInt(choices.size()));
  }
}
