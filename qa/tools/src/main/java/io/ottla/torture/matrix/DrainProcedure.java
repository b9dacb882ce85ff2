package io.ottla.torture.matrix;

import io.ottla.driver.Api;
import java.io.IOException;
import java.util.List;
import java.util.random.RandomGenerator;
import tools.jackson.databind.JsonNode;

/** Drains a node that has brokers and is a voter, and then removes it. */
final class DrainProcedure implements Procedure {
  private final Deployment deployment;
  private final RandomGenerator random;
  private final int drainedNode;

  DrainProcedure(Deployment deployment, RandomGenerator random) {
    this.deployment = deployment;
    this.random = random;
    this.drainedNode = Procedure.choose(Deployment.INITIAL_NODES, random);
  }

  @Override
  public FaultPoint begin() throws IOException, InterruptedException {
    drain(Api.object());
    // Brokers and the voter move independently, so their steps have no common order.
    List<Step> brokerSteps =
        List.of(
            Step.COPY,
            Step.HANDOVER,
            new Step("its brokers have moved", nodes -> !nodes.hasBrokers(drainedNode)));
    List<Step> voterSteps =
        List.of(
            new Step("the added node is a voter", nodes -> nodes.isVoter(Deployment.ADDED_NODE)),
            new Step("it is no longer a voter", nodes -> !nodes.isVoter(drainedNode)));
    FaultPoint point =
        Step.awaitRandom(deployment, random, random.nextBoolean() ? brokerSteps : voterSteps);
    return new FaultPoint(
        "node " + drainedNode + " is draining and " + point.step(), point.victims());
  }

  private void drain(JsonNode options) throws IOException, InterruptedException {
    deployment.await(
        "the drain is accepted",
        node -> node.post("/node/" + drainedNode + "/drain", options).expect(200));
  }

  @Override
  public void repair(NodeFault fault, int victim) throws IOException, InterruptedException {
    if (fault == NodeFault.LOST_DISK && victim == drainedNode) {
      drain(Api.object().put("lost", true));
    } else {
      fault.repair(deployment, victim);
    }
  }

  @Override
  public void finish() throws IOException, InterruptedException {
    deployment.awaitNodes(
        "node " + drainedNode + " is drained",
        nodes -> !nodes.hasBrokers(drainedNode) && !nodes.isVoter(drainedNode));
    deployment.markUnhealthy(drainedNode);
    deployment.delete("/node/" + drainedNode);
    deployment.node(drainedNode).kill();
    for (int id : deployment.healthyNodes()) {
      Await.until(
          "node " + id + " has seen the removal",
          () -> Deployment.requireNodes(deployment.api(id), nodes -> !nodes.isMember(drainedNode)));
    }
  }
}
