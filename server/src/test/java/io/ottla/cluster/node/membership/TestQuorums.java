package io.ottla.cluster.node.membership;

import io.ottla.replication.RaftBroker;

/** Moves the controller to the node that a test chooses. */
public final class TestQuorums {
  private TestQuorums() {}

  /** Does nothing unless the quorum's node is the controller, and the target is a voter. */
  public static void transferLeadership(ControllerQuorum quorum, int node) {
    int voterId =
        quorum.voters(quorum.view()).stream().map(voter -> voter.node()).toList().indexOf(node) + 1;
    RaftBroker broker = quorum.group.broker;
    if (voterId > 0 && broker != null) {
      broker.transferLeadership(DeploymentGroup.GROUP, voterId);
    }
  }
}
