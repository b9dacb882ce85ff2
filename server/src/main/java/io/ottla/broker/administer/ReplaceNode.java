package io.ottla.broker.administer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.host.Deployment;
import io.ottla.broker.node.Nodes;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Gives the place of a lost node to a new one. The new node gets the lost one's brokers, which are
 * rebuilt from those of the other nodes. Thread-safe.
 */
public final class ReplaceNode {
  private final Deployment deployment;
  private final DescribeNodes describe;

  public ReplaceNode(Deployment deployment) {
    this.deployment = deployment;
    this.describe = new DescribeNodes(deployment);
  }

  /** Replaces a node that does not answer by the only one that waits to join. */
  public Answer<List<NodeDescription>> replace(int id) {
    Optional<Nodes> nodes = deployment.nodes();
    if (nodes.isEmpty() || !nodes.get().ids().contains(id)) {
      return Answer.refused(
          RefusalCode.NODE_NOT_FOUND, "this deployment has no node " + id + " to replace");
    }
    if (nodes.get().states().get(id - 1).isUp()) {
      return Answer.refused(
          RefusalCode.NODE_IN_USE,
          "node " + id + " answers, so its place is not free: stop it first");
    }
    try {
      nodes.get().replace(id);
      return Answer.ok(describe.all(""));
    } catch (Nodes.RefusedException e) {
      return Answer.refused(Refusal.of(RefusalCode.NOT_ENOUGH_NODES, e.getMessage()));
    } catch (IOException e) {
      return Answer.refused(RefusalCode.NOT_COMMITTED, e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Answer.refused(RefusalCode.NOT_READY, "the server is stopping");
    }
  }
}
