package io.ottla.broker.administer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.host.Deployment;
import io.ottla.broker.node.Nodes;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Describes the nodes of the deployment, and replaces a lost one. Thread-safe. */
public final class AdministerNodes {

  private final Deployment deployment;

  public AdministerNodes(Deployment deployment) {
    this.deployment = deployment;
  }

  /**
   * Returns all nodes, by number. A deployment of one process has one node.
   *
   * @param ownUrl where clients reach this process, if it is the only node
   */
  public List<NodeDescription> all(String ownUrl) {
    return deployment
        .nodes()
        .map(
            nodes ->
                nodes.states().stream()
                    .map(
                        node ->
                            new NodeDescription(
                                node.id(),
                                node.url(),
                                node.isUp(),
                                node.isLeading(),
                                node.id() == nodes.id()))
                    .toList())
        .orElseGet(() -> List.of(new NodeDescription(1, ownUrl, true, true, true)));
  }

  /**
   * Replaces a node that does not answer by the only one that waits to join. The new node gets the
   * lost one's brokers, which are rebuilt from those of the other nodes.
   */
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
      return Answer.ok(all(""));
    } catch (Nodes.CommandRefusedException e) {
      return Answer.refused(Refusal.of(RefusalCode.NOT_ENOUGH_NODES, e.getMessage()));
    } catch (IOException e) {
      return Answer.refused(RefusalCode.NOT_COMMITTED, e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Answer.refused(RefusalCode.NOT_READY, "the server is stopping");
    }
  }
}
