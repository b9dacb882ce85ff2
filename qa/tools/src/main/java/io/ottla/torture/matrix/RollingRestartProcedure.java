package io.ottla.torture.matrix;

import io.ottla.torture.nodes.NodeUnderTest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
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
    remainingNodes.add(Deployment.ADDED_NODE); // never the victim, because it may have no replicas
  }

  @Override
  public FaultPoint begin() throws IOException, InterruptedException {
    restartNext(random.nextInt(Deployment.INITIAL_NODES.size()));
    int id = remainingNodes.removeFirst();
    return switch (stage) {
      case STOPPING -> {
        deployment.node(id).signal("TERM");
        yield new FaultPoint("node " + id + " is stopping", List.of(id));
      }
      case STARTING -> {
        stopAndLaunch(id);
        Await.until(
            "node " + id + " listens", () -> deployment.api(id).get("/health/live").expect(200));
        yield new FaultPoint("node " + id + " is starting", List.of(id));
      }
      case IN_SYNC -> {
        stopAndLaunch(id);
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
    if (stage == Stage.STOPPING && fault != NodeFault.KILL && fault != NodeFault.LOST_DISK) {
      var _ = node.stop(Await.TIMEOUT); // the fault may have prevented a clean stop
      node.launch();
    } else if (stage == Stage.STARTING && fault == NodeFault.FULL_DISK && !node.isRunning()) {
      node.launch(); // as a service manager does after a failed start
    }
  }

  @Override
  public void finish() throws IOException, InterruptedException {
    deployment.awaitStable();
    restartNext(remainingNodes.size());
  }

  private void restartNext(int count) throws IOException, InterruptedException {
    for (int i = 0; i < count; i++) {
      int id = remainingNodes.removeFirst();
      stopAndLaunch(id);
      deployment.awaitInSync(id);
    }
  }

  private void stopAndLaunch(int id) throws IOException, InterruptedException {
    deployment.markUnhealthy(id);
    if (!deployment.node(id).stop(Await.TIMEOUT)) {
      throw new IOException("node " + id + " did not stop cleanly");
    }
    deployment.node(id).launch();
  }
}
