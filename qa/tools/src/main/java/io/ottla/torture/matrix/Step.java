package io.ottla.torture.matrix;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/** A step of an operation that is visible in {@code GET /node}. Immutable. */
record Step(String description, Predicate<NodeList> isVisible) {
  static final Step COPY = new Step("a broker is being copied", NodeList::isReassigning);
  static final Step HANDOVER = new Step("a broker is being handed over", NodeList::isHandingOver);
  static final Step ADDED_NODE_HAS_BROKER =
      new Step("the added node has a broker", nodes -> nodes.hasBrokers(Deployment.ADDED_NODE));

  /**
   * Waits for a random step, or for a later one if it passes between two requests. Any node may
   * fail at that point.
   *
   * @param steps the steps in order, of which the last must remain visible
   */
  static Procedure.FaultPoint awaitRandom(
      Deployment deployment, RandomGenerator random, List<Step> steps)
      throws IOException, InterruptedException {
    List<Step> remaining = steps.subList(random.nextInt(steps.size()), steps.size());
    NodeList observed =
        deployment.awaitNodes(
            remaining.getFirst().description(),
            nodes -> firstVisible(remaining, nodes).isPresent());
    return new Procedure.FaultPoint(
        firstVisible(remaining, observed).orElseThrow().description(), Deployment.NODES);
  }

  private static Optional<Step> firstVisible(List<Step> steps, NodeList nodes) {
    return steps.stream().filter(step -> step.isVisible().test(nodes)).findFirst();
  }

  void await(Deployment deployment) throws IOException, InterruptedException {
    deployment.awaitNodes(description, isVisible);
  }
}
