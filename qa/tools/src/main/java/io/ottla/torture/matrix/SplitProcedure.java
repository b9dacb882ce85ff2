package io.ottla.torture.matrix;

import io.ottla.driver.Api;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.random.RandomGenerator;
import tools.jackson.databind.JsonNode;

/** Splits the only cell in two, after which one broker moves to the added node. */
record SplitProcedure(Deployment deployment, RandomGenerator random) implements Procedure {
  private static final int BROKERS = 6;
  private static final Step ASSIGNED =
      new Step("the new brokers are assigned", nodes -> nodes.brokerCount() == BROKERS);
  private static final Step STARTED =
      new Step(
          "a new broker is in sync",
          nodes -> Deployment.NODES.stream().anyMatch(id -> nodes.inSyncBrokers(id).size() > 1));

  @Override
  public FaultPoint begin() throws IOException, InterruptedException {
    Api node = deployment.api(Procedure.choose(Deployment.NODES, random));
    // The response arrives only after the split, or never if the fault strikes that node.
    FutureTask<JsonNode> request =
        new FutureTask<>(() -> Await.until("the split is accepted", () -> split(node)));
    Thread.startVirtualThread(request);
    try {
      return Step.awaitRandom(
          deployment, random, List.of(ASSIGNED, STARTED, Step.ADDED_NODE_HAS_BROKER));
    } finally {
      request.cancel(true);
    }
  }

  private static JsonNode split(Api node) throws IOException, InterruptedException {
    return node.patch("/cluster/" + Deployment.CLUSTER, Api.object().put("num_brokers", BROKERS))
        .expect(200);
  }

  @Override
  public void repair(NodeFault fault, int victim) throws IOException, InterruptedException {
    fault.repair(deployment, victim);
  }

  @Override
  public void finish() throws IOException, InterruptedException {
    deployment.await("the split is complete", SplitProcedure::split);
    Step.ADDED_NODE_HAS_BROKER.await(deployment);
  }
}
