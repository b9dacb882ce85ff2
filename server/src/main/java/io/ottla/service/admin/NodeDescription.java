package io.ottla.service.admin;

import io.ottla.cluster.node.membership.PlacementReport.Waiting;
import java.util.List;
import java.util.Optional;

/**
 * A node of the deployment, as observed by the responding node. Immutable. Serialized in the
 * response to {@code GET /node}, so the component names are public API.
 *
 * @param url the node's client URL; empty while it is unreachable
 * @param version the node's version of Ottla; empty while it is unreachable
 * @param state {@code up} or {@code unreachable}
 * @param controller whether the node is the last known controller
 * @param self whether this is the responding node
 * @param voter whether the node is one of the three voters of the controller quorum, or is handing
 *     one over
 * @param voterInSync whether its voter is running and has recently been level with the controller
 * @param brokers the brokers on the node, including those that are being moved away
 * @param unused why the node will have no brokers unless an operator acts; otherwise empty
 */
public record NodeDescription(
    int id,
    String url,
    String version,
    String state,
    boolean controller,
    boolean self,
    boolean voter,
    boolean voterInSync,
    boolean draining,
    String zone,
    List<HostedBroker> brokers,
    Optional<UnusedDescription> unused) {
  /**
   * Why a node is unused.
   *
   * @param detail the cause and its remedy
   * @param command the command that puts the node to work, if there is one
   */
  public record UnusedDescription(String detail, Optional<String> command) {}

  /**
   * A broker that is assigned to the node.
   *
   * @param inSync whether the broker is running and all its replicas are in sync
   */
  public record HostedBroker(String cluster, int id, long sizeBytes, boolean inSync) {}

  /**
   * A move of a broker or a voter in progress. A voter is always in {@code handover}, at 0 percent.
   *
   * @param cluster the cluster name, or empty for a voter
   * @param broker the broker id, or empty for a voter
   * @param from the id of the source node
   * @param to the id of the target node
   * @param step {@code copying} while the broker is still running, {@code handover} while it is
   *     stopped for the final transfer, or {@code rebuilding} if it is copied from the rest of its
   *     cell
   * @param percent the progress of the copy
   */
  public record ReassignmentDescription(
      Optional<String> cluster,
      Optional<Integer> broker,
      int from,
      int to,
      String step,
      int percent) {}

  /** All nodes, ordered by id, the reassignments in progress, and those that cannot proceed. */
  public record NodeList(
      List<NodeDescription> nodes, List<ReassignmentDescription> moves, List<Waiting> waiting) {}
}
