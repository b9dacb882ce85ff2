package io.ottla.torture.matrix;

import io.ottla.testkit.Api;
import java.io.IOException;
import java.util.random.RandomGenerator;
import tools.jackson.databind.JsonNode;

/** A fault of one node that lasts until it is repaired. */
enum Fault {
  KILL,
  PAUSE,
  /** The node cannot reach the other nodes, but clients can reach it. */
  ISOLATION,
  /** Another program takes either half of the disk reserve, or every byte. */
  FULL_DISK,
  LOST_DISK;

  /** Returns whether the victim still responds to clients. */
  boolean isVictimResponsive() {
    return this == ISOLATION || this == FULL_DISK;
  }

  void inject(Deployment deployment, int victim, RandomGenerator random)
      throws IOException, InterruptedException {
    deployment.markUnhealthy(victim);
    switch (this) {
      case KILL, LOST_DISK -> deployment.node(victim).kill();
      case PAUSE -> deployment.node(victim).signal("STOP");
      case ISOLATION -> deployment.network().isolate(victim);
      case FULL_DISK ->
          deployment
              .disk(victim)
              .startFilling(random.nextBoolean() ? 0 : NodeDisk.RESERVE_BYTES / 2);
    }
  }

  /** Performs the documented repair, without waiting for the victim to catch up. */
  void repair(Deployment deployment, int victim) throws IOException, InterruptedException {
    switch (this) {
      case KILL -> deployment.node(victim).launch();
      case PAUSE -> deployment.node(victim).signal("CONT");
      case ISOLATION -> {
        if (deployment.network().heal() == 0) {
          throw new IOException("the isolation of node " + victim + " dropped no packets");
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
