package io.ottla.torture.matrix;

import java.io.IOException;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Replaces a lost node that had a broker and was a voter. Until the replacement is in sync, the
 * other two replicas are needed for a majority, so the fault strikes either the replacement or the
 * node without replicas. From then on, it strikes one of those two replicas.
 */
record ReplaceProcedure(Deployment deployment, RandomGenerator random) implements Procedure {
  private enum Stage {
    CONFIRMED,
    JOINED,
    IN_SYNC
  }

  @Override
  public FaultPoint begin() throws IOException, InterruptedException {
    int lostNode = Procedure.choose(Deployment.INITIAL_NODES, random);
    NodeFault.LOST_DISK.inject(deployment, lostNode, random);
    NodeFault.LOST_DISK.repair(deployment, lostNode);
    String replacement = "the replacement of node " + lostNode;
    List<Integer> outsideMajority = List.of(lostNode, Deployment.ADDED_NODE);
    return switch (Procedure.choose(List.of(Stage.values()), random)) {
      case CONFIRMED -> new FaultPoint(replacement + " is confirmed", outsideMajority);
      case JOINED -> {
        deployment.awaitNodes(replacement + " has joined", nodes -> nodes.isUp(lostNode));
        yield new FaultPoint(replacement + " has joined", outsideMajority);
      }
      case IN_SYNC -> {
        deployment.awaitInSync(lostNode);
        yield new FaultPoint(
            replacement + " is in sync",
            Deployment.INITIAL_NODES.stream().filter(id -> id != lostNode).toList());
      }
    };
  }

  @Override
  public void repair(NodeFault fault, int victim) throws IOException, InterruptedException {
    fault.repair(deployment, victim);
    // A node that cannot write its identity exits, and its service manager starts it again.
    if (fault == NodeFault.FULL_DISK && !deployment.node(victim).isRunning()) {
      deployment.node(victim).launch();
    }
  }

  @Override
  public void finish() throws IOException, InterruptedException {
    deployment.awaitStable();
  }
}
