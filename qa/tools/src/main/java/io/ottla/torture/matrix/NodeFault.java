package io.ottla.torture.matrix;

import io.ottla.driver.Api;
import io.ottla.torture.nodes.Machine;
import io.ottla.torture.run.Run;
import java.io.IOException;
import java.util.List;
import java.util.random.RandomGenerator;
import tools.jackson.databind.JsonNode;

/** A fault of one node that lasts until it is repaired. */
enum NodeFault implements Fault {
  KILL,
  PAUSE,
  /** The node cannot reach the other nodes, but clients can reach it. */
  ISOLATION,
  /** One or all of the other nodes cannot call the node, but it can call them. */
  ONE_WAY_LINK,
  /** Another program takes either half of the disk reserve, or every byte. */
  FULL_DISK,
  LOST_DISK;

  /** Returns whether the victim still responds to clients. */
  boolean isVictimResponsive() {
    return this == ISOLATION || this == ONE_WAY_LINK || this == FULL_DISK;
  }

  void inject(Deployment deployment, int victim, RandomGenerator random)
      throws IOException, InterruptedException {
    deployment.markUnhealthy(victim);
    switch (this) {
      case KILL, LOST_DISK -> deployment.node(victim).kill();
      case PAUSE -> deployment.node(victim).signal("STOP");
      case ISOLATION -> deployment.network().isolate(victim);
      case ONE_WAY_LINK -> blockCallers(deployment, victim, random);
      case FULL_DISK ->
          deployment
              .disk(victim)
              .startFilling(random.nextBoolean() ? 0 : NodeDisk.RESERVE_BYTES / 2);
    }
  }

  private static void blockCallers(Deployment deployment, int victim, RandomGenerator random)
      throws IOException, InterruptedException {
    List<Integer> others = Deployment.NODES.stream().filter(id -> id != victim).toList();
    List<Integer> callers =
        random.nextBoolean() ? others : List.of(Procedure.choose(others, random));
    for (int caller : callers) {
      deployment.network().blockConnections(victim, caller, Machine.PEER_PORT);
    }
    Run.print("  nodes %s cannot call node %d", callers, victim);
  }

  /** Performs the documented repair, without waiting for the victim to catch up. */
  void repair(Deployment deployment, int victim) throws IOException, InterruptedException {
    switch (this) {
      case KILL -> deployment.node(victim).launch();
      case PAUSE -> deployment.node(victim).signal("CONT");
      case ISOLATION, ONE_WAY_LINK -> {
        if (deployment.network().heal() == 0) {
          throw new IOException("the firewall of node " + victim + " dropped no packets");
        }
      }
      case FULL_DISK -> deployment.disk(victim).stopFilling();
      case LOST_DISK -> {
        deployment.disk(victim).replace();
        deployment.node(victim).launch();
        JsonNode replacement = Api.object().put("peer", deployment.node(victim).peerAddress());
        deployment.await(
            "node " + victim + " is replaced",
            node -> node.post("/node/" + victim + "/replace", replacement).expect(200));
      }
    }
  }
}
