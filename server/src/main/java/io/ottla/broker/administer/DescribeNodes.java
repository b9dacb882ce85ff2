package io.ottla.broker.administer;

import io.ottla.broker.host.Deployment;
import java.util.List;

/** Describes the nodes of the deployment. Thread-safe, and never blocks. */
public final class DescribeNodes {
  private final Deployment deployment;

  public DescribeNodes(Deployment deployment) {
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
}
