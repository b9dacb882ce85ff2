package io.ottla.service.admin;

import java.util.List;

/**
 * A node of the deployment, as observed by the responding node. Immutable. Serialized in the
 * response to {@code GET /node}, so the component names are public API.
 *
 * @param url the node's client URL; empty while it is unreachable
 * @param state {@code up} or {@code unreachable}
 * @param controller whether the node is the last known controller
 * @param asked whether this is the responding node
 * @param voter whether the node is one of the three voters of the controller quorum
 * @param brokers the brokers assigned to the node
 */
public record NodeDescription(
    int id,
    String url,
    String state,
    boolean controller,
    boolean asked,
    boolean voter,
    boolean draining,
    String zone,
    List<HostedBroker> brokers) {
  /**
   * A broker that is assigned to the node.
   *
   * @param inSync whether the broker is running and all its replicas are in sync
   */
  public record HostedBroker(String cluster, int id, long sizeBytes, boolean inSync) {}

  /**
   * A broker reassignment in progress.
   *
   * @param from the id of the source node
   * @param to the id of the target node
   * @param step {@code copying} while the broker is still running, or {@code handing} while it is
   *     stopped for the final transfer
   * @param percent the progress of the copy
   */
  public record ReassignmentDescription(
      String cluster, int broker, int from, int to, String step, int percent) {}

  /** All nodes, ordered by id, and the reassignments in progress. */
  public record NodeList(List<NodeDescription> nodes, List<ReassignmentDescription> moves) {}
}
