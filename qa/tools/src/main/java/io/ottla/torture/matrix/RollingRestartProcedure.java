package io.ottla.torture.matrix;

import io.ottla.torture.nodes.NodeUnderTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalInt;
import java.util.random.RandomGenerator;

/**
 * Restarts each node in turn, and stops the next one only when all are in sync. The fault strikes a
 * node while it stops or starts, or another node as soon as the restarted one reports being in
 * sync.
 */
final class RollingRestartProcedure implements Procedure {
  private final Deployment deployment;
  private final RandomGenerator random;
  private final Stage stage;
  private final List<Integer> remainingNodes = new ArrayList<>(Deployment.INITIAL_NODES);

  /** The node that was told to stop, and has not been started since. */
  private OptionalInt stoppingNode = OptionalInt.empty();

  private enum Stage {
    STOPPING,
    STARTING,
    IN_SYNC
  }

  RollingRestartProcedure(Deployment deployment, RandomGenerator random) {
    this.deployment = deployment;
    this.random = random;
    this.stage = Procedure.choose(List.of(Stage.values()), random);
    Collections.shuffle(remainingNodes, random);
    if (deployment.healthyNodes().contains(Deployment.ADDED_NODE)) {
      remainingNodes.add(Deployment.ADDED_NODE); // never the victim: it may have no replicas
    }
  }

  @Override
  public FaultPoint begin() throws IOException, InterruptedException {
    restartNext(random.nextInt(Deployment.INITIAL_NODES.size()));
    int id = remainingNodes.removeFirst();
    return switch (stage) {
      case STOPPING -> {
        deployment.node(id).signal("TERM");
        stoppingNode = OptionalInt.of(id);
        yield new FaultPoint("node " + id + " is stopping", List.of(id));
      }
      case STARTING -> {
        deployment.stopAndLaunch(id);
        Await.until(
            "node " + id + " listens", () -> deployment.api(id).get("/health/live").expect(200));
        yield new FaultPoint("node " + id + " is starting", List.of(id));
      }
      case IN_SYNC -> {
        deployment.stopAndLaunch(id);
        deployment.awaitInSync(id);
        yield new FaultPoint(
            "node " + id + " has restarted",
            Deployment.INITIAL_NODES.stream().filter(other -> other != id).toList());
      }
    };
  }

  @Override
  public void repair(NodeFault fault, int victim) throws IOException, InterruptedException {
    fault.repair(deployment, victim);
    NodeUnderTest node = deployment.node(victim);
    if (fault == NodeFault.KILL || fault == NodeFault.LOST_DISK) {
      stoppingNode = OptionalInt.empty(); // the repair has started it
    } else if (stage == Stage.STARTING && fault == NodeFault.FULL_DISK && !node.isRunning()) {
      node.launch(); // as a service manager does after a failed start
    }
  }

  @Override
  public void finish() throws IOException, InterruptedException {
    if (stoppingNode.isPresent()) {
      NodeUnderTest node = deployment.node(stoppingNode.getAsInt());
      var _ = node.stop(Await.TIMEOUT); // the fault may have prevented a clean stop
      node.launch();
    }
    deployment.awaitStable();
    restartNext(remainingNodes.size());
  }

  private void restartNext(int count) throws IOException, InterruptedException {
    for (int i = 0; i < count; i++) {
      int id = remainingNodes.removeFirst();
      deployment.stopAndLaunch(id);
      deployment.awaitInSync(id);
    }
  }
}
