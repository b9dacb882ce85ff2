package io.ottla.torture.matrix;

import java.io.IOException;
import java.util.List;
import java.util.random.RandomGenerator;

/** Adds a node to three that have two brokers each, so that it receives one of them. */
record JoinProcedure(Deployment deployment, RandomGenerator random) implements Procedure {
  private static final Step ADMITTED =
      new Step("the added node is a member", nodes -> nodes.isMember(Deployment.ADDED_NODE));

  @Override
  public FaultPoint begin() throws IOException, InterruptedException {
    deployment.node(Deployment.ADDED_NODE).launch();
    return Step.awaitRandom(
        deployment,
        random,
        List.of(ADMITTED, Step.COPY, Step.HANDOVER, Step.ADDED_NODE_HAS_BROKER));
  }

  @Override
  public void repair(NodeFault fault, int victim) throws IOException, InterruptedException {
    fault.repair(deployment, victim);
  }

  @Override
  public void finish() throws IOException, InterruptedException {
    Step.ADDED_NODE_HAS_BROKER.await(deployment);
  }
}
